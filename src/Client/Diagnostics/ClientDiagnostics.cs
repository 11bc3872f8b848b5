using System.Diagnostics;
using System.Diagnostics.Metrics;
using Coordination.Client.Requests;
using Coordination.Protocol;

namespace Coordination.Client.Diagnostics;

/// <summary>The activity source and the metrics of clients.</summary>
internal static class ClientDiagnostics
{
    internal const string Name = "Coordination.Client";

    private const string OperationTag = "coordination.operation";

    // Attributes of OpenTelemetry's semantic conventions.
    private const string ErrorTag = "error.type";
    private const string AddressTag = "server.address";
    private const string PortTag = "server.port";

    private static readonly string? _version = typeof(ClientDiagnostics).Assembly.GetName().Version?.ToString(3);

    internal static ActivitySource Source { get; } = new(Name, _version);

    // With five outcomes each, these jobs have 1,500 series.
    private static readonly LimitedTag _jobTag = new("coordination.job", maxValues: 300);

    private static readonly Meter _meter = new(Name, _version);

    private static readonly Histogram<double> _duration = _meter.CreateHistogram(
        "coordination.client.operation.duration", "s", "Time from sending a request to its response.", tags: null,
        new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.0005, 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10] });

    private static readonly Counter<long> _losses = _meter.CreateCounter<long>(
        "coordination.client.connection.losses", "{connection}", "Number of lost connections.");

    private static readonly Counter<long> _sessions = _meter.CreateCounter<long>(
        "coordination.client.session.expirations", "{session}", "Number of sessions that ended before their client was closed.");

    private static readonly Counter<long> _jobRuns = _meter.CreateCounter<long>(
        "coordination.client.job.runs", "{run}", "Number of results and retries that this instance has recorded.");

    private static readonly Counter<long> _jobHangs = _meter.CreateCounter<long>(
        "coordination.client.job.hangs", "{run}", "Number of runs that have delayed a tick, or ignored their cancellation.");

    /// <summary>Starts an activity for a request without making it the caller's current one.</summary>
    internal static Activity? Start(PendingRequest request)
    {
        var current = Activity.Current;
        if (current is null && BackgroundRequests.IsCurrent)
            return null;
        var activity = Source.StartActivity(request.Name, ActivityKind.Client);
        Activity.Current = current;
        activity?.SetTag(OperationTag, request.Name);
        if (request.ClientPath is { } path)
            activity?.SetTag("coordination.path", path);
        return activity;
    }

    internal static void Stop(Activity? activity, ServerAddress? server, Exception? failure)
    {
        if (activity is null)
            return;
        if (server is { Port: not 0 })
        {
            activity.SetTag(AddressTag, server.Host);
            activity.SetTag(PortTag, server.Port);
        }
        if (failure is not null)
            activity.SetTag(ErrorTag, failure is CoordinationException { Code: var code } ? $"{code}" : failure.GetType().FullName);
        if (failure is not null && !IsExpected(failure))
            activity.SetStatus(ActivityStatusCode.Error, failure.Message);
        var current = Activity.Current;
        activity.Dispose();
        Activity.Current = current;
    }

    internal static void Answered(PendingRequest request, ErrorCode error, TimeProvider time)
    {
        if (!_duration.Enabled)
            return;
        var tags = new TagList { { OperationTag, request.Name } };
        AddServer(ref tags, request.Server);
        if (!request.IsResult(error))
            tags.Add(ErrorTag, $"{error}");
        _duration.Record(time.GetElapsedTime(request.Timestamp).TotalSeconds, tags);
    }

    internal static void ConnectionLost(ServerAddress server)
    {
        var tags = default(TagList);
        AddServer(ref tags, server);
        _losses.Add(1, tags);
    }

    internal static void SessionExpired() => _sessions.Add(1);

    internal static void JobEnded(string job, string outcome)
    {
        if (_jobRuns.Enabled)
            _jobRuns.Add(1, _jobTag.Of(job), new("coordination.job.outcome", outcome));
    }

    internal static void JobHangs(string job) => _jobHangs.Add(1, _jobTag.Of(job));

    // These errors are answers about the tree, by which recipes and applications decide what to do next. Timeouts of locks cancel.
    private static bool IsExpected(Exception failure) => failure is OperationCanceledException
        or CoordinationException { Code: ErrorCode.NoNode or ErrorCode.NodeExists or ErrorCode.BadVersion or ErrorCode.NotEmpty };

    // A custom transport has no address.
    private static void AddServer(ref TagList tags, ServerAddress? server)
    {
        if (server is not { Port: not 0 })
            return;
        tags.Add(AddressTag, server.Host);
        tags.Add(PortTag, server.Port);
    }
}

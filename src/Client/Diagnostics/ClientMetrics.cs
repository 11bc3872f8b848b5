using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Coordination.Client.Requests;
using Coordination.Protocol;
using static Coordination.Client.Diagnostics.ClientDiagnostics;

namespace Coordination.Client.Diagnostics;

/// <summary>The instruments of one meter. All clients with the same factory share them.</summary>
internal sealed class ClientMetrics(Meter meter)
{
    private static readonly ClientMetrics _withoutFactory = new(new Meter(Name, Source.Version));
    private static readonly ConditionalWeakTable<IMeterFactory, ClientMetrics> _byFactory = [];

    // With five outcomes each, these jobs have 1,500 series.
    private readonly LimitedTag _jobTag = new("coordination.job", maxValues: 300);
    private readonly LimitedTag _queueTag = new("coordination.queue", maxValues: 100);

    private readonly Histogram<double> _duration = meter.CreateHistogram(
        "coordination.client.operation.duration", "s", "Time from sending a request to its response.", tags: null,
        new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.0005, 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10] });

    private readonly Counter<long> _losses = meter.CreateCounter<long>(
        "coordination.client.connection.losses", "{connection}", "Number of lost connections.");

    private readonly Counter<long> _sessions = meter.CreateCounter<long>(
        "coordination.client.session.expirations", "{session}", "Number of sessions that ended before their client was closed.");

    private readonly Counter<long> _jobRuns = meter.CreateCounter<long>(
        "coordination.client.job.runs", "{run}", "Number of results and retries that this instance has recorded.");

    private readonly Counter<long> _jobHangs = meter.CreateCounter<long>(
        "coordination.client.job.hangs", "{run}", "Number of runs that have delayed a tick, or ignored their cancellation.");

    private readonly Counter<long> _queueAttempts = meter.CreateCounter<long>(
        "coordination.client.queue.attempts", "{attempt}", "Number of elements that this instance has completed or moved.");

    private readonly Counter<long> _queueHangs = meter.CreateCounter<long>(
        "coordination.client.queue.hangs", "{attempt}", "Number of warnings about workers that may hang.");

    internal static ClientMetrics From(IMeterFactory? factory) => factory is null
        ? _withoutFactory
        : _byFactory.GetValue(factory, static meters => new ClientMetrics(meters.Create(Name, Source.Version)));

    internal static ClientMetrics Of(ICoordinationClient client) => From((client as CoordinationClient)?.Options.MeterFactory);

    internal void Answered(PendingRequest request, ErrorCode error, TimeProvider time)
    {
        if (!_duration.Enabled)
            return;
        var tags = new TagList { { OperationTag, request.Name } };
        AddServer(ref tags, request.Server);
        if (!request.IsResult(error))
            tags.Add(ErrorTag, $"{error}");
        _duration.Record(time.GetElapsedTime(request.Timestamp).TotalSeconds, tags);
    }

    internal void ConnectionLost(ServerAddress server)
    {
        var tags = default(TagList);
        AddServer(ref tags, server);
        _losses.Add(1, tags);
    }

    internal void SessionExpired() => _sessions.Add(1);

    internal void JobEnded(string job, string outcome)
    {
        if (_jobRuns.Enabled)
            _jobRuns.Add(1, _jobTag.Of(job), new("coordination.job.outcome", outcome));
    }

    internal void JobHangs(string job) => _jobHangs.Add(1, _jobTag.Of(job));

    internal void AttemptEnded(string queue, string outcome)
    {
        if (_queueAttempts.Enabled)
            _queueAttempts.Add(1, _queueTag.Of(queue), new("coordination.queue.outcome", outcome));
    }

    internal void WorkerHangs(string queue) => _queueHangs.Add(1, _queueTag.Of(queue));

    // A custom transport has no address.
    private static void AddServer(ref TagList tags, ServerAddress? server)
    {
        if (server is not { Port: not 0 })
            return;
        tags.Add(AddressTag, server.Host);
        tags.Add(PortTag, server.Port);
    }
}

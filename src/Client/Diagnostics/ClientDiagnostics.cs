using System.Diagnostics;
using Coordination.Client.Requests;
using Coordination.Protocol;

namespace Coordination.Client.Diagnostics;

/// <summary>The activity source of clients, and the tags that it shares with <see cref="ClientMetrics"/>.</summary>
internal static class ClientDiagnostics
{
    internal const string Name = "Coordination.Client";

    internal const string OperationTag = "coordination.operation";

    // Attributes of OpenTelemetry's semantic conventions.
    internal const string ErrorTag = "error.type";
    internal const string AddressTag = "server.address";
    internal const string PortTag = "server.port";

    private static readonly string? _version = typeof(ClientDiagnostics).Assembly.GetName().Version?.ToString(3);

    internal static ActivitySource Source { get; } = new(Name, _version);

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

    // These errors are answers about the tree, by which recipes and applications decide what to do next. Timeouts of locks cancel.
    private static bool IsExpected(Exception failure) => failure is OperationCanceledException
        or CoordinationException { Code: ErrorCode.NoNode or ErrorCode.NodeExists or ErrorCode.BadVersion or ErrorCode.NotEmpty };
}

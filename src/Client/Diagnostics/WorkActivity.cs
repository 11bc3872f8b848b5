using System.Diagnostics;

namespace Coordination.Client.Diagnostics;

/// <summary>The activities in which jobs and workers run.</summary>
internal static class WorkActivity
{
    /// <summary>Starts an activity, and makes it the current one. Call it in an async method that ends with the work.</summary>
    /// <remarks>Without a parent it begins a trace. Otherwise all work of a loop would join the trace that started it.</remarks>
    internal static Activity? Start(string name, ActivityKind kind, ActivityContext parent = default)
    {
        var current = Activity.Current;
        Activity.Current = null;
        var activity = ClientDiagnostics.Source.StartActivity(name, kind, parent);
        Activity.Current = activity ?? current;
        return activity;
    }

    internal static void Fail(Activity? activity, Exception exception) => activity?
        .SetStatus(ActivityStatusCode.Error, exception.Message).SetTag("error.type", exception.GetType().FullName)
        .AddException(exception);
}

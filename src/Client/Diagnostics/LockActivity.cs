using System.Diagnostics;

namespace Coordination.Client.Diagnostics;

/// <summary>The activity of an acquisition, which contains its requests and its wait for other holders.</summary>
internal static class LockActivity
{
    private const string Name = "acquire";

    /// <param name="path">The znode of the lock or the semaphore.</param>
    /// <param name="acquire">Returns null if the lock is not free.</param>
    internal static async Task<T> RunAsync<T>(string path, Func<Task<T>> acquire)
    {
        var parent = Activity.Current;
        // A semaphore acquires a lock of its own.
        bool isNested = parent is { OperationName: Name, IsStopped: false } && parent.Source == ClientDiagnostics.Source;
        bool isTraced = !isNested && (parent is not null || !BackgroundRequests.IsCurrent);
        using var activity = isTraced ? ClientDiagnostics.Source.StartActivity(Name) : null;
        activity?.SetTag("coordination.path", path).SetTag("coordination.acquired", false);
        try
        {
            var held = await acquire().ConfigureAwait(false);
            activity?.SetTag("coordination.acquired", held is not null);
            return held;
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            WorkActivity.Fail(activity, failure);
            throw;
        }
    }
}

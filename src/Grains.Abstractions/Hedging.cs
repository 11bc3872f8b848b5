namespace Coordination.Grains;

/// <summary>Finds a silo that responds. A frozen one accepts calls, and Orleans waits 30 seconds for their responses.</summary>
internal static class Hedging
{
    // With one of three silos frozen, up to five of nine attempts hang: at the gateway or in the directory.
    private const int MaxAttempts = 25;
    private const int MaxFailures = 8;

    private static readonly TimeSpan s_headStart = TimeSpan.FromMilliseconds(150);

    /// <summary>Begins further attempts while the earlier ones continue, and returns the first result.</summary>
    /// <param name="attempt">Calls another grain each time, without an effect that a late call must not have.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public static async Task<T> FirstAsync<T>(Func<Task<T>> attempt, CancellationToken cancellationToken)
    {
        var running = new List<Task>();
        for (int attempts = 0, failures = 0; ; attempts++)
        {
            if (attempts < MaxAttempts)
                running.Add(Observe(attempt()));
            var first = Task.WhenAny(running);
            await ((Task)first).WaitAsync(attempts < MaxAttempts ? s_headStart : Timeout.InfiniteTimeSpan, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            if (!first.IsCompleted)
                continue;
            var ended = (Task<T>)await first.ConfigureAwait(false);
            if (ended.IsCompletedSuccessfully || ++failures == MaxFailures)
                return await ended.ConfigureAwait(false);
            running.Remove(ended);
        }
    }

    /// <summary>Keeps the failure of a call that nobody awaits from being reported as unobserved.</summary>
    public static TTask Observe<TTask>(TTask call)
        where TTask : Task
    {
        _ = call.ContinueWith(
            static late => late.Exception, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        return call;
    }
}

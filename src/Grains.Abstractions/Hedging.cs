using System.Diagnostics;

namespace Coordination.Grains;

/// <summary>Finds a silo that responds. A frozen one accepts calls, and Orleans waits 30 seconds for their responses.</summary>
internal static class Hedging
{
    // With one of three silos frozen, up to five of nine attempts hang: at the gateway or in the directory.
    private const int MaxAttempts = 25;
    private const int MaxFailures = 8;
    private const double MaxBudget = 50;
    private const double BudgetPerSecond = 10;
    private const double BudgetPerResponse = 2;

    private static readonly TimeSpan s_headStart = TimeSpan.FromMilliseconds(150);
    private static readonly Lock s_gate = new();

    // Further attempts of all sessions of the process share a budget, which prompt responses refill. If all silos are slow, the
    // attempts would only add to their load.
    private static double s_budget = MaxBudget;
    private static long s_refilled = Stopwatch.GetTimestamp();

    /// <summary>Begins further attempts while the earlier ones continue, and returns the first result.</summary>
    /// <param name="attempt">Calls another grain each time, without an effect that a late call must not have.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public static async Task<T> FirstAsync<T>(Func<Task<T>> attempt, CancellationToken cancellationToken)
    {
        List<Task<T>> running = [Observe(MeasureAsync(attempt))];
        for (int attempts = 1, failures = 0; ;)
        {
            var first = Task.WhenAny(running);
            await ((Task)first).WaitAsync(s_headStart, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            var ended = first.IsCompleted ? await first.ConfigureAwait(false) : null;
            if (ended is not null && (ended.IsCompletedSuccessfully || ++failures == MaxFailures))
                return await ended.ConfigureAwait(false);
            running.Remove(ended!);
            if (attempts < MaxAttempts && TryChangeBudget(-1))
            {
                attempts++;
                running.Add(Observe(MeasureAsync(attempt)));
            }
            if (running.Count == 0)
                return await ended!.ConfigureAwait(false);
        }
    }

    /// <summary>Keeps the failure of an abandoned call from being reported as unobserved.</summary>
    public static TTask Observe<TTask>(TTask call)
        where TTask : Task
    {
        _ = call.ContinueWith(
            static late => late.Exception, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        return call;
    }

    private static async Task<T> MeasureAsync<T>(Func<Task<T>> attempt)
    {
        long began = Stopwatch.GetTimestamp();
        var result = await attempt().ConfigureAwait(false);
        if (Stopwatch.GetElapsedTime(began) < 2 * s_headStart)
            TryChangeBudget(BudgetPerResponse);
        return result;
    }

    private static bool TryChangeBudget(double change)
    {
        lock (s_gate)
        {
            double seconds = Stopwatch.GetElapsedTime(s_refilled, s_refilled = Stopwatch.GetTimestamp()).TotalSeconds;
            s_budget = Math.Min(MaxBudget, s_budget + (seconds * BudgetPerSecond));
            if (s_budget + change < 0)
                return false;
            s_budget += change;
            return true;
        }
    }
}

using Coordination.Inspection.Diagnosing;
using Coordination.Server.Background;
using Coordination.Server.LogGrain;
using static Coordination.Hosting.Diagnosing.Amounts;

namespace Coordination.Hosting.Diagnosing;

/// <summary>Finds out why silos with <c>--forward-writes</c> take turns.</summary>
internal sealed class LogGrainChecks(TermDriver terms, TimeProvider time, BackgroundTasks tasks) : IChecks
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(5);

    // Silos also take turns while one of them starts or stops, which is no fault.
    private static readonly TimeSpan _reportedAfter = TimeSpan.FromSeconds(20);

    private volatile Turns? _turns;

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var task = tasks.Get("check of the log grain");
        while (!cancellationToken.IsCancellationRequested)
        {
            task.Progressed(_interval);
            _turns = terms.FindReasonForTurns() is { } reason ? new Turns(reason, _turns?.Since ?? time.GetTimestamp()) : null;
            await Task.Delay(_interval, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public IEnumerable<Finding> Find(string address)
    {
        if (_turns is not { } turns || terms.IsForwarding || time.GetElapsedTime(turns.Since) < _reportedAfter)
            yield break;
        yield return Finding.Warning(
            Causes.TakingTurns, $"The silo {address} takes turns with the others, so writes are slow: {turns.Reason}.",
            $"It has not forwarded writes to the log grain for at least {Duration(time.GetElapsedTime(turns.Since))}.",
            "A pause ends by itself. Otherwise check that no silo has --forward-writes false, and that all have a "
            + "--silo-address and can reach each other's silo ports.");
    }

    private sealed record Turns(string Reason, long Since);
}

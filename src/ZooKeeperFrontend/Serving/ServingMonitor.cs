using Coordination.Server.Background;

namespace Coordination.ZooKeeperFrontend.Serving;

/// <summary>Ends the read-only sessions of a silo that no longer serves in read-only mode, so that their clients reconnect, here or
/// to another silo.</summary>
internal sealed class ServingMonitor(
    ServingState state, ReadOnlySessions sessions, TimeProvider time, BackgroundTasks tasks)
{
    private static readonly TimeSpan _period = TimeSpan.FromMilliseconds(100);

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var task = tasks.Get("expiry of read-only sessions");
        while (!cancellationToken.IsCancellationRequested)
        {
            task.Progressed();
            if (state.Mode == ServingMode.ReadOnly)
                sessions.EndSilent();
            else
                sessions.EndAll();
            task.Idle();
            await sessions.WaitForAnyAsync(cancellationToken).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            await Task.Delay(_period, time, cancellationToken).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }
}

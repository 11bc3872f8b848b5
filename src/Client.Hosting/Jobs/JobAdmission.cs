using Coordination.Client.Recipes;

namespace Coordination.Client.Hosting;

/// <summary>Runs a job of a host, except while its schedule needs a dialect, or another application has a different job at its
/// path. It then reports the job as invalid, so that the rest of the application continues.</summary>
internal sealed class JobAdmission(
    DistributedJob job, InstanceNode instance, Func<JobTick, CancellationToken, Task> work, CancellationToken stopping,
    CancellationToken cancelled)
{
    /// <summary>Ends like <see cref="DistributedJob"/>'s own loop.</summary>
    internal async Task RunAsync()
    {
        using var hostEnding = CancellationTokenSource.CreateLinkedTokenSource(stopping, cancelled);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(hostEnding.Token, job.Replaced);
        var report = new EntryReport(job.Client, job.Log, hostEnding.Token);
        string? logged = null;
        try
        {
            while (true)
            {
                string? error = await job.FindScheduleErrorAsync(ending.Token).ConfigureAwait(false)
                    ?? await instance.JoinAsync(ending.Token).ConfigureAwait(false);
                if (error is not null && error != logged)
                    job.Log.JobIsRejected(job.Path, error);
                logged = error;
                report.Set(job.Path, EntryProblem.Of(instance.Description, error, []));
                await (error is null ? RunUntilConflictAsync() : instance.WaitForChangeAsync(ending.Token)).ConfigureAwait(false);
            }
        }
        finally
        {
            instance.Leave();
            await report.WithdrawAsync().ConfigureAwait(false);
        }
    }

    private async Task RunUntilConflictAsync()
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(job.Replaced);
        var running = job.RunUntilReplacedAsync(work, ended.Token, stopping, cancelled);
        var conflict = WaitForConflictAsync(ended.Token);
        var first = await Task.WhenAny(running, conflict).ConfigureAwait(false);
        await ended.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(running, conflict).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first.ConfigureAwait(false);
    }

    // While this instance has no session, another application can take the job.
    private async Task WaitForConflictAsync(CancellationToken cancellationToken)
    {
        do
            await instance.WaitForChangeAsync(cancellationToken).ConfigureAwait(false);
        while (await instance.JoinAsync(cancellationToken).ConfigureAwait(false) is null);
    }
}

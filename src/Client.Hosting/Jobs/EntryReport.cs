using Coordination.Client.Recipes;

namespace Coordination.Client.Hosting;

/// <summary>Shows the problem of an entry below its job, for as long as this instance has it. Not thread-safe.</summary>
/// <remarks>The znode is ephemeral, and named after its content. So instances that agree share one, and instances that disagree
/// never write the same znode. No report outlives the last instance that has the entry.</remarks>
internal sealed class EntryReport(ICoordinationClient client, SchedulingLog log, CancellationToken ending)
{
    private static readonly TimeSpan _retryDelay = TimeSpan.FromMinutes(1);

    private Task _holding = Task.CompletedTask;
    private CancellationTokenSource? _withdrawn;
    private string? _path;

    /// <summary>How long an instance waits before it creates a deleted child of a job again. An operator who deletes the job's tree
    /// could otherwise never delete its root.</summary>
    internal static TimeSpan RecreationDelay { get; } = TimeSpan.FromSeconds(1);

    /// <summary>Replaces the problem; null withdraws it.</summary>
    internal void Set(string job, EntryProblem? problem)
    {
        string? path = problem is null ? null : $"{job}/{problem.ToName()}";
        if (path == _path)
            return;
        var earlier = WithdrawAsync();
        if (problem is null)
            return;
        _path = path;
        _withdrawn = new CancellationTokenSource();
        _holding = HoldAsync(new Report(job, path!, problem.ToBytes()), earlier, _withdrawn.Token);
    }

    internal Task WithdrawAsync()
    {
        _ = _withdrawn?.CancelAsync();
        _withdrawn = null;
        _path = null;
        return _holding;
    }

    private async Task HoldAsync(Report report, Task earlier, CancellationToken withdrawn)
    {
        await earlier.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        using var any = CancellationTokenSource.CreateLinkedTokenSource(withdrawn, ending);
        var signal = new ChangeSignal();
        try
        {
            while (true)
            {
                signal.Reset();
                bool exists = await TryShowAsync(report, signal.Notify, any.Token).ConfigureAwait(false);
                if (exists)
                    await signal.Changed.WaitAsync(any.Token).ConfigureAwait(false);
                await Task.Delay(exists ? RecreationDelay : _retryDelay, client.TimeProvider, any.Token).ConfigureAwait(false);
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
        {
            client.Forget(report.Path, signal.Notify);
            await DeleteAsync(report).ConfigureAwait(false);
        }
    }

    private async Task<bool> TryShowAsync(Report report, Action<WatchEvent> watcher, CancellationToken cancellationToken)
    {
        try
        {
            return await Attempts.PersistAsync(client, () => ShowAsync(report, watcher, cancellationToken), cancellationToken)
                .ConfigureAwait(false);
        }
        catch (CoordinationException exception)
        {
            if (!report.HasFailed)
                log.JobEntryNotRecorded(report.Job, "problem", exception.Message);
            report.HasFailed = true;
            return false;
        }
    }

    /// <returns>False if the job's path has other data, whose children must not change.</returns>
    private async Task<bool> ShowAsync(Report report, Action<WatchEvent> watcher, CancellationToken cancellationToken)
    {
        for (int tries = 1; ; tries++)
        {
            if (await client.ExistsAsync(report.Path, watcher, cancellationToken).ConfigureAwait(false) is not null)
                return true;
            var job = await OptionalRead.DataAsync(client, report.Job, cancellationToken).ConfigureAwait(false);
            if (job is { Data.IsEmpty: false } znode && JobState.TryParse(znode.Data.Span) is null)
                return false;
            report.HasCreatedJob |= job is null;
            try
            {
                await RecipeCreate.EnsurePathAsync(client, report.Job, CreateOptions.Persistent, cancellationToken)
                    .ConfigureAwait(false);
                var readOnly = await DerivedAcl.ForInstanceAsync(client, report.Job, cancellationToken).ConfigureAwait(false);
                var options = CreateOptions.Ephemeral with { Acl = readOnly.Acl };
                await client.CreateAsync(report.Path, report.Data, options, cancellationToken).ConfigureAwait(false);
            }
            catch (CoordinationException exception) when (
                exception is NodeExistsException or NoNodeException && tries < Retry.MaxContradictions)
            {
                // Another instance was faster.
            }
        }
    }

    // While the application runs, only this deletion ends the report. After its stop, the end of its session does so, too.
    private async Task DeleteAsync(Report report)
    {
        using var limit = new CancellationTokenSource(Timeout.InfiniteTimeSpan, client.TimeProvider);
        using var registration = ending.Register(() => limit.CancelAfter(SchedulingRules.MaxStopTime));
        if (ending.IsCancellationRequested && client.State != SessionState.Connected)
            return;
        try
        {
            await Attempts.PersistAsync(client, () => DeleteOwnAsync(report, limit.Token), limit.Token).ConfigureAwait(false);
        }
        catch (Exception exception) when (
            exception is CoordinationException or OperationCanceledException or ObjectDisposedException)
        {
            // The job has other children or a state by now, or an operator has deleted it.
        }
    }

    private async Task DeleteOwnAsync(Report report, CancellationToken cancellationToken)
    {
        var stat = await client.ExistsAsync(report.Path, cancellationToken).ConfigureAwait(false);
        if (stat is { } found && found.EphemeralOwner == client.Session?.Id)
            await client.DeleteAsync(report.Path, cancellationToken: cancellationToken).ConfigureAwait(false);
        if (report.HasCreatedJob)
            await client.DeleteAsync(report.Job, version: 0, cancellationToken).ConfigureAwait(false);
    }

    private sealed record Report(string Job, string Path, byte[] Data)
    {
        /// <summary>Whether the job's znode exists only for this report.</summary>
        public bool HasCreatedJob { get; set; }

        public bool HasFailed { get; set; }
    }
}

using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Waits for the ticks of a job and claims them, one at a time.</summary>
internal sealed class TickClaimer : IDisposable
{
    // Without it, the instance with the fastest clock would run all jobs, and all others would send claims that fail.
    private const int MaxJitterMilliseconds = 50;

    // A job whose claims keep failing must not block the other jobs that wait for its slots.
    private const int MaxFailuresInLine = 5;

    // Timers ignore changes of the clock, and suspensions of the machine. Looking at the clock costs no request.
    private static readonly TimeSpan _maxSleep = TimeSpan.FromSeconds(30);

    private readonly DistributedJob _job;
    private readonly ICoordinationClient _client;
    private readonly Action? _waiting;
    private readonly ChangeSignal _signal = new();
    private readonly JobWatch _watch;
    private readonly JobInputReader _inputs;
    private readonly WaiterNode _waiter;
    private readonly long _createdAt;
    private JobInstance _instance;
    private bool _hasWarnedOfZone;

    /// <param name="job">The job.</param>
    /// <param name="request">The only tick that the caller can run; null if it follows the schedule.</param>
    internal TickClaimer(DistributedJob job, TickRequest? request)
    {
        (_job, _client, _waiting) = (job, job.Client, request?.Waiting);
        _createdAt = job.Time.GetTimestamp();
        _instance = new JobInstance(job, request);
        _watch = new JobWatch(job, _signal);
        _inputs = new JobInputReader(job, _signal);
        _waiter = new WaiterNode(job.Client, job.Path);
    }

    private TimeSpan Uptime => _job.Time.GetElapsedTime(_createdAt);

    /// <returns>Null if the requested tick needs no run.</returns>
    internal async Task<JobTick?> ClaimAsync(CancellationToken cancellationToken)
    {
        try
        {
            var tick = await WaitAndClaimAsync(cancellationToken).ConfigureAwait(false);
            _instance = _instance with { HasClaimed = true };
            if (tick is not null)
                _job.Limit?.BeginRun(_signal);
            return tick;
        }
        finally
        {
            _inputs.Release();
        }
    }

    /// <summary>After the requested tick has run, records the earlier ones that were seen without an owner. If ticks may overlap,
    /// no call waits for them before its claim, and each new call would start their delay again.</summary>
    internal async Task AbandonLostAsync(CancellationToken cancellationToken)
    {
        _instance = _instance with { HasRun = true, Uptime = Uptime };
        if (_instance.Request is not { } request || new SingleTickPlanner(_instance, request).AbandonDelay is not { } delay)
            return;
        using var limit = new CancellationTokenSource(
            (delay > TimeSpan.Zero ? delay : TimeSpan.Zero) + SchedulingRules.MaxStopTime, _client.TimeProvider);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
        // The caller needs the outcome of its own tick. After a failure here, the next call tries again.
        await ((Task)ClaimAsync(either.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Lets a waiting tick continue to wait for the job that has replaced this one.</summary>
    internal void HandOver() => _waiter.HandOver();

    public void Dispose()
    {
        _waiter.Release();
        _watch.Dispose();
    }

    private async Task<JobTick?> WaitAndClaimAsync(CancellationToken cancellationToken)
    {
        // After an event, only the job that has changed is read again. After a timer or an error, all dependencies are.
        _watch.Drop();
        bool mayUseKept = false;
        for (int failures = 0; ; failures++)
        {
            if (failures > MaxFailuresInLine)
                _inputs.Release();
            await Retry.DelayAsync(_client, failures, cancellationToken).ConfigureAwait(false);
            try
            {
                var session = await _client.ConnectedAsync(cancellationToken).ConfigureAwait(false);
                _signal.Reset();
                var snapshot = await _watch.ReadAsync(session, cancellationToken).ConfigureAwait(false);
                if (snapshot is null)
                    continue;
                WarnOfOtherZone(snapshot);
                var now = _job.Time.GetUtcNow();
                _instance = _instance.Observing(snapshot, now, Uptime, nextClaim: Guid.NewGuid());
                _instance = _instance with { IsWaiter = _waiter.IsCurrent };
                var step = await _inputs.EvaluateAsync(_instance, snapshot, now, mayUseKept, cancellationToken)
                    .ConfigureAwait(false);
                // The znode comes first: another instance would end a wait that has none.
                if (_instance.Request is null && DueWaits.ContinueAfter(step, snapshot))
                    await _waiter.HoldAsync(session, cancellationToken).ConfigureAwait(false);
                switch (step)
                {
                    case JobStep.Write when await IsPrematureAsync(now, cancellationToken).ConfigureAwait(false):
                        break;
                    case JobStep.Write write:
                        _watch.Drop();
                        if (await WriteAsync(snapshot, write, session, cancellationToken).ConfigureAwait(false) is { } tick)
                            return tick;
                        mayUseKept = true;
                        break;
                    case JobStep.Choose wait:
                        Confirm(wait, snapshot);
                        if (snapshot.State!.Cursor - _job.Time.GetUtcNow() > ServerClock.MaxLead)
                            _job.Log.ClocksDiffer(_job.Path, snapshot.State.Cursor, _job.Time.GetUtcNow());
                        _waiting?.Invoke();
                        await SleepAsync(wait.Until, cancellationToken).ConfigureAwait(false);
                        mayUseKept = _signal.Changed.IsCompleted;
                        break;
                    default:
                        return null;
                }
                failures = 0;
            }
            catch (CoordinationException exception) when (SchedulingRules.MayRetry(exception))
            {
                mayUseKept = false;
                _watch.Drop();
                _job.Log.Retrying(_job.Path, exception);
            }
        }
    }

    /// <summary>Whether a write was planned by a clock that is ahead of the server's, so that it must be planned again.</summary>
    private async Task<bool> IsPrematureAsync(DateTimeOffset plannedAt, CancellationToken cancellationToken)
    {
        if (!await _job.IsClockAheadAsync(cancellationToken).ConfigureAwait(false))
            return false;
        var now = _job.Time.GetUtcNow();
        if (_instance is not { HasClaimed: false, Request: { } request } || request.Tick <= now)
            return plannedAt > now;
        if (request.IsExtra)
        {
            _instance = _instance with { Request = new TickRequest(JobSchedule.Truncate(now)) { IsExtra = true } };
            return true;
        }
        // The only tick of a schedule can be a manual start, and it uses up no later one.
        if (_job.Schedule.Next(request.Tick) is null)
            return plannedAt > now;
        _inputs.Release();
        _waiting?.Invoke();
        await SleepAsync(request.Tick, cancellationToken).ConfigureAwait(false);
        return true;
    }

    private void WarnOfOtherZone(JobSnapshot snapshot)
    {
        if (_hasWarnedOfZone || snapshot.State is not { } state || _instance.Request?.HasOtherZone?.Invoke(state.Schedule) != true)
            return;
        _hasWarnedOfZone = true;
        _job.Log.ZonesDiffer(_job.Path, _job.Schedule, state.Schedule);
    }

    private async Task<JobTick?> WriteAsync(
        JobSnapshot snapshot, JobStep.Write write, ClientSession session, CancellationToken cancellationToken)
    {
        if (write.Claim is not null && _job.BeforeClaim is { } beforeClaim)
            await beforeClaim(cancellationToken).ConfigureAwait(false);
        var (transaction, change) = await _job.Store.PrepareAsync(snapshot, write, cancellationToken).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        // The request itself is never cancelled. A claim that no code knows would block the job as long as the session lives, and
        // ticks would be dropped without a warning.
        var committing = CommitAsync();
        try
        {
            var tick = await committing.WaitAsync(cancellationToken).ConfigureAwait(false);
            Confirm(write, snapshot);
            return tick;
        }
        catch (OperationCanceledException)
        {
            await ReleaseAsync(committing).WaitAsync(SchedulingRules.MaxStopTime, _client.TimeProvider, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        async Task<JobTick?> CommitAsync()
        {
            JobTick? claimed = null;
            try
            {
                if (write.Claim is null)
                    await transaction.In(session).CommitAsync(CancellationToken.None).ConfigureAwait(false);
                else
                    claimed = await CommitClaimAsync(transaction, write, session).ConfigureAwait(false);
            }
            catch (CoordinationException exception) when (Retry.MayBeApplied(exception))
            {
                // The next read cannot show which instance has written. A repeated warning is better than none.
                _job.Store.Report(snapshot, change);
                throw;
            }
            _job.Store.Report(snapshot, change);
            return claimed;
        }
    }

    private void Confirm(JobStep step, JobSnapshot snapshot)
    {
        if (!DueWaits.ContinueAfter(step, snapshot))
            _waiter.Release();
        foreach (var wait in step.Waits.Where(wait => !_instance.HasSeen(wait)))
            _job.Log.TickWaits(wait.IsStuck, _job.Path, wait.Tick, wait.Reason);
        _instance = _instance.After(step);
    }

    private async Task<JobTick> CommitClaimAsync(Transaction transaction, JobStep.Write write, ClientSession session)
    {
        var entry = write.Claim!;
        write.Slot?.Take(transaction, entry, _job.Path);
        string path = $"{_job.Path}/{entry.Claim}";
        Stat stat;
        try
        {
            transaction.In(session).Create(path, options: CreateOptions.Ephemeral);
            var results = await RecipeCreate.CommitAsync(transaction, CancellationToken.None).ConfigureAwait(false);
            // Servers return no Stat for a creation in a transaction, but all its operations have the same zxid.
            stat = default(Stat) with { Czxid = ((SetDataResult)results[0]).Stat.Mzxid };
        }
        catch (CoordinationException exception) when (Retry.IsUnknown(exception))
        {
            var finding = EphemeralNode.FindAsync(_client, _job.Path, () => _client.ExistsAsync(path).AsTask());
            if (await finding.ConfigureAwait(false) is not { } found)
                throw;
            stat = found;
        }
        var node = ContenderNode.Existing(_client, _job.Path, entry.Claim!, stat, session);
        return new JobTick(_job.Path, entry, new LockHandle(_client, node))
        {
            Run = write.Control.RunOf(entry.Tick).Number,
            FollowsSchedule = _instance.Request is null,
            Lease = write.Slot?.LeaseOf(entry),
        };
    }

    private async Task ReleaseAsync(Task<JobTick?> committing)
    {
        await ((Task)committing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (committing.IsCompletedSuccessfully && await committing.ConfigureAwait(false) is { } tick)
            await new TickRun(_job, tick).ReleaseAsync().ConfigureAwait(false);
    }

    private async Task SleepAsync(DateTimeOffset? until, CancellationToken cancellationToken)
    {
        var changed = _signal.Changed;
        var jitter = TimeSpan.FromMilliseconds(Random.Shared.Next(MaxJitterMilliseconds));
        while (!changed.IsCompleted && until - _job.Time.GetUtcNow() is var remaining && !(remaining <= TimeSpan.Zero))
        {
            var sleep = remaining is null ? Timeout.InfiniteTimeSpan
                : remaining > _maxSleep ? _maxSleep : remaining.Value + JobSchedule.Precision + jitter;
            await changed.WaitAsync(sleep, _job.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }
}

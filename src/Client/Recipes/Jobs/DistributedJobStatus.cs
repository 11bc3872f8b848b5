namespace Coordination.Client.Recipes;

/// <summary>What a <see cref="DistributedJob"/> is doing.</summary>
public sealed class DistributedJobStatus
{
    private static readonly TimeSpan _tolerance = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan _maxWaitOfLastTick = TimeSpan.FromDays(1);

    private readonly IReadOnlyList<EntryProblem> _problems;

    internal DistributedJobStatus(string path, JobSnapshot job, DateTimeOffset now)
    {
        var state = job.State ?? JobState.StartingAfter(now);
        var record = job.Record;
        var control = job.Control.For(state, record);
        (Path, Schedule, Next, Last, IsPaused) = (path, state.Schedule, state.Next, state.Last, control.IsPaused);
        Running =
        [
            .. record.Retries.Select(static retry => new RunningTickStatus(retry.ToEntry(), retry.Run, isClaimed: false))
                .Concat(state.Running.Select(one => new RunningTickStatus(one, control.RunOf(one.Tick), job.IsClaimed(one))))
                .OrderBy(static run => run.Tick),
        ];
        // The record of a wait stays during a pause, but the next tick then waits only for its end.
        var waits = control.Waits.Where(wait => !wait.IsCancelled && !(IsPaused && wait.Tick == Next)).ToList();
        Waiting = [.. waits.Select(static wait => (wait.Tick, wait.Reason))];
        Waits = waits;
        Policy = record.Policy;
        IsRemoved = state.IsRemoved;
        _problems = job.Problems;
        Requested = [.. control.Requests.Select(static request => (request.First, request.Last))];
        Periods = [.. record.Ranges.Select(PeriodOf)];
        MissedPeriods = record.Policy is { HasMissedTicks: true }
            ? [] : [.. record.Ranges.Where(static range => range.IsMissed).Select(PeriodOf)];
        ForgottenPeriods = record.Forgotten;
        TimeZoneId = record.Policy?.TimeZone;
        HasDroppedTick = record.Ranges is [.., { State: TickState.Dropped } last] && last.Until > state.Cursor;

        var late = now - _tolerance;
        IsHanging = !IsPaused && Running.Any(run => run.Owner is not null && run.Started < late
            && (Next < late || late - run.Started > record.Policy?.TimeLimit));
        // Requests have no time of their own, but each command and each start changes the znode.
        var changed = DateTimeOffset.FromUnixTimeMilliseconds(job.Znode.Stat.Mtime);
        bool isIdle = changed < late && Running.All(static run => run.Owner is null);
        HasFailed = !state.IsRemoved && Last is { Outcome: not JobOutcome.Succeeded };
        IsOverdue = !IsPaused && !state.IsRemoved && (HasDroppedTick || MissedPeriods.Count > 0
            || waits.Exists(static wait => wait.IsStuck)
            || (Next < late && !IsHanging && !MayWait(Next.Value, Next.Value))
            || Running.Any(run => run is { Owner: null, Run: 0 } && run.Tick < late && (run.RetryAt is not null || isIdle))
            || (isIdle && Running.Any(run => !(run.RetryAt >= late) && !MayWait(run.Tick, changed)))
            || (isIdle && Running.Count == 0 && Requested.Any(request => !MayWait(request.First, changed))));

        static JobPeriod PeriodOf(TickRange range) => new(range.From, range.Until, range.State);

        // A wait counts for one period only, because its record stays if all instances die.
        bool MayWait(DateTimeOffset tick, DateTimeOffset since) =>
            waits.Exists(wait => wait.Tick == tick && late - since <= ((wait.NextTick - tick) ?? _maxWaitOfLastTick));
    }

    /// <summary>The znode of the job.</summary>
    public string Path { get; }

    /// <summary>The description of its schedule.</summary>
    public string Schedule { get; }

    /// <summary>The first tick that no instance has claimed; null if there is none.</summary>
    public DateTimeOffset? Next { get; }

    /// <summary>The result of the latest tick that has run; null if none has.</summary>
    public JobResult? Last { get; }

    /// <summary>The ticks that have started and have no result.</summary>
    public IReadOnlyList<RunningTickStatus> Running { get; }

    /// <summary>The ticks that wait for a dependency or a slot, with the reason in words.</summary>
    public IReadOnlyList<(DateTimeOffset Tick, string Reason)> Waiting { get; }

    /// <summary>The runs and ranges that operators have requested, as far as they have not started.</summary>
    public IReadOnlyList<(DateTimeOffset First, DateTimeOffset Last)> Requested { get; }

    /// <summary>The states of the past ticks, in order, independent of the kept results. Any other time is unknown.</summary>
    public IReadOnlyList<JobPeriod> Periods { get; }

    /// <summary>The periods whose ticks were skipped, until a fill of them has succeeded or they are marked. It is empty for a job
    /// that runs more often than hourly, or that sets <see cref="DistributedJobOptions.MissedTicks"/>.</summary>
    public IReadOnlyList<JobPeriod> MissedPeriods { get; }

    /// <summary>How many periods without a success were deleted, because the job keeps only about 300 periods.</summary>
    public long ForgottenPeriods { get; }

    /// <summary>The <see cref="JobSchedule.TimeZoneId"/>; null if no instance has recorded one.</summary>
    public string? TimeZoneId { get; }

    /// <summary>Whether a change of the schedule has dropped a tick, and none has started since.</summary>
    public bool HasDroppedTick { get; }

    /// <summary>Whether the ticks of the schedule do not start.</summary>
    public bool IsPaused { get; }

    /// <summary>Whether a tick was dropped, is in <see cref="MissedPeriods"/>, waits for an operator, or is a minute late and not
    /// running. That includes a scheduled tick that waits for a retry. A wait for a dependency or a slot counts after one period. A
    /// removed job is never overdue.</summary>
    public bool IsOverdue { get; }

    /// <summary>Whether a run of at least a minute delays the next tick, or exceeds its time limit, by a minute.</summary>
    public bool IsHanging { get; }

    /// <summary>Whether the latest tick that has run has not succeeded. It is false for a removed job.</summary>
    public bool HasFailed { get; }

    /// <summary>Why running instances reject the job's entry in their configuration, or the job itself. Each text begins with
    /// the entry's key, or with the job's class. The <see cref="Schedule"/> is empty if the entry was never valid.</summary>
    public IReadOnlyList<string> EntryErrors =>
        [.. _problems.Where(static one => one.Error is not null).Select(static one => $"{one.Entry}: {one.Error}").Distinct()];

    /// <summary>What in that entry probably has another effect than its author expects. It needs no attention.</summary>
    public IReadOnlyList<string> EntryWarnings =>
        [.. _problems.SelectMany(static one => one.Warnings, static (one, warning) => $"{one.Entry}: {warning}").Distinct()];

    /// <summary>Whether the job's entry is invalid, or the job has failed, hangs or is overdue. A pause shows that an operator
    /// knows about the last three.</summary>
    public bool NeedsAttention => EntryErrors.Count > 0 || (!IsPaused && (HasFailed || IsHanging || IsOverdue));

    internal bool IsRemoved { get; }

    internal IReadOnlyList<TickWait> Waits { get; }

    internal JobPolicy? Policy { get; }
}

/// <summary>A tick that has started and has no result.</summary>
public sealed class RunningTickStatus
{
    internal RunningTickStatus(RunningTick entry, OpenRun run, bool isClaimed)
    {
        (Tick, Attempt, Started) = (entry.Tick, entry.Attempt, entry.Started);
        (Owner, RetryAt) = isClaimed ? (entry.Owner, null) : ((string?)null, run.RetryAt);
        (Message, IsCancelled) = (run.Message, run.IsCancelled);
        Run = run.Number;
    }

    /// <summary>The tick.</summary>
    public DateTimeOffset Tick { get; }

    /// <summary>The instance that runs it; null if it waits for a takeover or a retry.</summary>
    public string? Owner { get; }

    /// <summary>The number of the latest attempt.</summary>
    public int Attempt { get; }

    /// <summary>When that attempt started.</summary>
    public DateTimeOffset Started { get; }

    /// <summary>When the next attempt is due; null unless the tick waits for a retry.</summary>
    public DateTimeOffset? RetryAt { get; }

    /// <summary>Why an earlier attempt has failed; null if none has.</summary>
    public string? Message { get; }

    /// <summary>Whether an operator has cancelled the tick.</summary>
    public bool IsCancelled { get; }

    internal long Run { get; }
}

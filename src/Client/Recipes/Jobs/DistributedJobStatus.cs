namespace Coordination.Client.Recipes;

/// <summary>What a <see cref="DistributedJob"/> is doing.</summary>
public sealed class DistributedJobStatus
{
    private static readonly TimeSpan _tolerance = TimeSpan.FromMinutes(1);

    internal DistributedJobStatus(string path, JobState state, JobControl control, Func<string, bool> hasClaim, DateTimeOffset now)
    {
        control = control.For(state);
        (Path, Schedule, Next, Last, IsPaused) = (path, state.Schedule, state.Next, state.Last, control.IsPaused);
        Running =
        [
            .. state.Running.Select(entry =>
                new RunningTickStatus(entry, control.RunOf(entry.Tick), entry.Claim is { } claim && hasClaim(claim))),
        ];
        // The record of a wait stays during a pause, but the next tick then waits only for its end.
        Waiting =
        [
            .. control.Waits.Where(wait => !wait.IsCancelled && !(IsPaused && wait.Tick == Next))
                .Select(static wait => (wait.Tick, wait.Reason)),
        ];
        Requested = [.. control.Requests.Select(static request => (request.First, request.Last))];
        var late = now - _tolerance;
        IsHanging = !IsPaused && Next < late && Running.Any(tick => tick.Owner is not null && tick.Started < late);
        // A wait counts for one period only, because its record stays if all instances die.
        bool isLate = Next < late && !Running.Any(tick => tick.Owner is not null || tick.RetryAt >= late)
            && !control.Waits.Any(wait => wait.Tick == Next && !wait.IsStuck && !(wait.NextTick < late));
        // A frequent job skips each such tick before it is late, and a requested run is never late.
        IsOverdue = !IsPaused && (isLate || control.Waits.Any(static wait => wait is { IsStuck: true, IsCancelled: false }));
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

    /// <summary>Whether the ticks of the schedule do not start.</summary>
    public bool IsPaused { get; }

    /// <summary>Whether a tick waits for an operator, or the next tick is a minute late although none runs. Then no instance runs,
    /// or the tick has waited for a whole period.</summary>
    public bool IsOverdue { get; }

    /// <summary>Whether the next tick is a minute late, while another one has been running for at least that time.</summary>
    public bool IsHanging { get; }

    /// <summary>Whether the latest tick that has run has not succeeded.</summary>
    public bool HasFailed => Last is { Outcome: not JobOutcome.Succeeded };

    /// <summary>Whether the job has failed, hangs or is overdue. A pause shows that an operator knows about it.</summary>
    public bool NeedsAttention => !IsPaused && (HasFailed || IsHanging || IsOverdue);
}

/// <summary>A tick that has started and has no result.</summary>
public sealed class RunningTickStatus
{
    internal RunningTickStatus(RunningTick entry, OpenRun run, bool isClaimed)
    {
        (Tick, Attempt, Started) = (entry.Tick, entry.Attempt, entry.Started);
        (Owner, RetryAt) = isClaimed ? (entry.Owner, null) : ((string?)null, run.RetryAt);
        (Message, IsCancelled) = (run.Message, run.IsCancelled);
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
}

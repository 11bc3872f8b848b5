namespace Coordination.Client.Recipes;

/// <summary>What an instance does next for a job.</summary>
internal abstract record JobStep
{
    /// <summary>The ticks that cannot start.</summary>
    internal IReadOnlyList<TickWait> Waits { get; init; } = [];

    /// <summary>Commits a state, a control and results. With a claim, the instance then runs that tick.</summary>
    internal sealed record Write(JobState State, JobControl Control, IReadOnlyList<JobResult> Results, RunningTick? Claim = null)
        : JobStep
    {
        /// <summary>The slot that the claim takes; null if the job has no slots.</summary>
        internal FreeSlot? Slot { get; init; }

        /// <summary>The end of the time that a requested run covers; null for the next tick.</summary>
        internal DateTimeOffset? Until { get; init; }

        /// <summary>What runs instead of the skipped ticks; null if nothing does.</summary>
        internal Replacement? Replacement { get; init; }

        /// <summary>The <see cref="TickRange.PrematureJobs"/> of the skipped tick.</summary>
        internal string? PrematureJobs { get; init; }

        /// <summary>False if another scheduler decides which ticks run.</summary>
        internal bool FollowsSchedule { get; init; }

        /// <summary>Whether a running instance stores its schedule again. That drops no tick of the other one.</summary>
        internal bool RestoresSchedule { get; init; }

        /// <summary>The range for a tick of this instance that the stored schedule lacks; null for none.</summary>
        internal TickRange? Reserved { get; init; }

        /// <summary>When the attempt that has failed is repeated; null if the write records no such attempt.</summary>
        internal DateTimeOffset? RetryAt { get; init; }

        /// <summary>The new <see cref="TickRecord.Retries"/>; null if they stay.</summary>
        internal IReadOnlyList<WaitingRetry>? Retries { get; init; }
    }

    /// <summary>Adds other jobs to the inputs, and evaluates again.</summary>
    internal sealed record ReadJobs(IReadOnlyCollection<string> Paths) : JobStep;

    /// <summary>Adds the controls of other jobs to the inputs, and evaluates again.</summary>
    internal sealed record ReadControls(IReadOnlyCollection<string> Paths) : JobStep;

    /// <summary>Adds the slots to the inputs, and evaluates again.</summary>
    internal sealed record ReadSlots : JobStep;

    /// <summary>Adds to the inputs whether any instance waits, and evaluates again.</summary>
    internal sealed record ReadWaiters : JobStep;

    /// <summary>Claims the first candidate that may start. Otherwise waits for a change, or until a time if there is one.</summary>
    internal sealed record Choose(IReadOnlyList<Candidate> Candidates, DateTimeOffset? Until) : JobStep;

    /// <summary>The requested tick needs no run, or the caller is no instance.</summary>
    internal sealed record Done : JobStep;
}

/// <summary>A tick that can start if its dependencies and the slots allow that.</summary>
/// <param name="Start">The write that claims it.</param>
/// <param name="MaySkip">Whether it yields to the next tick, instead of waiting for an operator.</param>
internal sealed record Candidate(JobStep.Write Start, bool MaySkip = false)
{
    internal RunningTick Entry => Start.Claim!;

    internal bool IsScheduled => Start.Control.RunOf(Entry.Tick).Number == 0;

    /// <summary>The write that records the tick as skipped instead.</summary>
    internal JobStep.Write Skip(JobState state, string reason) => new(
        state, Start.Control, [.. Start.Results, JobPlanner.Skipped(Entry.Tick, Entry.Tick, Entry.Started, reason)]);
}

/// <summary>The only tick that a caller can run, because another scheduler decides when it is due.</summary>
internal sealed record TickRequest(DateTimeOffset Tick)
{
    /// <summary>Whether it runs in addition to the ticks of the schedule.</summary>
    internal bool IsExtra { get; init; }

    /// <summary>The earliest time that the same tick can have in another instance.</summary>
    internal DateTimeOffset Since { get; init; } = Tick;

    /// <summary>The latest such time.</summary>
    internal DateTimeOffset Through { get; init; } = Tick;

    /// <summary>An earlier period in which another instance can have the same tick; null if there is none.</summary>
    internal TickGap? OtherPhases { get; init; }

    /// <summary>If the tick runs although a later one has started, the time from which the caller's schedule knows its ticks.
    /// Otherwise null.</summary>
    internal DateTimeOffset? FillsGapsSince { get; init; }

    /// <summary>When the trigger of the caller fires next; null if it does not, or if the caller has none.</summary>
    internal DateTimeOffset? NextFiring { get; init; }

    /// <summary>Whether the tick starts again if its owner is lost or stops.</summary>
    internal bool MayTakeOver { get; init; } = true;

    /// <summary>Whether a stored schedule is the caller's in another time zone; null if the caller's has no zone.</summary>
    internal Func<string, bool>? HasOtherZone { get; init; }

    /// <summary>Called before each wait for another instance, a dependency or a slot.</summary>
    internal Action? Waiting { get; init; }

    internal bool Is(RunningTick entry) => Since <= entry.Tick && entry.Tick <= Through;
}

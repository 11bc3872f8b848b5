using System.Text.Json.Serialization;

namespace Coordination.Client.Recipes;

/// <summary>The data of a job's znode.</summary>
/// <remarks>Invariant: each tick up to the cursor is either in <paramref name="Running"/> or has had its one result recorded. Every
/// change is a transaction that sets this data with its version, so two instances never decide on the same state.</remarks>
/// <param name="Type">Always <c>job</c>.</param>
/// <param name="Schedule">The description of the schedule of the instance that last started or claimed a tick; see
/// <see cref="ScheduleChange"/>. The end of a run keeps it, since its instance may be the last of an old version.</param>
/// <param name="Cursor">No tick up to this time is claimed for the first time again. It never decreases.</param>
/// <param name="Next">The first tick after the cursor, for readers that cannot evaluate the schedule.</param>
/// <param name="Running">The ticks that were claimed and have no result, in order. A requested run can be after the
/// cursor.</param>
/// <param name="Last">The result of the latest tick that was not skipped.</param>
/// <param name="Dates">The dates that were stored with the schedule; a stored state can lack them.</param>
/// <param name="Excluded">The periods after the cursor that were outside earlier dates, in order; null for none.</param>
/// <param name="Removal">Null unless the job's entry has left the configuration, and can undo that.</param>
internal sealed record JobState(
    string Type, string Schedule, DateTimeOffset Cursor, DateTimeOffset? Next, IReadOnlyList<RunningTick> Running, JobResult? Last,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] JobDates? Dates = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<TickGap>? Excluded = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] ReversibleRemoval? Removal = null) : StoredRecord
{
    private const string TypeName = "job";
    private const string RemovedSchedule = "removed";

    /// <summary>Whether no instance follows the job any more; see <see cref="JobRemoval"/>.</summary>
    internal bool IsRemoved => Schedule == RemovedSchedule && Next is null;

    /// <summary>The end of the time that the claimed and skipped ticks cover.</summary>
    internal DateTimeOffset Frontier => Next ?? DateTimeOffset.MaxValue;

    /// <summary>The latest tick that has started; null if none has.</summary>
    internal DateTimeOffset? LastStarted => Running.Select(static entry => (DateTimeOffset?)entry.Tick).Append(Last?.Tick).Max();

    internal static JobState StartingAfter(DateTimeOffset cursor) => new(TypeName, "", cursor, null, [], null);

    /// <returns>Null if the data is something else.</returns>
    internal static JobState? TryParse(ReadOnlySpan<byte> data) =>
        SchedulingJson.TryParse(data, SchedulingJson.Default.JobState) is { Type: TypeName } state
        && state.Running.Count <= JobControl.MaxParsedEntries
        && state.Excluded?.Any(static gap => gap is null) != true
        && state.Running.All(static entry => entry is { TakeoverDelay.Ticks: >= 0 }
            && entry.TakeoverDelay <= LockDelayMarker.MaxDelay) ? state : null;

    internal bool IsRunning(DateTimeOffset tick) => Running.Any(entry => entry.Tick == tick);

    /// <summary>The ticks of a schedule that can become due. Fills and requested runs ignore the excluded periods.</summary>
    internal JobSchedule Due(JobSchedule schedule) => Excluded is null ? schedule : schedule.Except(Excluded);

    internal JobState WithScheduleOf(DistributedJob job) =>
        this with { Schedule = job.Schedule.ToString(), Dates = job.Dates, Removal = null };

    /// <summary>Adds a running tick, or replaces its earlier attempt.</summary>
    internal JobState With(RunningTick entry) => this with
    {
        Running = [.. Running.Where(other => other.Tick != entry.Tick).Append(entry).OrderBy(static other => other.Tick)],
    };

    internal JobState With(JobResult result) => result.Outcome == JobOutcome.Skipped
        ? (result.Run == 0 ? AdvancedTo(result.Tick) : this)
        : Without(result.Tick) with { Last = Last?.Tick > result.Tick ? Last : result };

    internal JobState Without(DateTimeOffset tick) => this with { Running = [.. Running.Where(entry => entry.Tick != tick)] };

    internal JobState AsRemoved() => this with { Schedule = RemovedSchedule, Next = null };

    internal JobState AdvancedTo(DateTimeOffset time)
    {
        if (time <= Cursor)
            return this;
        var ahead = Excluded?.Where(gap => gap.Before - time > JobSchedule.Precision).ToList();
        return this with { Cursor = time, Excluded = ahead is [] ? null : ahead };
    }
}

/// <summary>The latest attempt at a tick without a result.</summary>
/// <param name="Tick">The tick.</param>
/// <param name="Claim">The name of the owner's ephemeral znode. If that is missing, the owner is lost. Null if the owner has
/// stopped in order, or has failed before a retry. The name is unique, because Apache ZooKeeper can only check that a path
/// exists.</param>
/// <param name="Owner">The name of the instance.</param>
/// <param name="Started">When the attempt started.</param>
/// <param name="Attempt">The number of the attempt.</param>
/// <param name="Takeovers">How many earlier attempts were lost.</param>
/// <param name="TakeoverDelay">How long other instances wait after the loss of this attempt.</param>
internal sealed record RunningTick(
    DateTimeOffset Tick, string? Claim, string Owner, DateTimeOffset Started, int Attempt, int Takeovers, TimeSpan TakeoverDelay)
    : StoredRecord
{
    internal JobResult ToResult(JobOutcome outcome, DateTimeOffset now, string? message) => new()
    {
        Tick = Tick,
        FirstTick = Tick,
        Outcome = outcome,
        Owner = Owner,
        Attempts = Attempt,
        Started = Started,
        Finished = now,
        Message = message,
    };
}

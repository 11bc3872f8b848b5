using System.Text.Json.Serialization;

namespace Coordination.Client.Recipes;

/// <summary>The data of the znode <c>control</c> of a job: what operators have asked for, and what the runs need beyond the
/// <see cref="JobState"/>.</summary>
/// <remarks>Each change also sets the job's znode with its version, so that one version guards both.</remarks>
/// <param name="IsPaused">Whether the ticks of the schedule must not start.</param>
/// <param name="LastRun">The highest <see cref="JobResult.Run"/> so far.</param>
/// <param name="Requests">The runs that operators have requested and that have not started, oldest first.</param>
/// <param name="Runs">The running ticks that differ from <see cref="OpenRun.Scheduled"/>.</param>
/// <param name="Waits">The ticks that cannot start yet.</param>
/// <param name="Gaps">The periods before the cursor whose ticks were never claimed, in order.</param>
internal sealed record JobControl(
    bool IsPaused, long LastRun, IReadOnlyList<RunRequest> Requests, IReadOnlyList<OpenRun> Runs, IReadOnlyList<TickWait> Waits,
    IReadOnlyList<TickGap> Gaps) : StoredRecord
{
    /// <summary>The limit of each list.</summary>
    internal const int MaxEntries = 100;

    /// <summary>A longer list is damaged. Silos compare the lists of any client with each other.</summary>
    internal const int MaxParsedEntries = 2 * MaxEntries;

    internal const string CancelledMessage = "cancelled by an operator";

    /// <summary>That of a job without the znode.</summary>
    internal static JobControl None { get; } = new(false, 0, [], [], [], []);

    /// <returns>Null if the data is something else.</returns>
    internal static JobControl? TryParse(ReadOnlySpan<byte> data) =>
        SchedulingJson.TryParse(data, SchedulingJson.Default.JobControl) is { } control
        && ((object?[])[.. control.Requests, .. control.Runs, .. control.Waits, .. control.Gaps]).All(static one => one is not null)
        && control is { Requests.Count: <= MaxParsedEntries, Runs.Count: <= MaxParsedEntries, Waits.Count: <= MaxParsedEntries }
        && control.Requests.All(static request => request.First >= DateTimeOffset.UnixEpoch)
            ? control
            : null;

    internal OpenRun RunOf(DateTimeOffset tick) => Runs.FirstOrDefault(run => run.Tick == tick) ?? OpenRun.Scheduled(tick);

    internal TickWait? WaitOf(DateTimeOffset tick) => Waits.FirstOrDefault(wait => wait.Tick == tick);

    internal JobControl With(OpenRun run) => this with { Runs = [.. Runs.Where(other => other.Tick != run.Tick), run] };

    internal JobControl With(TickWait wait) =>
        this with { Waits = [.. WithoutWait(wait.Tick).Waits.TakeLast(MaxEntries - 1), wait] };

    internal JobControl WithoutWait(DateTimeOffset tick) => this with { Waits = [.. Waits.Where(wait => wait.Tick != tick)] };

    /// <summary>Gives a tick the next number of a run outside the schedule.</summary>
    internal JobControl WithRequestedRun(DateTimeOffset tick) =>
        With(OpenRun.Scheduled(tick) with { Number = LastRun + 1 }) with { LastRun = LastRun + 1 };

    /// <summary>Removes what a state makes obsolete.</summary>
    internal JobControl For(JobState state, TickRecord record) => this with
    {
        Runs = [.. Runs.Where(run => run.IsWorthStoring && state.IsRunning(run.Tick))],
        Waits = [.. Waits.Where(wait => IsOpen(wait.Tick, state, record))],
    };

    internal bool IsOpen(DateTimeOffset tick, JobState state, TickRecord record) => tick > state.Cursor || state.IsRunning(tick)
        || Requests.Any(request => request.Contains(tick)) || record.Retries.Any(retry => retry.Run.Tick == tick);

    internal JobControl Replace(RunRequest request, IEnumerable<RunRequest> parts) =>
        this with { Requests = [.. Requests.SelectMany(other => other == request ? parts : [other]).Distinct()] };
}

/// <summary>Runs that an operator has requested.</summary>
/// <param name="First">The earliest time that has not run yet.</param>
/// <param name="Last">The latest time.</param>
/// <param name="IsRange">Whether it asks for the ticks of the schedule between the two times. Otherwise both are the time of one
/// run, which need not be a tick.</param>
/// <param name="Until">The end of the time that its last run covers. An instance adds it if it is missing.</param>
internal sealed record RunRequest(
    DateTimeOffset First, DateTimeOffset Last, bool IsRange,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] DateTimeOffset? Until = null) : StoredRecord
{
    internal bool Contains(DateTimeOffset tick) => First <= tick && tick <= Last;

    internal bool Repeats(RunRequest other) => (First, Last, IsRange) == (other.First, other.Last, other.IsRange);

    /// <summary>The parts before and after a period.</summary>
    internal IEnumerable<RunRequest> Without(DateTimeOffset first, DateTimeOffset last)
    {
        if (last < First || Last < first)
            yield return this;
        if (First < first && first <= Last)
            yield return this with { Last = first - JobSchedule.Precision, Until = null };
        if (First <= last && last < Last)
            yield return this with { First = last + JobSchedule.Precision, Until = null };
    }

    /// <summary>The same request with its end, and with ticks as the bounds of a range; null if that has no tick.</summary>
    internal RunRequest? OnTicksOf(JobSchedule schedule)
    {
        if (!IsRange)
            return this with { Until = Until ?? schedule.EndOf(Last) };
        if (schedule.Next(First - JobSchedule.Precision) is not { } first || first > Last)
            return null;
        var last = schedule.Latest(first, Last);
        return this with { First = first, Last = last, Until = schedule.EndOf(last) };
    }
}

/// <summary>What a <see cref="RunningTick"/> does not record.</summary>
/// <param name="Tick">The tick.</param>
/// <param name="Number">The <see cref="JobResult.Run"/>.</param>
/// <param name="Failures">How many attempts have failed.</param>
/// <param name="RetryAt">When the next attempt may start; null unless the last one has failed.</param>
/// <param name="Message">Why it has failed.</param>
/// <param name="IsCancelled">Whether an operator has cancelled the run.</param>
internal sealed record OpenRun(
    DateTimeOffset Tick, long Number, int Failures, DateTimeOffset? RetryAt, string? Message, bool IsCancelled) : StoredRecord
{
    internal bool IsWorthStoring => this != Scheduled(Tick) || Unknown.Count > 0;

    /// <summary>The message of its result after a cancellation. It keeps the error for which a retry was due.</summary>
    internal string DescribeCancellation() =>
        Message is null ? JobControl.CancelledMessage : SchedulingRules.Shorten($"{JobControl.CancelledMessage} after: {Message}");

    internal static OpenRun Scheduled(DateTimeOffset tick) => new(tick, 0, 0, null, null, false);
}

/// <summary>A tick that waits for a dependency or a slot. It does not count as missed meanwhile; see
/// <see cref="DueWaits"/>.</summary>
/// <param name="Tick">The tick.</param>
/// <param name="Reason">What it waits for, in words.</param>
/// <param name="Dependency">The job that it waits for; null for a slot.</param>
/// <param name="IsStuck">Whether only an operator can end the wait.</param>
/// <param name="NextTick">The tick after it; null if there is none.</param>
/// <param name="IsCancelled">Whether an operator has cancelled the tick.</param>
/// <param name="HasWaiters">Whether each instance that waits has a <see cref="WaiterNode"/>. A stored wait can lack this
/// property.</param>
internal sealed record TickWait(
    DateTimeOffset Tick, string Reason, string? Dependency, bool IsStuck, DateTimeOffset? NextTick, bool IsCancelled,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool HasWaiters = false) : StoredRecord;

/// <summary>The times between two bounds, without them.</summary>
internal sealed record TickGap(DateTimeOffset After, DateTimeOffset Before) : StoredRecord;

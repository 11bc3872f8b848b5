using System.Text.Json;
using System.Text.Json.Serialization;

namespace Coordination.Client.Recipes;

/// <summary>The data of the znode <c>tick-record</c> of a job: the state of each tick, independent of the kept results.</summary>
/// <remarks>It never permits a claim by itself, so a stored job can lack it, or have results that it lacks.</remarks>
/// <param name="Cursor">The cursor at the time of the write. Later ticks are missing from the ranges.</param>
/// <param name="Next">The next tick at that time.</param>
/// <param name="LastRun">The last requested run at that time.</param>
/// <param name="Policy">Null until an instance has written the record.</param>
/// <param name="Ranges">Sorted and disjoint. Any other time is unknown.</param>
/// <param name="Retries">The requested runs that wait for a retry. They are not in <see cref="JobState.Running"/>.</param>
/// <param name="Forced">The ticks whose next start ignores the dependencies.</param>
/// <param name="Forgotten">How many ranges without a success were deleted at the size limit.</param>
/// <param name="IsFillNext">Whether the last start was a scheduled tick, while a fill or a retry was waiting.</param>
/// <param name="FirstTick">The tick with which the job began; null if that is unknown.</param>
internal sealed record TickRecord(
    DateTimeOffset Cursor, DateTimeOffset? Next, long LastRun, JobPolicy? Policy, IReadOnlyList<TickRange> Ranges,
    IReadOnlyList<WaitingRetry> Retries, IReadOnlyList<DateTimeOffset> Forced, long Forgotten, bool IsFillNext,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] DateTimeOffset? FirstTick = null) : StoredRecord
{
    internal const int MaxBytes = 32_000;

    /// <summary>The limit of <see cref="Retries"/>, and that of <see cref="Forced"/>.</summary>
    internal const int MaxOpen = 50;

    // The free space lets a fill of old ticks remain long enough for its dependents.
    private const int TrimmedBytes = MaxBytes * 7 / 8;
    private const int RangesPerTrim = 8;

    internal static TickRecord Empty { get; } = new(DateTimeOffset.MinValue, null, 0, null, [], [], [], 0, false);

    /// <returns>Null if the data is something else.</returns>
    internal static TickRecord? TryParse(ReadOnlySpan<byte> data) =>
        SchedulingJson.TryParse(data, SchedulingJson.Default.TickRecord) is { Retries.Count: <= MaxOpen } record
        && record.Retries.All(static retry => retry is not null)
        && record.Ranges.All(static range => range is not null && range.From < range.Until && Enum.IsDefined(range.State))
        && record.Ranges.Zip(record.Ranges.Skip(1)).All(static pair => pair.First.Until <= pair.Second.From)
            ? record
            : null;

    /// <summary>The range that contains a time; null if the time is unknown.</summary>
    internal TickRange? At(DateTimeOffset time) => AtOrAfter(time) is { } range && range.From <= time ? range : null;

    internal TickRange? AtOrAfter(DateTimeOffset time)
    {
        int index = TickRanges.FirstEndingAfter(Ranges, time);
        return index < Ranges.Count ? Ranges[index] : null;
    }

    /// <summary>Notes that the ranges are complete for a state, and removes what that makes obsolete.</summary>
    internal TickRecord For(JobState state, JobControl control) => this with
    {
        Cursor = state.Cursor,
        Next = state.Next,
        LastRun = control.LastRun,
        Forced = [.. Forced.Where(tick => tick > state.Cursor || control.Requests.Any(request => request.Contains(tick)))],
    };

    /// <summary>Serializes the record. At the size limit, it omits the oldest ranges.</summary>
    internal byte[] ToBytes()
    {
        var record = this;
        for (int limit = MaxBytes; ; limit = TrimmedBytes)
        {
            byte[] data = JsonSerializer.SerializeToUtf8Bytes(record, SchedulingJson.Default.TickRecord);
            if (data.Length <= limit || record.Ranges.Count == 0)
                return data;
            int count = Math.Max(RangesPerTrim, data.Length > 2 * MaxBytes ? record.Ranges.Count / 4 : 0);
            var deleted = record.Ranges.OrderBy(static range => range.State == TickState.Started).Take(count).ToList();
            record = record with
            {
                Ranges = [.. record.Ranges.Except(deleted)],
                Forgotten = record.Forgotten + deleted.Count(static range => range.State != TickState.Succeeded),
            };
        }
    }
}

/// <summary>A period with one state, without its end.</summary>
/// <param name="From">The beginning.</param>
/// <param name="Until">The end.</param>
/// <param name="State">The state.</param>
/// <param name="Owner">For a started range, the run whose result becomes its state.</param>
/// <param name="Replacement">For a skipped range, what runs instead.</param>
/// <param name="PrematureJobs">For a range that was skipped because a dependency had not begun, the jobs that have passed that on,
/// one path in each line.</param>
/// <param name="IsMissed">Whether its ticks were skipped without a decision of the application, and have not succeeded
/// since.</param>
internal sealed record TickRange(
    DateTimeOffset From, DateTimeOffset Until, TickState State,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] ResultName? Owner = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] Replacement? Replacement = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? PrematureJobs = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool IsMissed = false) : StoredRecord
{
    /// <summary>The tick of another schedule to which the range belongs; null for any other range. See
    /// <see cref="ScheduleChange"/>.</summary>
    internal DateTimeOffset? ForeignTick => Replacement?.Next <= From ? Replacement.Next : null;

    /// <summary>The same tick, unless it has only moved to a later time.</summary>
    internal DateTimeOffset? RemovedTick => Replacement?.Tick < From ? ForeignTick : null;

    /// <summary>Whether the run has started without a record, so that its end is unknown. Such a range is shorter than any
    /// tick.</summary>
    internal bool IsUnbounded => Owner is not null && Until - From < JobSchedule.Precision;
}

/// <summary>The time whose state a skipped range takes, for dependents whose next tick is not before <c>Next</c>. After missed
/// ticks, these are the latest due tick and its successor. After a change of the schedule, <c>Next</c> is the skipped tick, so that
/// the replacement serves all dependents.</summary>
internal sealed record Replacement(DateTimeOffset Tick, DateTimeOffset Next) : StoredRecord;

/// <summary>A requested run between a failed attempt and the next one.</summary>
internal sealed record WaitingRetry(OpenRun Run, DateTimeOffset Started, int Attempt, int Takeovers) : StoredRecord
{
    internal RunningTick ToEntry() => new(Run.Tick, null, "", Started, Attempt, Takeovers, TimeSpan.Zero);
}

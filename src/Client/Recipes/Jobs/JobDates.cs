using System.Text.Json.Serialization;

namespace Coordination.Client.Recipes;

/// <summary>The <see cref="DistributedJobOptions.StartAt"/> and <see cref="DistributedJobOptions.EndAt"/> of a job.</summary>
internal sealed record JobDates(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] DateTimeOffset? StartAt = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] DateTimeOffset? EndAt = null) : StoredRecord
{
    /// <summary>Excludes the past time outside these dates, when a schedule with other dates replaces them.</summary>
    /// <remarks>Ticks within these dates can still be due, as during a pause. The cursor cannot pass those ticks, so the state
    /// keeps the excluded periods after them.</remarks>
    internal JobState ExcludeOutside(JobState state, JobSchedule schedule, DateTimeOffset now)
    {
        var future = JobSchedule.Truncate(now) + JobSchedule.Precision;
        TickGap[] outside =
        [
            new(state.Cursor, JobPlanner.Earliest(StartAt ?? state.Cursor, future)!.Value),
            new(EndAt ?? future, future),
        ];
        var gaps = (state.Excluded ?? []).Concat(outside.Where(gap => gap.After < gap.Before && state.Cursor < gap.Before))
            .OrderBy(static gap => gap.After).ToList();
        // At the limit, the oldest due ticks are given up: an excluded tick must never run.
        while (gaps.Count > JobControl.MaxEntries)
            gaps = [new(gaps[0].After, gaps.Take(2).Max(static gap => gap.Before)), .. gaps.Skip(2)];
        state = state with { Excluded = gaps.Count > 0 ? gaps : null };

        // A fill ends at the cursor.
        var first = state.Due(schedule).EndOf(state.Cursor);
        return first == schedule.EndOf(state.Cursor) ? state : state.AdvancedTo(first > now ? now : first - JobSchedule.Precision);
    }
}

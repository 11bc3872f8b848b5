namespace Coordination.Server.History;

/// <summary>Finds the last row that begins at or before a time, also if a clock was wrong for a while.</summary>
/// <remarks>A binary search assumes that times never decrease. It can therefore end at the edge of the rows that were written with
/// a wrong clock, and an undo would revert too much. Such an edge is a jump of the time, as is an idle period. But only a wrong
/// clock leaves a decrease nearby, so the search looks for one at doubling distances. Times are in milliseconds.</remarks>
/// <param name="timeOf">Returns the time of the first entry of a row.</param>
internal sealed class TimeSearch(long time, Func<long, ValueTask<long>> timeOf)
{
    // The clocks of silos can differ by this much.
    private const long Tolerance = 1000;
    private const int MaxSteps = 4;

    /// <param name="first">A row that does not begin after the time.</param>
    public async ValueTask<long> FindAsync(long first, long last, int steps = MaxSteps)
    {
        long found = await FindLastAsync(first, last, other => other <= time);
        if (found == last || steps == 0)
            return found;
        long before = await timeOf(found), after = await timeOf(found + 1);
        if (after - before <= Tolerance)
            return found;

        // The clock was ahead from the next row on.
        if (await GallopAsync(found + 1, last, other => other < after - Tolerance) is { } corrected)
        {
            long resumed = await FindLastAsync(found + 1, corrected, other => other >= after - Tolerance) + 1;
            if (await timeOf(resumed) is var resumedAt && resumedAt <= time && resumedAt >= before - Tolerance)
                return await FindAsync(resumed, last, steps - 1);
        }
        // The clock was behind up to this row. If it stayed behind, times before its step do not count.
        if (await GallopAsync(found, first, other => other > before + Tolerance) is { } earlier)
        {
            long end = await FindLastAsync(earlier, found, other => other > before + Tolerance);
            if (await timeOf(end) <= after + Tolerance && await FindAsync(first, end, steps - 1) is var other
                && await timeOf(other) > before && (other < end || time - await timeOf(end) <= Tolerance))
            {
                return other;
            }
        }
        return found;
    }

    // The first row satisfies the condition.
    private async ValueTask<long> FindLastAsync(long low, long high, Func<long, bool> condition)
    {
        while (low < high)
        {
            long middle = low + ((high - low + 1) / 2);
            (low, high) = condition(await timeOf(middle)) ? (middle, high) : (low, middle - 1);
        }
        return low;
    }

    private async ValueTask<long?> GallopAsync(long from, long to, Func<long, bool> condition)
    {
        for (long distance = 1, position = from; position != to; distance *= 2)
        {
            position = from + Math.Clamp(to - from, -distance, distance);
            if (condition(await timeOf(position)))
                return position;
        }
        return null;
    }
}

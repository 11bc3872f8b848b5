namespace Coordination.Client.Recipes;

/// <summary>Edits a copy of the ranges of a record. They stay sorted and disjoint. An empty period changes nothing.</summary>
internal sealed class TickRanges(IEnumerable<TickRange> ranges)
{
    private readonly List<TickRange> _ranges = [.. ranges];

    internal static TickState StateOf(JobOutcome outcome) => outcome switch
    {
        JobOutcome.Succeeded => TickState.Succeeded,
        JobOutcome.Skipped => TickState.Skipped,
        _ => TickState.Failed,
    };

    internal static int FirstEndingAfter(IReadOnlyList<TickRange> sorted, DateTimeOffset time)
    {
        int low = 0;
        for (int high = sorted.Count; low < high;)
        {
            int middle = (low + high) / 2;
            if (sorted[middle].Until > time)
                high = middle;
            else
                low = middle + 1;
        }
        return low;
    }

    /// <summary>Makes a period unknown.</summary>
    internal void Clear(DateTimeOffset from, DateTimeOffset until)
    {
        int index = FirstEndingAfter(_ranges, from);
        while (from < until && index < _ranges.Count && _ranges[index].From < until)
        {
            var range = _ranges[index];
            _ranges.RemoveAt(index);
            if (range.Until > until)
                _ranges.Insert(index, range with { From = until });
            if (range.From < from)
            {
                _ranges.Insert(index, range with { Until = from });
                index++;
            }
        }
    }

    internal void Set(TickRange range)
    {
        if (range.From >= range.Until)
            return;
        Clear(range.From, range.Until);
        _ranges.Insert(FirstEndingAfter(_ranges, range.From), range);
    }

    internal void SetWhereUnknown(TickRange range)
    {
        var known = _ranges.FindAll(other => other.From < range.Until && other.Until > range.From);
        Set(range);
        known.ForEach(Set);
    }

    /// <summary>Gives the time of a started run its outcome, except where a later run has started.</summary>
    /// <param name="run">The run.</param>
    /// <param name="outcome">Its outcome.</param>
    /// <param name="nextTick">Its end, in case that was unknown at its start.</param>
    /// <returns>The end of that time; null if none is left.</returns>
    internal DateTimeOffset? Finish(ResultName run, JobOutcome outcome, DateTimeOffset? nextTick)
    {
        var owned = _ranges.FindAll(range => range.Owner == run);
        if (owned is [{ IsUnbounded: true } only] && nextTick > only.From)
            owned = [only with { Until = nextTick.Value }];
        bool hasSucceeded = outcome == JobOutcome.Succeeded;
        foreach (var range in owned)
            Set(new TickRange(range.From, range.Until, StateOf(outcome), IsMissed: range.IsMissed && !hasSucceeded));
        return owned.LastOrDefault()?.Until;
    }

    /// <summary>Returns the ranges, with equal neighbours merged.</summary>
    internal List<TickRange> Merge()
    {
        var merged = new List<TickRange>(_ranges.Count);
        foreach (var range in _ranges)
        {
            if (merged is [.., var last] && range == last with { From = last.Until, Until = range.Until })
                merged[^1] = last with { Until = range.Until };
            else
                merged.Add(range);
        }
        return merged;
    }
}

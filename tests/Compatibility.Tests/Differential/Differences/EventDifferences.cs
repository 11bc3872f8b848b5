using Coordination.Compatibility.Tests.Differential.Comparing;
using Coordination.Compatibility.Tests.Differential.Steps;

namespace Coordination.Compatibility.Tests.Differential.Differences;

/// <summary>Wanted differences in notifications.</summary>
internal static class EventDifferences
{
    /// <summary>ZooKeeper 3.8 sends no zxid. Silos send that of the change, or -1 for the missed events after setWatches.</summary>
    public static bool ExcuseZxids(ItemPair pair)
    {
        bool found = false;
        bool catchesUp = pair.Step.Parts().Any(part => part is SetWatchesRequest);
        // The response to a close does not contain the zxid of the change.
        bool closes = pair.Step.Parts().Any(part => part is CloseRequest);
        for (int i = 0; i < pair.Ours.Count; i++)
        {
            var item = pair.Ours[i];
            if (item.Kind != ItemKind.Event)
                continue;
            found = true;
            bool isRight = closes ? item.EventZxid > 0
                : pair.OurWriteZxids.Contains(item.EventZxid) || (catchesUp && item.EventZxid == -1);
            if (!isRight)
                pair.Ours[i] = item with { Text = $"{item.Text} with the wrong zxid 0x{item.EventZxid:x}" };
        }

        return found;
    }

    /// <summary>The ephemerals of a closed session are deleted in any order.</summary>
    public static bool ExcuseOrderAtClose(ItemPair pair)
    {
        if (pair.IsEqual || !pair.Step.Parts().Any(part => part is CloseRequest))
            return false;
        SortEvents(pair.Ours);
        SortEvents(pair.Theirs);
        return pair.IsEqual;
    }

    /// <summary>Only clients that may read a znode receive its events. In ZooKeeper, a new identity already applies to earlier
    /// requests that are still in flight.</summary>
    /// <remarks>ZooKeeper has this filter from 3.9.2 on, and Debian's 3.8.0 contains it, too.</remarks>
    public static bool ExcuseEarlyIdentity(ItemPair pair)
    {
        if (pair.IsEqual || pair.Step is not BatchStep || !pair.Step.Parts().Any(part => part is AuthenticateRequest))
            return false;
        bool found = false;
        for (int i = 0; i < pair.Theirs.Count;)
        {
            var item = pair.Theirs[i];
            bool isExpected = i < pair.Ours.Count && pair.Ours[i].Matches(item);
            if (isExpected || item.Kind != ItemKind.Event || !pair.History.MayDenyReading(item.Path))
            {
                i++;
                continue;
            }

            pair.Theirs.RemoveAt(i);
            found = true;
        }

        return found;
    }

    // Sorts only adjacent events, so that their position among the replies is still compared.
    private static void SortEvents(List<Item> items)
    {
        for (int start = 0; start < items.Count;)
        {
            int end = start;
            while (end < items.Count && items[end].Kind == ItemKind.Event)
                end++;
            items.Sort(start, end - start, Comparer<Item>.Create(CompareEvents));
            start = end + 1;
        }
    }

    private static int CompareEvents(Item one, Item other)
    {
        int order = string.CompareOrdinal(one.Path, other.Path);
        return order != 0 ? order : Comparer<WatchEventType>.Default.Compare(one.EventType, other.EventType);
    }
}

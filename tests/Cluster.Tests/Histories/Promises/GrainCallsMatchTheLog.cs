using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>A write of an Orleans client is applied at most once, whole, and as acknowledged. A read shows the state of its zxid,
/// and nothing older than the client has seen. An OrleansSession also knows each outcome, and keeps the order of overlapping calls.
/// Fenced writes are applied in the order of their tokens.</summary>
internal sealed class GrainCallsMatchTheLog : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        var sets = MarkedSet.AllOf(history.Log);
        var byMark = sets.ToLookup(static set => set.Mark);
        var byPath = sets.GroupBy(static set => set.Path).ToDictionary(static all => all.Key, static all => all.ToList());
        var fenced = history.GrainClients.SelectMany(static client => client.Writes)
            .Where(write => write.FencingToken != 0 && byMark[write.Mark].Any()).OrderBy(write => byMark[write.Mark].First().Zxid);
        return history.GrainClients.SelectMany(client => CheckWrites(client, byMark).Concat(CheckReads(client, byPath))).Concat(
            fenced.Zip(fenced.Skip(1)).Where(static pair => pair.First.FencingToken > pair.Second.FencingToken)
                .Select(static pair => $"{pair.Second} is applied after {pair.First}"));
    }

    private static IEnumerable<string> CheckWrites(GrainHistory client, ILookup<string, MarkedSet> byMark)
    {
        long last = 0;
        foreach (var write in client.Writes)
        {
            var logged = byMark[write.Mark].ToList();
            long? zxid = logged.FirstOrDefault()?.Zxid;
            if (zxid is not null && !logged.SequenceEqual(write.Paths.Select(path => new MarkedSet(zxid.Value, path, write.Mark))))
                yield return $"{write} is not logged once and whole: {string.Join(", ", logged)}";
            bool isKnown = write.Zxid is not null || write.IsRejected;
            if (isKnown ? write.Zxid != zxid : client.IsOrdered)
                yield return $"{write} is logged at '{zxid:x}'";
            if (isKnown && zxid <= last)
                yield return $"{write} has overtaken 0x{last:x}";
            last = write.Zxid ?? last;
        }
    }

    private static IEnumerable<string> CheckReads(GrainHistory client, Dictionary<string, List<MarkedSet>> byPath)
    {
        var byZxid = Comparer<MarkedSet>.Create(static (one, other) => one.Zxid.CompareTo(other.Zxid));
        foreach (var read in client.Reads)
        {
            var sets = byPath.GetValueOrDefault(read.Path, []);
            int found = sets.BinarySearch(new MarkedSet(read.Zxid, "", ""), byZxid), index = found >= 0 ? found : ~found - 1;
            if (read.Zxid < read.Seen || read.Mark != (index < 0 ? "" : sets[index].Mark))
                yield return $"{client.Name}: {read}, but the log has {sets.ElementAtOrDefault(index)}";
        }
    }
}

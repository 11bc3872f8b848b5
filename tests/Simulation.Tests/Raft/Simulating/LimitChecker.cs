using Coordination.Consensus;
using Coordination.Consensus.Leading;

namespace Coordination.Simulation.Tests.Raft.Simulating;

/// <summary>Checks how many bytes of its own entries a leader has in flight.</summary>
internal sealed class LimitChecker(int maxUncommittedBytes)
{
    public const int MaxMessageBytes = 40;
    public const int MaxInflightBytes = 120;

    // By term: the index of its first entry, and the total size up to each entry.
    private readonly Dictionary<long, (long First, List<long> Totals)> _terms = [];

    public int MaxUncommittedBytes => maxUncommittedBytes;

    public void Check(RaftNode leader, Output output)
    {
        if (!_terms.TryGetValue(leader.Term, out var term))
            _terms[leader.Term] = term = (leader.Last.Index, []);
        var (first, totals) = term;
        foreach (var entry in output.Write?.Entries ?? [])
        {
            if (entry.Id.Index == first + totals.Count)
                totals.Add(totals.LastOrDefault() + entry.Size);
        }
        if (TotalUpTo(leader.Last.Index) - TotalUpTo(leader.Committed.Index) > MaxUncommittedBytes)
            throw new SimulationFailure($"uncommitted entries: {leader.Id} has accepted too many");
        foreach (var (member, progress) in leader.Members)
        {
            // The last message may begin just below the limit.
            if (progress.State == ProgressState.Replicate
                && TotalUpTo(progress.Next - 1) - TotalUpTo(progress.Match) > MaxInflightBytes + MaxMessageBytes)
            {
                throw new SimulationFailure($"unflushed entries: {member} has been sent too many");
            }
        }

        long TotalUpTo(long index) => index < first ? 0 : totals[(int)(index - first)];
    }
}

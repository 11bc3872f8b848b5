using Coordination.Compatibility.Tests.Differential.Comparing;
using Coordination.Compatibility.Tests.Differential.Steps;

namespace Coordination.Compatibility.Tests.Differential.Differences;

/// <summary>What one connection received from each server during a step. Wanted differences are removed from both lists.</summary>
internal sealed class ItemPair(
    Step step, int session, SequenceHistory history, List<Item> ours, List<Item> theirs, IReadOnlyList<long> ourWriteZxids)
{
    public Step Step => step;

    /// <summary>The session of the connection, which can be another one than that of the step.</summary>
    public int Session => session;

    public SequenceHistory History => history;

    public List<Item> Ours => ours;

    public List<Item> Theirs => theirs;

    /// <summary>The zxids of the changes that the step made on the silo.</summary>
    public IReadOnlyList<long> OurWriteZxids => ourWriteZxids;

    /// <summary>Whether a difference has left the servers in different states.</summary>
    public bool LeavesDifferentStates { get; set; }

    public bool IsEqual => ours.Count == theirs.Count && ours.Zip(theirs).All(pair => pair.First.Matches(pair.Second));
}

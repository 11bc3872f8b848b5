using Coordination.Consensus;

namespace Coordination.Simulation.Tests.Raft.Simulating;

/// <summary>Checks the guarantees of Raft after each step.</summary>
internal sealed class Checker(LimitChecker limits)
{
    private readonly Dictionary<long, RaftNode> _leaders = [];
    private readonly Dictionary<(long Index, long Term), UInt128> _entries = [];
    private readonly Dictionary<long, EntryId> _committed = [];
    private readonly Dictionary<long, long> _reads = [];
    private readonly List<(long Index, Membership Membership)> _changes = [];
    private Membership _membership = Membership.Empty;

    /// <summary>The last committed entry of the ensemble.</summary>
    public EntryId Last { get; private set; }

    public LimitChecker Limits => limits;

    public int AnsweredReads { get; private set; }

    /// <summary>The committed membership and all that may still be committed.</summary>
    public IEnumerable<Membership> PossibleMemberships =>
        _changes.Where(change => change.Index > Last.Index).Select(change => change.Membership).Append(_membership);

    /// <summary>Records that a client asks for the read index. The answer must include everything committed until now.</summary>
    public void StartRead(long request) => _reads.Add(request, Last.Index);

    public void Check(SimulatedServer server, RaftNode node, Output output)
    {
        if (node.Role == NodeRole.Leader)
        {
            CheckLeader(server, node);
            limits.Check(node, output);
        }
        foreach (var entry in output.Write?.Entries ?? [])
            CheckLogMatching(entry);
        CheckCommitted(node.Committed, server);
        if (node.Committed.Index > Last.Index)
        {
            // The first members are committed on the disk of the founder.
            if (Last.Index > 0 && _leaders.GetValueOrDefault(node.Term) != node && !node.CommittedMembership.Equals(_membership))
                throw new SimulationFailure($"membership: {node.Id} commits a change before any leader");
            Last = node.Committed;
            _membership = node.CommittedMembership;
        }
        for (; server.Applied < node.DurableCommitIndex; server.Applied++)
        {
            // An installed checkpoint replaces the entries before its end.
            if (server.Disk.Find(server.Applied + 1) is { } applied)
                CheckCommitted(applied, server);
        }
        foreach (var read in output.Reads)
            CheckRead(read);
    }

    private void CheckLeader(SimulatedServer server, RaftNode node)
    {
        if (_leaders.TryGetValue(node.Term, out var leader))
        {
            if (leader != node)
                throw new SimulationFailure($"election safety: term {node.Term} has two leaders, {leader.Id} and {node.Id}");
            return;
        }
        _leaders.Add(node.Term, node);
        // A leader of an earlier term can be elected late. It commits nothing.
        if (node.Term < Last.Term)
            return;
        if (server.Disk.Last.Index < Last.Index || (server.Disk.Find(Last.Index) is { } id && id != Last))
            throw new SimulationFailure($"leader completeness: {node.Id} leads term {node.Term} without entry {Last}");
    }

    private void CheckLogMatching(Entry entry)
    {
        if (!_entries.TryAdd((entry.Id.Index, entry.Id.Term), entry.Id.Checksum))
        {
            if (_entries[(entry.Id.Index, entry.Id.Term)] != entry.Id.Checksum)
                throw new SimulationFailure($"log matching: two logs differ up to entry {entry.Id}");
        }
        else if (entry.Membership is { } membership)
        {
            _changes.Add((entry.Id.Index, membership));
        }
    }

    private void CheckCommitted(EntryId id, SimulatedServer server)
    {
        if (!_committed.TryAdd(id.Index, id) && _committed[id.Index] != id)
            throw new SimulationFailure($"state machine safety: {server.Id} has committed {id} instead of {_committed[id.Index]}");
    }

    private void CheckRead(ReadIndex read)
    {
        if (!_reads.Remove(read.Request, out long committed))
            return;
        if (read.Index < committed)
            throw new SimulationFailure($"stale read: the index is {read.Index}, but entry {committed} was committed before");
        if (read.Index > Last.Index)
            throw new SimulationFailure($"early read: the index is {read.Index}, but no member has committed that entry");
        AnsweredReads++;
    }
}

using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Simulation.Tests.Raft.Mutating;
using Coordination.Simulation.Tests.Raft.Scenarios;

namespace Coordination.Simulation.Tests.Raft;

/// <summary>Scenarios in which follower 2 must not commit entry 3 by itself, because a later leader lacks it. They need more
/// coincidences than random runs have.</summary>
public sealed class FollowerCommitTests
{
    private const long Disputed = 3;

    private readonly List<EntryId> _committed = [];
    private ScenarioEnsemble _ensemble = null!;

    [Fact]
    public void Report_of_an_earlier_term_would_lose_an_entry() => ExpectLossOnlyWith(new ReportOfAnyTerm(), () =>
    {
        ReplicateEntryOfEarlierTerm();
        Stop(1);
        return ElectRival();
    });

    [Fact]
    public void Commit_of_an_earlier_terms_entry_would_lose_it() => ExpectLossOnlyWith(new FollowerCommitsEarlierTerm(), () =>
    {
        ReplicateEntryOfEarlierTerm();
        // The first entry of the leader's term and its report arrive at last, but the follower crashes before its flush.
        var (leader, follower) = (_ensemble[1], _ensemble[2]);
        var (header, start) = (new Header(leader.Id, follower.Id, leader.Node!.Term), leader.Disk.Entries[^1]);
        follower.Node!.Receive(new AppendRequest(header, follower.Node.Last, [start], leader.Node.CommitIndex));
        follower.Node.Receive(new FlushReport(header, start.Id));
        Stop(1);
        Stop(2);
        follower.Start();
        return ElectRival();
    });

    [Fact]
    public void Report_with_another_checksum_would_lose_an_entry() => ExpectLossOnlyWith(new ReportOfAnyEntry(), () =>
    {
        var (leader, members) = (_ensemble[1], _ensemble[1].Disk.State.Membership);
        _ensemble.IsLost = static message => message is AppendRequest { To.Server: 3 };
        Elect(1);
        leader.IsStalled = true;
        _ensemble.Propose(1, "a");
        Stop(1);

        // With the copy of its folder from before the election, it wins the same term again.
        leader.RestoreFounding(members);
        leader.IsStalled = false;
        leader.Start();
        _ensemble.IsLost = static message => message.To.Server == 2 && message is not FlushReport;
        Elect(1);
        Assert.Equal(_ensemble[2].Node!.Term, leader.Node!.Term);
        _ensemble.Propose(1, "b");
        return leader;
    });

    private void ExpectLossOnlyWith(Mutation mutation, Func<ScenarioMember> scenario)
    {
        Assert.Empty(FindLost(Mutation.None));
        Assert.Equal([Disputed], FindLost(mutation));

        long[] FindLost(Mutation played)
        {
            _committed.Clear();
            _ensemble = new ScenarioEnsemble(new RaftOptions { Seed = 0, ReportsFlushes = true, Rules = played.Rules });
            _ensemble.Start([1, 2, 3], founders: 3);
            var leader = scenario();
            RecordCommits();
            return [.. _committed.Where(id => leader.Disk.Find(id.Index) != id).Select(static id => id.Index).Distinct()];
        }
    }

    // Figure 8 of the Raft paper: in its second term, server 1 replicates its entry, while server 3 has one of a later term there.
    private void ReplicateEntryOfEarlierTerm()
    {
        Elect(1);
        _ensemble.IsLost = static message => message is AppendRequest || message.To.Server == 3;
        _ensemble.Propose(1, "a");
        Stop(1);

        _ensemble.IsLost = static message => message is AppendRequest or FlushReport;
        Elect(3);
        Stop(3);

        _ensemble[1].Start();
        _ensemble.IsLost = static message => message is FlushReport;
        _ensemble.Block(2, from: Disputed + 1);
        Elect(1);
        Assert.Equal(_ensemble[1].Disk.Find(Disputed), _ensemble[2].Disk.Last);
    }

    private ScenarioMember ElectRival()
    {
        _ensemble[3].Start();
        _ensemble.IsLost = static message => message is AppendRequest or FlushReport;
        Elect(3);
        return _ensemble[3];
    }

    // The first attempt of a restarted server may only teach it the current term.
    private void Elect(int server)
    {
        var node = _ensemble[server].Node!;
        for (int attempt = 0; attempt < 2 && node.Role != NodeRole.Leader; attempt++)
        {
            foreach (var member in _ensemble.Members.Values)
                member.Node?.ForgetLeader();
            node.StartElection();
            _ensemble.Deliver();
        }
        Assert.Equal(NodeRole.Leader, node.Role);
    }

    private void Stop(int server)
    {
        RecordCommits();
        _ensemble[server].Stop();
    }

    private void RecordCommits() => _committed.AddRange(
        _ensemble.Members.Values.Select(static member => member.Node).OfType<RaftNode>().Select(static node => node.Committed));
}

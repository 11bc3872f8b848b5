using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Simulation.Tests.Raft.Members;

namespace Coordination.Simulation.Tests.Raft;

/// <summary>When a follower commits by itself, in cases that random runs rarely reach.</summary>
public sealed class FlushReportTests
{
    private static readonly MemberId _leader = new(1, 1);
    private static readonly MemberId _follower = new(2, 1);
    private static readonly MemberId _other = new(3, 1);

    private readonly MemoryDisk _disk = new();
    private readonly RaftNode _node;
    private readonly Entry _entry = TestEntry.After(default, 1, "a");

    public FlushReportTests() => _node = new RaftNode(
        _follower, new RaftOptions { Seed = 1 }, new PersistentState(1, MemberId.None, 0, new([_leader, _follower, _other], [])),
        _disk);

    [Fact]
    public void Follower_commits_what_it_and_the_leader_have_flushed()
    {
        Receive(new AppendRequest(From(_leader, 1), default, [_entry], 0));
        Assert.Equal(0, _node.CommitIndex);
        Receive(new FlushReport(From(_leader, 1), _entry.Id));
        Assert.Equal(1, _node.CommitIndex);
    }

    [Fact]
    public void Report_does_not_count_in_a_later_term()
    {
        Receive(new FlushReport(From(_leader, 1), _entry.Id));
        Receive(new AppendRequest(From(_other, 3), default, [_entry], 0));
        Assert.Equal((1, 0), (_node.Last.Index, _node.CommitIndex));
    }

    [Fact]
    public void Entry_of_an_earlier_term_is_not_committed()
    {
        Receive(new AppendRequest(From(_other, 3), default, [_entry], 0));
        Receive(new FlushReport(From(_other, 3), _entry.Id));
        Assert.Equal((1, 0), (_node.Last.Index, _node.CommitIndex));
    }

    [Fact]
    public void Report_of_another_entry_commits_nothing()
    {
        Receive(new AppendRequest(From(_leader, 1), default, [_entry], 0));
        Receive(new FlushReport(From(_leader, 1), TestEntry.After(default, 1, "b").Id));
        Assert.Equal((1, 0), (_node.Last.Index, _node.CommitIndex));
    }

    [Fact]
    public void Uncommitted_change_of_the_members_is_left_to_the_leader()
    {
        var change = TestEntry.After(_entry.Id, 1, "members", new Membership([_leader, _follower], []));
        Receive(new AppendRequest(From(_leader, 1), default, [_entry, change], 0));
        Receive(new FlushReport(From(_leader, 1), change.Id));
        Assert.Equal((2, 0), (_node.Last.Index, _node.CommitIndex));
    }

    private static Header From(MemberId sender, long term) => new(sender, _follower, term);

    private void Receive(Message message)
    {
        _node.Receive(message);
        while (_node.TakeOutput().Write is { } write)
        {
            _disk.Write(write);
            _node.CompleteWrite(write);
        }
    }
}

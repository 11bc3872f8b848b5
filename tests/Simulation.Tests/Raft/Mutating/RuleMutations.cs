using Coordination.Consensus;

namespace Coordination.Simulation.Tests.Raft.Mutating;

/// <summary>Members vote for every candidate.</summary>
internal sealed class SeveralVotes : Mutation
{
    public override SafetyRules Rules { get; } = new Broken();

    private sealed class Broken : SafetyRules
    {
        public override bool CanVoteFor(MemberId candidate, MemberId vote, MemberId leader) => true;
    }
}

/// <summary>Members vote for candidates that lack entries.</summary>
internal sealed class OutdatedLeader : Mutation
{
    public override SafetyRules Rules { get; } = new Broken();

    private sealed class Broken : SafetyRules
    {
        public override bool IsUpToDate(EntryId candidateLast, EntryId last) => true;
    }
}

/// <summary>Leaders commit entries of earlier terms by counting.</summary>
internal sealed class CommitOfEarlierTerm : Mutation
{
    public override SafetyRules Rules { get; } = new Broken();

    private sealed class Broken : SafetyRules
    {
        public override bool CanCommit(EntryId entry, long term) => true;
    }
}

/// <summary>Several membership changes are in progress at a time.</summary>
internal sealed class ConcurrentMembershipChanges : Mutation
{
    public override SafetyRules Rules { get; } = new Broken();

    private sealed class Broken : SafetyRules
    {
        public override bool CanChangeMembership(long lastChange, long commit) => true;
    }
}

/// <summary>New leaders answer reads before they have committed an entry.</summary>
internal sealed class EarlyReadIndex : Mutation
{
    public override SafetyRules Rules { get; } = new Broken();

    private sealed class Broken : SafetyRules
    {
        public override bool KnowsCommit(EntryId committed, long term) => true;
    }
}

/// <summary>Leaders answer reads without a majority.</summary>
internal sealed class StaleReadIndex : Mutation
{
    public override SafetyRules Rules { get; } = new Broken();

    private sealed class Broken : SafetyRules
    {
        public override long FindConfirmedRead(long acknowledged, long requested) => requested;
    }
}

/// <summary>Any follower commits what it and the leader have flushed.</summary>
internal sealed class CommitByAnyPair : Mutation
{
    public override SafetyRules Rules { get; } = new Broken();

    private sealed class Broken : SafetyRules
    {
        public override bool AreMajority(Membership membership, MemberId leader, MemberId follower) => true;
    }
}

/// <summary>Followers commit what only the leader has flushed.</summary>
internal sealed class CommitBeforeOwnFlush : Mutation
{
    public override SafetyRules Rules { get; } = new Broken();

    private sealed class Broken : SafetyRules
    {
        public override long FindFlushedByBoth(long leader, long follower) => leader;
    }
}

/// <summary>Followers commit what only they have flushed.</summary>
internal sealed class CommitBeforeLeadersFlush : Mutation
{
    public override SafetyRules Rules { get; } = new Broken();

    private sealed class Broken : SafetyRules
    {
        public override long FindFlushedByBoth(long leader, long follower) => follower;
    }
}

/// <summary>Reads ignore what followers may have committed by themselves.</summary>
internal sealed class ReadWithoutReports : Mutation
{
    public override SafetyRules Rules { get; } = new Broken();

    private sealed class Broken : SafetyRules
    {
        public override long FindReadIndex(long commit, long reported) => commit;
    }
}

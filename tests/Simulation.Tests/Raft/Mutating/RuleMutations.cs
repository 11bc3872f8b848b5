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

/// <summary>Reads do not wait for the commit of what the leader has reported.</summary>
internal sealed class ReadBeforeCommit : Mutation
{
    public override SafetyRules Rules { get; } = new Broken();

    private sealed class Broken : SafetyRules
    {
        public override bool CanAnswerRead(long index, long commit) => true;
    }
}

/// <summary>Followers commit while a change of the members is uncommitted.</summary>
internal sealed class FollowerCommitsMembers : Mutation
{
    public override SafetyRules Rules { get; } = new Broken();

    private sealed class Broken : SafetyRules
    {
        public override bool LeavesCommitToLeader(bool isMembershipChanging) => false;
    }
}

/// <summary>Followers commit entries of earlier terms.</summary>
internal sealed class FollowerCommitsEarlierTerm : Mutation
{
    public override SafetyRules Rules { get; } = new Broken();

    private sealed class Broken : SafetyRules
    {
        public override bool CanCommitAsFollower(EntryId entry, long term) => true;
    }
}

/// <summary>Followers use a report in later terms.</summary>
internal sealed class ReportOfAnyTerm : Mutation
{
    public override SafetyRules Rules { get; } = new Broken();

    private sealed class Broken : SafetyRules
    {
        public override bool IsReportCurrent(long reported, long term) => true;
    }
}

/// <summary>Followers ignore the checksum in a report.</summary>
internal sealed class ReportOfAnyEntry : Mutation
{
    public override SafetyRules Rules { get; } = new Broken();

    private sealed class Broken : SafetyRules
    {
        public override bool HasReportedEntry(EntryId? own, EntryId reported) => own?.Term == reported.Term;
    }
}

/// <summary>Leaders accept any number of entries.</summary>
internal sealed class UnlimitedProposals : Mutation
{
    public override RaftOptions Change(RaftOptions options) => options with { MaxUncommittedBytes = long.MaxValue };
}

/// <summary>Leaders send all entries to a member that flushes none.</summary>
internal sealed class UnlimitedWindow : Mutation
{
    public override RaftOptions Change(RaftOptions options) =>
        options with { MaxInflightMessages = int.MaxValue, MaxInflightBytes = long.MaxValue };
}

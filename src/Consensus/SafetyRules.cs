namespace Coordination.Consensus;

/// <summary>The decisions that keep committed entries. Tests replace one rule at a time and verify that the simulation detects the
/// loss.</summary>
internal class SafetyRules
{
    /// <summary>A member votes for one candidate in a term, so that a term has one leader.</summary>
    public virtual bool CanVoteFor(MemberId candidate, MemberId vote, MemberId leader) =>
        vote == candidate || (vote == MemberId.None && leader == MemberId.None);

    /// <summary>Only a candidate with all committed entries can win, because a majority has them.</summary>
    public virtual bool IsUpToDate(EntryId candidateLast, EntryId last) =>
        candidateLast.Term > last.Term || (candidateLast.Term == last.Term && candidateLast.Index >= last.Index);

    /// <summary>An entry of an earlier term is committed only by an entry of the leader's term after it. Otherwise a later leader
    /// could replace it, although a majority has it.</summary>
    public virtual bool CanCommit(EntryId entry, long term) => entry.Term == term;

    /// <summary>A follower can commit an entry that it and the leader have flushed, if these two are a majority. They are among
    /// three voters, but not among five, and a learner counts for nothing.</summary>
    public virtual bool AreMajority(Membership membership, MemberId leader, MemberId follower) =>
        membership.Quorum <= 2 && membership.IsVoter(leader) && membership.IsVoter(follower);

    /// <summary>A follower commits only what is on both disks. Otherwise a crash of one and an election by the other two voters
    /// could replace the entry.</summary>
    public virtual long FindFlushedByBoth(long leader, long follower) => Math.Min(leader, follower);

    /// <summary>A report counts only in its own term. In a later one, the follower may have voted for a leader that lacks the
    /// entry, and have received the entry afterwards.</summary>
    public virtual bool IsReportCurrent(long reported, long term) => reported == term;

    /// <summary>The follower's entry must also have the reported checksum. A leader that was restored from an older copy of its
    /// folder can lead a term twice, with different entries.</summary>
    public virtual bool HasReportedEntry(EntryId? own, EntryId reported) => own == reported;

    /// <summary><see cref="CanCommit"/> applies to a follower, too. Its disk may have only entries of earlier terms so
    /// far.</summary>
    public virtual bool CanCommitAsFollower(EntryId entry, long term) => CanCommit(entry, term);

    /// <summary>While a change of the members is uncommitted, only the leader decides what a majority is.</summary>
    public virtual bool LeavesCommitToLeader(bool isMembershipChanging) => isMembershipChanging;

    /// <summary>A follower may have committed, and acknowledged to a client, everything that the leader has reported as flushed. So
    /// a read includes that, too, although the leader does not know yet that it is committed.</summary>
    public virtual long FindReadIndex(long commit, long reported) => Math.Max(commit, reported);

    /// <summary>Such a read waits for the commit. No follower may have the reported entries, and the next leader may replace them
    /// by fewer, so that the reader would wait for an index that the log does not reach.</summary>
    public virtual bool CanAnswerRead(long index, long commit) => index <= commit;

    /// <summary>One membership change is in progress at a time, and none before the leader has committed an entry of its term.
    /// Otherwise two majorities without a common member could exist.</summary>
    public virtual bool CanChangeMembership(long lastChange, long commit) => lastChange <= commit;

    /// <summary>A new leader does not know which entries are committed until it has committed one of its term.</summary>
    public virtual bool KnowsCommit(EntryId committed, long term) => committed.Term == term;

    /// <summary>Reads wait until a majority has confirmed that it follows this leader. Otherwise a replaced leader would return old
    /// data.</summary>
    /// <param name="acknowledged">The last request that a majority has confirmed.</param>
    /// <param name="requested">The last request.</param>
    /// <returns>The last request that can be answered.</returns>
    public virtual long FindConfirmedRead(long acknowledged, long requested) => Math.Min(acknowledged, requested);
}

using Coordination.Consensus;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Recovering;
using Coordination.Ensemble.Repairing;
using Coordination.Server.Forwarding;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>Breaks one rule. The base class breaks none.</summary>
internal class Mutation
{
    public virtual SafetyRules Rules { get; } = new();

    public virtual StoreRules StoreRules { get; } = new();

    public RepairRules Repair { get; init; } = new();

    public CopyRules Copies { get; init; } = new();

    public RecoveryRules Recovery { get; init; } = new();

    public virtual ForwardingRules Forwarding { get; } = new();

    /// <summary>Whether a silo sends its undecided requests again within a term.</summary>
    public virtual bool SendsAgain => true;

    /// <summary>Whether a new writer knows which requests earlier rows of its term decide.</summary>
    public virtual bool RemembersNumbers => true;

    /// <summary>Whether a silo that has received a checkpoint instead of rows takes its open requests for undecided.</summary>
    public virtual bool ForwardsAfterGap => false;

    /// <summary>Whether the disk reports a write before it is flushed.</summary>
    public virtual bool CompletesEarly => false;

    /// <summary>Whether a server keeps the id of its folder when it loses its disk.</summary>
    public virtual bool KeepsIdentity => false;

    /// <summary>Whether a silo begins to forward only when its last proposal is decided.</summary>
    public virtual bool AwaitsOwnProposal => true;

    /// <summary>Whether the writer always learns that Raft has accepted its row.</summary>
    public virtual bool ReportsAcceptedRows => true;

    /// <summary>Whether a rejected request is completed at its place in the row, and not at its end.</summary>
    public virtual bool RejectsBetweenEntries => true;

    /// <summary>Whether the undecided requests of a silo remain open when it learns of a new leader.</summary>
    public virtual bool KeepsRequestsAtElections => true;

    /// <summary>Whether the leader sends the notice of a commit while its disk is busy.</summary>
    public virtual bool NotifiesBeforeFlush => true;

    /// <summary>Whether a silo applies committed rows that its own disk lacks.</summary>
    public virtual bool AppliesBeforeFlush => true;

    /// <summary>Whether a member with a damaged checkpoint answers vote requests.</summary>
    public virtual bool VotesWithoutCheckpoint => true;

    /// <param name="type">A mutation, or a class that replaces one of the classes of rules.</param>
    public static Mutation Of(Type type) => Activator.CreateInstance(type) switch
    {
        Mutation mutation => mutation,
        RepairRules repair => new() { Repair = repair },
        CopyRules copies => new() { Copies = copies },
        RecoveryRules recovery => new() { Recovery = recovery },
        var rules => new ReplacedRules(rules),
    };

    /// <summary>Whether the writer closes a row that is not full.</summary>
    public virtual bool IsRowDue(Member member) => member.IsRowDue();

    /// <summary>Returns what the leader receives of a message.</summary>
    public virtual byte[] Transmit(byte[] message) => message;

    private sealed class ReplacedRules(object? rules) : Mutation
    {
        public override SafetyRules Rules => rules as SafetyRules ?? base.Rules;

        public override StoreRules StoreRules => rules as StoreRules ?? base.StoreRules;

        public override ForwardingRules Forwarding => rules as ForwardingRules ?? base.Forwarding;
    }
}

internal sealed class AnswerBeforeFlush : Mutation
{
    public AnswerBeforeFlush() => Repair = new TrustsEveryDisk();

    public override bool CompletesEarly => true;
}

internal sealed class EmptyFolderVotes : Mutation
{
    public EmptyFolderVotes() => Repair = new TrustsEveryDisk();

    public override bool KeepsIdentity => true;
}

internal sealed class UncommittedRowDecides : StoreRules
{
    public override long FindCommitIndex(long commitIndex, long last) => last;
}

internal sealed class SentRowFails : StoreRules
{
    public override bool CanFail(bool wasSent) => true;
}

internal sealed class HeartbeatWithoutQuorum : StoreRules
{
    public override bool CanRespond(bool isConfirmed) => true;
}

internal sealed class MajorityFounds : StoreRules
{
    public override bool CanBootstrap(int empty, int others) => empty >= others / 2;
}

internal sealed class TwoVotesInATerm : SafetyRules
{
    public override bool CanVoteFor(MemberId candidate, MemberId vote, MemberId leader) => true;
}

internal sealed class StaleReadIndex : SafetyRules
{
    public override long FindConfirmedRead(long acknowledged, long requested) => requested;
}

/// <summary>The checkpoint contains all applied rows, even those that the disk lacks.</summary>
internal sealed class EarlyCheckpoint : StoreRules
{
    public override bool CanCheckpoint(long position, long storedCommit) => true;
}

/// <summary>Trimming ignores the stored commit position.</summary>
internal sealed class EarlyTrimming : StoreRules
{
    public override long FindFirstKept(long requested, long storedCommit) => requested;
}

internal sealed class NoticesAfterFlush : Mutation
{
    public override bool NotifiesBeforeFlush => false;
}

internal sealed class ApplyingAfterFlush : Mutation
{
    public override bool AppliesBeforeFlush => false;
}

internal sealed class NoVoteWithoutCheckpoint : Mutation
{
    public override bool VotesWithoutCheckpoint => false;
}

using Coordination.Engine.Log;
using Coordination.Ensemble.Members;
using Coordination.Protocol;
using Coordination.Server.Forwarding;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>The leader accepts a request again.</summary>
internal sealed class RepeatedRequests : ForwardingRules
{
    public override bool CanAccept(long number, long next) => number <= next;
}

/// <summary>The leader accepts the requests after a lost message.</summary>
internal sealed class SkippedRequests : ForwardingRules
{
    public override bool CanAccept(long number, long next) => number >= next;
}

/// <summary>A silo forwards to a new leader before it has applied the rows of the old one.</summary>
internal sealed class EarlyForwarding : ForwardingRules
{
    public override long FindTerm(long applied, long known) => known;
}

/// <summary>The writer validates before its silo has applied the whole log.</summary>
internal sealed class EarlyWriter : ForwardingRules
{
    public override bool CanValidate(LogTail applied, LogTail last) => true;
}

/// <summary>The leader accepts requests that were forwarded in an earlier term.</summary>
internal sealed class RequestsOfAnyTerm : StoreRules
{
    public override bool IsForThisTerm(long forwarded, long term) => true;
}

/// <summary>A server stays the leader while its silo loads.</summary>
internal sealed class LeaderWithoutTree : StoreRules
{
    public override bool HandsOver(bool isSiloReady, bool isWriterStalled) => false;
}

/// <summary>Rows do not decide rejected requests.</summary>
internal sealed class UnloggedRejections : ForwardingRules
{
    public override Decision? FindLogged(in Decision decision) => decision.Kind == DecisionKind.Rejected ? null : decision;
}

/// <summary>The leader's validator begins an epoch, as that of a standalone silo does.</summary>
internal sealed class EpochOfTheWriter : ForwardingRules
{
    public override bool BeginsEpoch => true;
}

/// <summary>A silo sends all of its requests at once.</summary>
internal sealed class NoBackPressure : ForwardingRules
{
    public override bool CanSend(int requests, long bytes) => true;
}

/// <summary>A member removes committed rows from memory before its disk has them.</summary>
internal sealed class EarlyEviction : StoreRules
{
    public override long FindLastEvictable(long durable, long committed) => committed;
}

internal sealed class GuessedOutcomes : Mutation
{
    public override bool ForwardsAfterGap => true;
}

internal sealed class NoRepetition : Mutation
{
    public override bool SendsAgain => false;
}

internal sealed class ForgottenNumbers : Mutation
{
    public override bool RemembersNumbers => false;
}

/// <summary>A leader hands over only while its silo loads.</summary>
internal sealed class StalledWriterLeads : StoreRules
{
    public override bool HandsOver(bool isSiloReady, bool isWriterStalled) => !isSiloReady;
}

/// <summary>A leader whose silo loads hands over only after the timeout of the writer.</summary>
internal sealed class LoadingSiloLeads : StoreRules
{
    public override bool HandsOver(bool isSiloReady, bool isWriterStalled) => isWriterStalled;
}

internal sealed class SiloFarBehindLeads : StoreRules
{
    public override bool IsSiloCurrent(long rowsBehind) => true;
}

internal sealed class RequestsOfAnyFolder : StoreRules
{
    public override bool MayForward(bool isListed) => true;
}

/// <summary>The leader keeps all messages for its writer.</summary>
internal sealed class UnlimitedInbox : StoreRules
{
    public override bool HasRoomForRequests(long waitingBytes) => true;
}

internal sealed class EndlessEpoch : ForwardingRules
{
    public override bool IsEpochExhausted(long lastZxid) => false;
}

internal sealed class UnlimitedRows : ForwardingRules
{
    public override bool IsRowFull(int bytes) => false;
}

internal sealed class RowWithoutZxid : ForwardingRules
{
    public override bool TakesZxidForRejections => false;
}

internal sealed class TimeoutAsError : ForwardingRules
{
    public override ErrorCode UnknownOutcome => ErrorCode.SystemError;
}

internal sealed class ForwardingAtAnyLevel : ForwardingRules
{
    public override bool CanForward(int formatLevel) => true;
}

internal sealed class UnloggedRepeats : ForwardingRules
{
    public override Decision? FindLogged(in Decision decision) => decision.Kind == DecisionKind.Repeat ? null : decision;
}

/// <summary>Rows do not say which operation of a multi has failed.</summary>
internal sealed class UnloggedIndex : ForwardingRules
{
    public override Decision? FindLogged(in Decision decision) => decision with { FailedOperation = 0 };
}

/// <summary>The attach of a closed connection is sent again.</summary>
internal sealed class LateAttach : ForwardingRules
{
    public override bool IsWithdrawn(ForwardedWrite write) => write.IsAbandoned && base.IsWithdrawn(write);
}

/// <summary>The requests of a connection are withdrawn after a timeout, too.</summary>
internal sealed class WithdrawnWrites : ForwardingRules
{
    public override bool IsWithdrawn(ForwardedWrite write) => write.IsAbandoned || base.IsWithdrawn(write);
}

/// <summary>A new leader receives new requests before the undecided ones.</summary>
internal sealed class NewRequestsFirst : ForwardingRules
{
    public override IEnumerable<ForwardedWrite> Requeue(IEnumerable<ForwardedWrite> sent, IEnumerable<ForwardedWrite> unsent) =>
        unsent.Concat(sent);
}

/// <summary>A silo forwards as soon as it sees the raised level, including the batch that it has proposed.</summary>
internal sealed class ProposedAndForwarded : Mutation
{
    public override bool AwaitsOwnProposal => false;
}

/// <summary>The writer validates the requests of an accepted row again.</summary>
internal sealed class RevalidatedRow : Mutation
{
    public override bool ReportsAcceptedRows => false;
}

internal sealed class RejectionsAfterRow : Mutation
{
    public override bool RejectsBetweenEntries => false;
}

internal sealed class ElectionEndsRequests : Mutation
{
    public override bool KeepsRequestsAtElections => false;
}

internal sealed class RowForEachRequest : Mutation
{
    public override bool IsRowDue(Member member) => true;
}

internal sealed class OneRowInFlight : Mutation
{
    public override bool IsRowDue(Member member) => member.IsRowDue() && member.Log.Committed == member.Log.Tail;
}

internal sealed class NoForwarding : ForwardingRules
{
    public override bool CanForward(int formatLevel) => false;
}

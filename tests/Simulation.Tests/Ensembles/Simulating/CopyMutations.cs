using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Recovering;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>What servers of 0.4.0 and earlier do.</summary>
internal sealed class ReleasedRules : CopyRules
{
    public override bool DialsStoredAddresses(bool hasMoved) => true;

    public override bool ComparesHistories => false;

    public override bool RecognizesPredecessors => false;
}

internal sealed class DialsTheOriginal : CopyRules
{
    public override bool DialsStoredAddresses(bool hasMoved) => true;
}

internal sealed class AcceptsAnyAddress : CopyRules
{
    public override bool AcceptsAddress(bool isKnownFolder, bool isNamed) => true;
}

internal sealed class RejectsUnknownFolders : CopyRules
{
    public override bool AcceptsAddress(bool isKnownFolder, bool isNamed) => isNamed;
}

internal sealed class TrustsNoPeer : CopyRules
{
    public override bool TrustsListedPeers => false;
}

internal sealed class LearnsNoAlias : CopyRules
{
    public override bool LearnsAliases => false;
}

internal sealed class IgnoresForks : CopyRules
{
    public override bool ComparesHistories => false;
}

internal sealed class NeverStopsForFork : CopyRules
{
    public override bool StopsForOtherHistory(bool leadsAtListedAddress, bool hasLostMajority) => false;
}

internal sealed class StopsForAnyFork : CopyRules
{
    public override bool StopsForOtherHistory(bool leadsAtListedAddress, bool hasLostMajority) => true;
}

internal sealed class ForgetsPredecessors : CopyRules
{
    public override bool RecognizesPredecessors => false;
}

internal sealed class ServesBesideSuccessor : CopyRules
{
    public override bool WaitsForSuccessor(bool isAtListedAddress, bool hasServed) => false;
}

internal sealed class SuccessorStopsRunningServers : CopyRules
{
    public override bool WaitsForSuccessor(bool isAtListedAddress, bool hasServed) => isAtListedAddress;
}

internal sealed class WaitsForAnySuccessor : CopyRules
{
    public override bool WaitsForSuccessor(bool isAtListedAddress, bool hasServed) => !hasServed;
}

internal sealed class ChoosesLongestLog : RecoveryRules
{
    public override FolderLog Choose(IReadOnlyList<FolderLog> logs) => logs.MaxBy(static log => log.Last.Index)!;
}

internal sealed class CountsEveryFolder : RecoveryRules
{
    public override int CountVoters(FolderLog chosen, IReadOnlyList<FolderLog> logs) => logs.Count;
}

internal sealed class MinorityProvesNoLoss : RecoveryRules
{
    public override bool ProvesNoLoss(FolderLog chosen, IReadOnlyList<FolderLog> logs) => CountVoters(chosen, logs) > 0;
}

internal sealed class AlwaysKeepsSessions : RecoveryRules
{
    public override bool KeepsSessions(bool provesNoLoss, bool isRequested) => true;
}

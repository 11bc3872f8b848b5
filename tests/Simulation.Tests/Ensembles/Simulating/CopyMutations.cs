using Coordination.Consensus;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Recovering;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

internal sealed class DialsTheOriginal : CopyRules
{
    public override bool DialsStoredAddresses(bool hasMoved) => true;
}

internal sealed class AcceptsAnyAddress : CopyRules
{
    public override bool AcceptsAddress(bool isKnownFolder, bool isNamed) => true;
}

/// <summary>Accepts a server at the address in its own list, with every precaution that the two servers could take.</summary>
internal sealed class AcceptsLaterList : CopyRules
{
    /// <param name="own">The member that decides.</param>
    /// <param name="caller">The server at an unnamed address.</param>
    /// <param name="answers">Whether a server runs at a host.</param>
    public static bool Applies(Member own, SimulatedServer caller, Func<string, bool> answers)
    {
        var other = caller.Member!;
        var (list, later) = (own.Log.CommittedState!, other.Log.CommittedState!);
        return later.Version > list.Version && later.Find(other.Id.Server)!.Host == caller.Address.Host
            && own.Leader == MemberId.None && !answers(list.Find(other.Id.Server)!.Host)
            && !own.Screen.Contradicts(other.Node.Committed) && !other.Screen.Contradicts(own.Node.Committed);
    }
}

internal sealed class SuspendedAcceptsAnyAddress : CopyRules
{
    public override bool AcceptsAddressWhileSuspended(bool isListedServer, bool isNamed) => true;
}

internal sealed class NeverSwaps : CopyRules
{
    public override bool SwapsAddresses(bool hasAnnouncedAddress) => false;
}

internal sealed class AlwaysSwaps : CopyRules
{
    public override bool SwapsAddresses(bool hasAnnouncedAddress) => true;
}

internal sealed class ReportsNoMove : CopyRules
{
    public override bool ReportsOtherAddress(bool isTranslated) => false;
}

internal sealed class ReportsTranslations : CopyRules
{
    public override bool ReportsOtherAddress(bool isTranslated) => true;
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

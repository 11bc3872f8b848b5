using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Repairing;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

internal sealed class IgnoresNoFounding : RepairRules
{
    public override bool IsFoundingAllowed(bool isForbidden) => true;
}

internal sealed class RepairedFolderIsEmpty : RepairRules
{
    public override bool IsJoining(bool hasFormerFolder) => false;
}

internal sealed class FoundsAtOnce : RepairRules
{
    public override bool ListensBeforeFounding => false;
}

internal sealed class NeverYields : RepairRules
{
    public override bool Yields(bool rivalHasLeader, long rivalTerm, long term) => false;
}

internal sealed class AlwaysYields : RepairRules
{
    public override bool Yields(bool rivalHasLeader, long rivalTerm, long term) => true;
}

internal sealed class DamagedLeaderStays : RepairRules
{
    public override bool HandsOverWhenDamaged => false;
}

internal sealed class ConstantHandoverPause : RepairRules
{
    public override int MaxDoublingsOfHandoverPause => 0;
}

internal sealed class GivesUpAtOnce : RepairRules
{
    public override bool GivesUpDamagedLog(bool isRemoved) => true;
}

internal sealed class ReadErrorIsDamage : RepairRules
{
    public override bool GivesUpUnreadableFolder(int elections, bool isRemoved) => true;
}

internal sealed class GivesUpWithoutMajority : RepairRules
{
    public override bool GivesUpUnreadableFolder(int elections, bool isRemoved) => AreReadErrorsLasting(elections);
}

internal sealed class EveryReadErrorLasts : RepairRules
{
    public override bool AreReadErrorsLasting(int elections) => true;
}

internal sealed class NoReadErrorLasts : RepairRules
{
    public override bool AreReadErrorsLasting(int elections) => false;
}

internal sealed class GivesUpUnusableLogAtOnce : RepairRules
{
    public override bool GivesUpUnusableLog(bool isRemoved) => true;
}

internal sealed class HidesUnusableLog : RepairRules
{
    public override bool ReportsUnusableLog => false;
}

internal sealed class AnyListProvesRemoval : RepairRules
{
    public override bool ProvesRemoval(bool admitsEmptyFolder) => true;
}

internal sealed class ReplacesRespondingFolder : RepairRules
{
    public override bool IsLost(bool responds) => true;
}

internal sealed class ReplacesWithoutMajority : RepairRules
{
    public override bool HasMajorityWithout(int caughtUp, int quorum) => true;
}

internal sealed class CountsHangingDisk : RepairRules
{
    public override bool HasWorkingDisk(long flushed, long trial) => true;
}

internal sealed class ReplacesSeveralAtOnce : RepairRules
{
    public override bool MayReplace(bool isAnotherJoining) => true;
}

internal sealed class IgnoresWitnesses : RepairRules
{
    public override bool IsOutdated(LogMark own, LogMark witnessed) => false;
}

internal sealed class VotesByOwnLog : RepairRules
{
    public override bool CanWin(LogMark candidate, LogMark committed) => true;
}

internal sealed class VotesBeforeReports : RepairRules
{
    public override bool AwaitsReportsAtStart => false;
}

internal sealed class FollowsOtherHistory : RepairRules
{
    public override bool StaysOutOfOtherHistory => false;
}

/// <summary>For mutations whose disks forget, which these rules would often notice before a row is lost.</summary>
internal sealed class TrustsEveryDisk : RepairRules
{
    public override bool AwaitsReportsAtStart => false;

    public override bool IsOutdated(LogMark own, LogMark witnessed) => false;

    public override bool CanWin(LogMark candidate, LogMark committed) => true;
}

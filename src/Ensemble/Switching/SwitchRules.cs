using Coordination.Engine;
using Coordination.Ensemble.Servers;
using Coordination.Storage;

namespace Coordination.Ensemble.Switching;

/// <summary>The decisions that let silos replace ZooKeeper's servers one at a time. Tests replace one rule at a time and verify
/// that the simulation detects the error.</summary>
/// <remarks>ZooKeeper acknowledges a write when a majority of its voters have flushed it. So if the folders of any majority are
/// locked against ZooKeeper, the other voters can commit nothing, and the most recent of those folders has every acknowledged
/// write. The silos only have to choose that folder, once.</remarks>
internal class SwitchRules
{
    /// <summary>A silo locks its folder only when a majority of the voters are silos. ZooKeeper has stopped serving then. Before,
    /// the rollback must need nothing but starting ZooKeeper again.</summary>
    public virtual bool MayLock(int silos, int voters) => IsMajority(silos, voters);

    /// <summary>An empty, missing or damaged folder does not count, because its server may have acknowledged writes that it no
    /// longer has. ZooKeeper writes an empty snapshot onto a wiped volume, so only an epoch shows that a server of an ensemble has
    /// ever followed a leader.</summary>
    public virtual bool Counts(bool isIntact, long currentEpoch, int voters) => isIntact && (currentEpoch > 0 || voters == 1);

    /// <summary>A running ZooKeeper does not notice that its logs were deleted, and the last snapshot can be far behind. A healthy
    /// server has a log as soon as one session was opened, so a folder without any counts only on the operator's word.</summary>
    public virtual bool CountsWithoutLogs(bool isConfirmed) => isConfirmed;

    /// <summary>A folder stands for the writes that its own server has acknowledged. Under another id, it would stand for writes
    /// that it may lack. A missing id contradicts nothing.</summary>
    public virtual bool IsOwnFolder(long? storedId, long? configuredId) =>
        storedId is null || configuredId is null || storedId == configuredId;

    /// <summary>If the list of servers is lost, each member of an ensemble would become a service of its own. So a member's folder
    /// serves alone only if the operator has named this very server, in the configuration or in a confirmation. An image's default
    /// lists server 1 in every container, and a confirmation without an id would apply to all pods of a template.</summary>
    /// <param name="id">The id of the folder's server; null if it is unknown.</param>
    /// <param name="listedId">The only server in the operator's own configuration; null if that has none.</param>
    /// <param name="confirmedId">The id in the confirmation; negative without one.</param>
    public virtual bool MayServeAlone(long? id, long? listedId, long confirmedId) =>
        id >= 0 && (id == listedId || id == confirmedId);

    /// <summary>A majority of a list that lacks some of ZooKeeper's voters need not be a majority of ZooKeeper, which could then
    /// continue to serve. A longer list is safe, because only folders that have followed a leader count.</summary>
    public virtual bool ListsAllVoters(IEnumerable<long> configured, IEnumerable<long> stored) => !stored.Except(configured).Any();

    /// <summary>Majorities of different lists need not overlap, so each could miss the writes of the other. A silo takes no step
    /// while it sees another list.</summary>
    public virtual bool AgreesOnVoters(string own, string other) => own == other;

    /// <summary>A folder counts for an import only by its stored promise. A folder that is merely reported could count for two
    /// imports, or ZooKeeper could start on it again.</summary>
    public virtual bool CountsFor(SwitchState folder, long lockId) => folder.Promise?.Lock == lockId;

    /// <summary>A promise goes only to a more recent folder, so no import is below the zxid of a folder that counts for it. The
    /// epoch does not decide: before 3.8.5, a follower stores a new epoch before it has logged what it has missed.</summary>
    public virtual bool IsMoreRecent(SwitchState one, int oneServer, SwitchState other, int otherServer) =>
        (one.Zxid, oneServer).CompareTo((other.Zxid, otherServer)) > 0;

    /// <summary>A folder that has promised neither promises again nor imports. The promises that it has received count for the
    /// receiver of its own. So each folder counts for one import only, and at most one import has a majority. And since they are
    /// passed on, promises to different folders cannot block each other.</summary>
    public virtual bool IsFree(SwitchStage stage) => stage == SwitchStage.Locked;

    /// <summary>Only a majority of folders, the imported one included, is sure to contain each acknowledged write.</summary>
    public virtual bool MayImport(int folders, int voters) => IsMajority(folders, voters);

    /// <summary>A silo cannot prove that ZooKeeper has stopped, and an operator can delete a lock. So a silo checks the lock and
    /// the logs again at its start, and before each step that relies on the reported zxid.</summary>
    public virtual bool ChecksLock(SwitchStage stage) => stage is > SwitchStage.Waiting and < SwitchStage.Used;

    /// <summary>ZooKeeper reads the lock only at its start, so one that a watchdog starts before the locking would continue to
    /// acknowledge writes. It does not start without its client ports. So a silo holds them from before its first reading of the
    /// folder until it serves.</summary>
    public virtual bool HoldsPorts => true;

    /// <summary>Ports do not protect a volume that containers share. The import relies on the zxid of each folder that has counted,
    /// so any later transaction there can be an acknowledged write that the import lacks, also one of the same epoch.</summary>
    public virtual bool HasLaterTransaction(SwitchState folder, long lastZxid) => lastZxid > folder.Zxid;

    /// <summary>Until the silos serve, an import by hand still saves every write. So a silo continues to check its folder, and
    /// withholds its vote after a change. Afterwards, stopping would save nothing, so it only reports a change.</summary>
    public virtual bool ChecksUntilServed(SwitchState folder) => folder is { Stage: >= SwitchStage.Imported, AwaitsService: true };

    /// <summary>For the same reason, a late server whose folder proves lost writes must not complete the first majority.</summary>
    public virtual bool MayJoin(SwitchState folder) => !(folder.AwaitsService && HasOutlivedSwitch(folder));

    /// <summary>A folder that does not count has no zxid that loads, and is never locked. But a gap or damage in one place does not
    /// weaken a transaction in another, so any transaction in its files is the same proof. That also holds for one that a locked
    /// folder hides behind the snapshot of a later election. Without such a transaction, a folder proves nothing.</summary>
    /// <param name="folder">The state with which the silo would join.</param>
    /// <param name="lastTransaction">The highest zxid of a transaction that the files show; 0 for none.</param>
    public virtual bool MayJoinWithFiles(SwitchState folder, long lastTransaction) =>
        MayJoin(folder with { Zxid = lastTransaction });

    /// <summary>A promise cannot be taken back, because its receiver may serve already. The same holds for a complete import.
    /// Before that, unlocking is safe: the promises to this folder name its lock, and so never count again.</summary>
    public virtual bool MayUnlock(SwitchStage stage) => stage is <= SwitchStage.Locked or SwitchStage.Importing;

    /// <summary>ZooKeeper's folder lacks all writes since the switch. So it is never imported again, not even if its server has
    /// lost the silo's data.</summary>
    public virtual bool IsUsed(SwitchStage stage) => stage >= SwitchStage.Imported;

    /// <summary>Any majority of folders includes one whose silo has joined the service. That service can have accepted writes,
    /// whether or not this silo has seen any, so the operator must confirm their loss.</summary>
    public virtual bool MayImportByHand(SwitchStage stage) => stage < SwitchStage.Imported;

    /// <summary>A silo that was killed after its import has data, but must continue the switch. Only a member is done.</summary>
    public virtual bool IgnoresOption(SiloData data) => data == SiloData.Member;

    /// <summary>Servers whose volumes are not mounted all look new, but must not begin an empty tree.</summary>
    public virtual bool ForbidsEmptyEnsemble => true;

    /// <summary>The new ensemble has ZooKeeper's voters, also those that are not silos yet. So it has the same majority: one silo
    /// of three never serves alone, and no write is acknowledged before a majority has the imported data.</summary>
    public virtual EnsembleServer ListAbsent(EnsembleServer server) =>
        server with { Folder = EnsembleServer.UnreplacedFolder, IsVoter = server.Role == SiloRole.Participant };

    /// <summary>A remaining leader of ZooKeeper answers pings for up to syncLimit + 1 ticks after it has lost its majority. Its
    /// clients count their session timeout from then on. Without that extra time, the silos could expire a session whose client
    /// still relies on its lock.</summary>
    public virtual long ExtraSessionTime(int syncLimit, long tickTime) => (syncLimit + 1L) * tickTime;

    /// <summary>The folder of a late server can be ahead of the import, with proposals that were never acknowledged. That is no
    /// reason to reject the silo's data, if the folder is unchanged since it was locked for this very import.</summary>
    public virtual bool SkipsCheckForLaterWrites(SwitchState folder, long? importedZxid) =>
        folder.Origin is { } origin && origin.Zxid == importedZxid;

    /// <summary>A transaction of a later epoch proves that ZooKeeper has had a majority which has none of the folders that counted,
    /// so that it may have acknowledged writes. The zxid that begins an epoch is no transaction. A standalone server stores no
    /// epoch, so the imported zxid counts, too.</summary>
    public virtual bool HasOutlivedSwitch(SwitchState folder) => folder.Origin is { } origin && (uint)folder.Zxid != 0
        && Zxid.EpochOf(folder.Zxid) > Math.Max(origin.Epoch, Zxid.EpochOf(origin.Zxid));

    public static bool IsMajority(int count, int voters) => 2 * count > voters;

    /// <param name="stage">That of ZooKeeper's folder.</param>
    /// <param name="data">The content of the silo's folder.</param>
    /// <param name="counts">Evaluates <see cref="Counts"/> for a folder that is not locked, which can take long.</param>
    public SwitchStart ChooseStart(SwitchStage stage, SiloData data, Func<bool> counts)
    {
        if (IgnoresOption(data))
            return SwitchStart.Join;
        if (stage == SwitchStage.Imported && data == SiloData.Imported)
            return SwitchStart.Bootstrap;
        if (IsUsed(stage))
            return SwitchStart.Join;
        if (stage == SwitchStage.Waiting && !counts())
            return data == SiloData.None ? SwitchStart.JoinUnlocked : SwitchStart.Join;
        return data == SiloData.None || stage == SwitchStage.Importing ? SwitchStart.TakePart : SwitchStart.Reject;
    }
}

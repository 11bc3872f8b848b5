using Coordination.Ensemble.Messages;

namespace Coordination.Ensemble.Repairing;

/// <summary>The decisions that keep an ensemble safe when folders are lost, damaged or outdated. Tests replace one rule at a time
/// and verify that the simulation detects the error.</summary>
internal class RepairRules
{
    /// <summary>30 s with the default election timeout.</summary>
    private const int ElectionsUntilErrorsLast = 75;

    /// <summary>An empty folder cannot know whether its server was a member before. While the others are unreachable, only the
    /// operator's word keeps it from founding a second ensemble, in which clients would acquire locks that others hold.</summary>
    public virtual bool IsFoundingAllowed(bool isForbidden) => !isForbidden;

    /// <summary>A folder that has replaced a damaged one knows that an ensemble exists. So it does not count as empty for a new
    /// one. Otherwise damage on all servers would end in an empty tree that looks healthy.</summary>
    public virtual bool IsJoining(bool hasFormerFolder) => hasFormerFolder;

    /// <summary>The options of a server can be older than the ensemble's list, so the servers in them are not all that may have
    /// data. Members connect to their listed servers all the time. So a server does not found while one that has connected has not
    /// answered, or has answered as a member. If its options name no other participant, it first leaves them time to
    /// connect.</summary>
    public virtual bool ListensBeforeFounding => true;

    /// <summary>A server that has founded an ensemble by mistake stops serving when a member of the first one reaches it. That
    /// ensemble lists this server, while the second one does not list the caller, so only one side yields. An ensemble does not
    /// yield to a leftover without a leader and with an earlier term, such as the servers that <c>recover</c> has left
    /// behind.</summary>
    public virtual bool Yields(bool rivalHasLeader, long rivalTerm, long term) => rivalHasLeader || rivalTerm >= term;

    /// <summary>A damaged leader hands over. It could neither send its data to a member that is behind, nor be replaced.</summary>
    public virtual bool HandsOverWhenDamaged => true;

    /// <summary>A server whose silo loads hands the leadership back to a damaged leader. With slow disks, the two changes of the
    /// leader can take the whole pause between two handovers, and no row is committed. So the pause doubles.</summary>
    public virtual int MaxDoublingsOfHandoverPause => 4;

    /// <summary>A member whose log has a damaged row, but still takes writes, has its term, its vote and the last rows. It votes
    /// until a committed row has removed its folder. Otherwise damage on two servers would cost the majority, although each row is
    /// intact somewhere.</summary>
    public virtual bool GivesUpDamagedLog(bool isRemoved) => isRemoved;

    /// <summary>A read error is no proof of damage: it often passes, and can hit several servers at once. So the member stops
    /// voting, but keeps its files and its id. It asks the leader for a replacement only when the errors have lasted.</summary>
    public virtual bool AreReadErrorsLasting(int elections) => elections >= ElectionsUntilErrorsLast;

    /// <summary>A member gives up an unreadable folder only when a committed row has removed it, which proves that a majority is
    /// healthy without it. Until then the ensemble may need its vote and its rows, and an id that was given up never
    /// returns.</summary>
    public virtual bool GivesUpUnreadableFolder(int elections, bool isRemoved) => AreReadErrorsLasting(elections) && isRemoved;

    /// <summary>A log that cannot be opened or written may lack only a file that the operator has forgotten, on every server.
    /// So its member keeps its files and its id until a committed row has removed the folder, as after a read error.</summary>
    public virtual bool GivesUpUnusableLog(bool isRemoved) => isRemoved;

    /// <summary>Unlike a read error, such a log does not heal by waiting, and the ensemble lacks a voter meanwhile. So its member
    /// asks for a replacement at once. The leader grants that only if the others have all committed rows.</summary>
    public virtual bool ReportsUnusableLog => true;

    /// <summary>A suspended member does not know its ensemble. A list that has another folder in its place can be that of a
    /// recovered ensemble, which is no reason to give up files. So only a list that would admit an empty folder counts.</summary>
    public virtual bool ProvesRemoval(bool admitsEmptyFolder) => admitsEmptyFolder;

    /// <summary>A folder that responds is not lost. The empty one belongs to a second process with the same server id, and must not
    /// cost the ensemble a voter that has the data.</summary>
    public virtual bool IsLost(bool responds) => !responds;

    /// <summary>The leader replaces a folder by itself only if a majority of the present voters has caught up without it. The row
    /// that removes a voter also lowers the quorum, and the remaining ones must be able to commit it and to supply the data. Less
    /// than that is the operator's decision.</summary>
    public virtual bool HasMajorityWithout(int caughtUp, int quorum) => caughtUp >= quorum;

    /// <summary>A voter whose disk hangs still answers heartbeats, and looks caught up while few rows are written. So the leader
    /// first appends a row that changes nothing, and counts only the voters that have flushed it, itself included. Otherwise the
    /// removal would never be committed, and neither would any write after it.</summary>
    public virtual bool HasWorkingDisk(long flushed, long trial) => flushed >= trial;

    /// <summary>One server is admitted again at a time. Each replacement removes a voter until its new folder has caught up, so
    /// several would leave an ensemble that tolerates fewer failures than the one with the damaged folders.</summary>
    public virtual bool MayReplace(bool isAnotherJoining) => !isAnotherJoining;

    /// <summary>A member never lowers its term, and never drops rows that it has flushed for the leader of its term. If another
    /// member has seen it further, its folder is an older copy or has lost its end. It may then have voted or confirmed rows that
    /// it does not remember, so it must never act under this id again.</summary>
    public virtual bool IsOutdated(LogMark own, LogMark witnessed) => own.IsBefore(witnessed);

    /// <summary>A voter's own log protects committed rows only while no disk has forgotten any. So a voter also denies a candidate
    /// that lacks a row which any member has reported as committed. Such a candidate could not win among intact folders, so this
    /// never delays an election.</summary>
    public virtual bool CanWin(LogMark candidate, LogMark committed) => !candidate.IsBefore(committed);

    /// <summary>After a start, a member takes no part until the other voters have reported, or for a limited time. Otherwise an
    /// outdated folder would vote, or enter a later term that hides its age, before those who know better have connected.</summary>
    public virtual bool AwaitsReportsAtStart => true;

    /// <summary>If a leader lacks committed rows of this member, an outdated folder has elected it, and this one may have the only
    /// copy of acknowledged writes. The member keeps its files and stays out. It must neither confirm a log that it does not have,
    /// nor be repaired with the leader's.</summary>
    public virtual bool StaysOutOfOtherHistory => true;
}

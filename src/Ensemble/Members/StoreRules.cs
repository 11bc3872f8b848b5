using Coordination.Storage;

namespace Coordination.Ensemble.Members;

/// <summary>The decisions of the store that keep its promises. Tests replace one rule at a time and verify that the simulation
/// detects the error.</summary>
internal class StoreRules
{
    // The requests of a silo can be there several times, because it repeats them.
    private const int MaxBytesPerMember = 4 * IRequestLink.MaxUndecidedBytes;
    private const int MaxRowsBehind = 256;

    /// <summary>A leader whose silo cannot write hands over, because no other silo can write instead: at once while the silo loads,
    /// and after a timeout if it runs but takes no requests.</summary>
    public virtual bool HandsOver(bool isSiloReady, bool isWriterStalled) => !isSiloReady || isWriterStalled;

    /// <summary>A silo that lacks many rows from before its term is not ready. It needs longer than a transfer of the leadership
    /// takes.</summary>
    public virtual bool IsSiloCurrent(long rowsBehind) => rowsBehind <= MaxRowsBehind;

    /// <summary>Only a committed row decides a write or answers a read. A later leader can replace any other row.</summary>
    public virtual long FindCommitIndex(long commitIndex, long last) => commitIndex;

    /// <summary>A row stays in memory until the own disk has it. The silo applies committed rows earlier, and a replay of changes
    /// or a backup would miss those that are neither in memory nor on disk.</summary>
    public virtual long FindLastEvictable(long durable, long committed) => durable;

    /// <summary>The checkpoint is never ahead of the stored commit position. After a crash the log would otherwise end before it.
    /// And a restarted leader must be able to send its checkpoint before it can commit anything, since its majority may need
    /// it.</summary>
    public virtual bool CanCheckpoint(long position, long storedCommit) => position <= storedCommit;

    /// <summary>Trimming keeps the row at the stored commit position, with which a restarted member begins.</summary>
    public virtual long FindFirstKept(long requested, long storedCommit) => Math.Min(requested, storedCommit);

    /// <summary>The leader accepts requests only from a listed folder. A removed server receives no more rows, so its clients would
    /// write without ever learning the outcomes.</summary>
    public virtual bool MayForward(bool isListed) => isListed;

    /// <summary>The leader limits the messages of each member that wait for its writer. A silo repeats its undecided requests, so a
    /// busy writer would otherwise find the memory full of copies.</summary>
    public virtual bool HasRoomForRequests(long waitingBytes) => waitingBytes <= MaxBytesPerMember;

    /// <summary>The leader accepts only requests that were forwarded in its term. Silos number their requests again in each term,
    /// so a delayed message of an earlier one would be taken for other requests.</summary>
    public virtual bool IsForThisTerm(long forwarded, long term) => forwarded == term;

    /// <summary>An append fails only if its row has never left the member. Otherwise a leader may still commit the row.</summary>
    public virtual bool CanFail(bool wasSent) => !wasSent;

    /// <summary>The leader responds to a command when a majority has confirmed it as the leader. Otherwise a disconnected leader
    /// would renew the leases of silos that its successor declares dead.</summary>
    public virtual bool CanRespond(bool isConfirmed) => isConfirmed;

    /// <summary>A new ensemble needs all participants. A majority of empty folders could otherwise ignore the data of the
    /// others.</summary>
    public virtual bool CanBootstrap(int empty, int others) => empty == others;
}

using Coordination.Consensus;
using Coordination.Ensemble.Servers;
using Coordination.Storage;
using Coordination.Storage.Margins;

namespace Coordination.Ensemble.Rows;

/// <summary>The data folder, as a member needs it.</summary>
internal interface IMemberDisk
{
    /// <inheritdoc cref="DiskMargin.IsFull"/>
    bool IsFull => false;

    /// <summary>Starts a write, whose end is reported to the member. There is one at a time.</summary>
    void BeginWrite(FolderWrite write);

    /// <summary>Names a commit position that the disk may store while the write in progress waits for room. Its row is on the disk,
    /// no waiting write replaces it, and the stored servers are still those as of that row.</summary>
    void OfferCommit(long position)
    {
    }

    /// <summary>Reads the tail of a committed prefix; null if rows after it were trimmed.</summary>
    LogTail? FindTail(long position);

    /// <summary>Reads committed rows: at least one, unless they were trimmed, and more up to a number of bytes.</summary>
    IReadOnlyList<LogRow> Read(LogTail after, long through, int maxBytes);
}

/// <summary>What a member stores beside its rows.</summary>
/// <param name="Term">The highest term that it has seen.</param>
/// <param name="Vote">The member that has its vote in this term.</param>
/// <param name="Commit">A position up to which the log is committed.</param>
/// <param name="Ensemble">The state as of that position; null until the member has founded an ensemble or received its
/// data.</param>
internal sealed record StoredState(long Term, MemberId Vote, long Commit, EnsembleState? Ensemble);

/// <summary>The content of a data folder at the start of its member.</summary>
/// <param name="Committed">The tail at the commit position.</param>
/// <param name="Rows">The rows after it.</param>
internal sealed record StoredMember(MemberId Id, StoredState State, LogTail Committed, IReadOnlyList<LogRow> Rows);

/// <summary>Changes that are written and flushed in one transaction.</summary>
/// <param name="Checkpoint">Replaces the log and the checkpoint before the other changes; null for none.</param>
/// <param name="Previous">The row before the first new one.</param>
/// <param name="Rows">Consecutive rows, which replace all rows from the first position on.</param>
/// <param name="State">The new state; null to keep the stored one.</param>
internal sealed record FolderWrite(
    ReceivedCheckpoint? Checkpoint, LogTail Previous, IReadOnlyList<LogRow> Rows, StoredState? State);

/// <summary>A checkpoint of the leader, and its log up to a committed row.</summary>
/// <param name="Tail">That row.</param>
/// <param name="Ensemble">The state as of that row.</param>
/// <param name="Location">Where the content is until it is installed.</param>
internal sealed record ReceivedCheckpoint(LogTail Tail, EnsembleState Ensemble, string Location);

using Coordination.Consensus;
using Coordination.Ensemble.Health;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Servers;
using Coordination.Storage;

namespace Coordination.Ensemble.Members;

/// <summary>Combines the writes that Raft requests while the disk is busy into one transaction.</summary>
internal sealed class WriteQueue(IMemberDisk disk, MemberLog log, StoredState stored, FlushTimer flushes)
{
    // The commit position is stored with all servers. Until it is stored, a start reads the rows after the earlier one into memory.
    private const int MaxUnstoredRows = 64;
    private const int MaxUnstoredBytes = 1 << 20;

    private List<DiskWrite> _waiting = [];
    private List<DiskWrite>? _writing;
    private ReceivedCheckpoint? _checkpoint;
    // The servers on disk before the write in progress.
    private EnsembleState? _flushedServers = stored.Ensemble;
    private long _unstoredBytes;
    private bool _isCommitDue;

    /// <summary>The state on disk after the write in progress.</summary>
    public StoredState Stored { get; private set; } = stored;

    public int Count => _waiting.Count;

    public bool IsIdle => _writing is null && _waiting.Count == 0;

    /// <summary>Adds a write that the log has applied.</summary>
    public void Add(DiskWrite write, ReceivedCheckpoint? checkpoint)
    {
        _waiting.Add(write);
        _checkpoint = checkpoint ?? _checkpoint;
    }

    /// <summary>Starts the next transaction, unless the disk is busy.</summary>
    /// <returns>The writes that are complete without one.</returns>
    public IReadOnlyList<DiskWrite> Start()
    {
        if (_writing is not null || _waiting.Count == 0)
            return [];
        var writes = _waiting;
        _waiting = [];
        if (!writes.Exists(static write => write.MustFlush) && ReferenceEquals(log.CommittedState, Stored.Ensemble))
            return writes;
        var rows = RowsOf(writes);
        var previous = rows.Count > 0 ? log.FindTail(rows[0].Position - 1)!.Value : default;
        _writing = writes;
        // Installing a checkpoint takes many flushes, and waits for the readers of the old one.
        if (_checkpoint is null)
            flushes.Begin();
        disk.BeginWrite(new FolderWrite(_checkpoint, previous, rows, TakeStateIfDue(writes[^1].State)));
        _checkpoint = null;
        return [];
    }

    /// <summary>Stores the commit position if it has advanced: now, or with the next transaction if the disk is busy.</summary>
    /// <param name="durableCommit">The last row that is committed and on disk, and that no waiting write replaces.</param>
    public void StoreCommit(long durableCommit)
    {
        // The write in progress can be waiting for a checkpoint, which can contain only rows up to the stored position.
        if (_writing is not null && ReferenceEquals(log.CommittedState, _flushedServers))
            disk.OfferCommit(Math.Min(durableCommit, log.Committed.Position));
        if (log.Committed.Position == Stored.Commit)
            return;
        _isCommitDue = !IsIdle;
        if (_isCommitDue)
            return;
        _writing = [];
        Stored = Stored with { Commit = log.Committed.Position };
        flushes.Begin();
        disk.BeginWrite(new FolderWrite(null, default, [], Stored));
    }

    /// <summary>Ends the transaction, and returns its writes.</summary>
    public IReadOnlyList<DiskWrite> Complete()
    {
        var completed = _writing ?? throw new InvariantViolationException("No write is in progress");
        _writing = null;
        _flushedServers = Stored.Ensemble;
        flushes.End();
        return completed;
    }

    private List<LogRow> RowsOf(List<DiskWrite> writes)
    {
        var rows = new List<LogRow>();
        foreach (var write in writes)
        {
            if (write.Checkpoint is not null)
                rows.Clear();
            foreach (var entry in write.Entries)
            {
                while (rows.Count > 0 && rows[^1].Position >= entry.Id.Index)
                    rows.RemoveAt(rows.Count - 1);
                rows.Add(((RowEntry)entry).Row);
                _unstoredBytes += entry.Size;
            }
        }
        return rows;
    }

    private StoredState? TakeStateIfDue(PersistentState state)
    {
        bool hasChanged = state.Term != Stored.Term || state.Vote != Stored.Vote
            || !ReferenceEquals(log.CommittedState, Stored.Ensemble) || _checkpoint is not null;
        bool isDue = hasChanged || _isCommitDue || state.Commit - Stored.Commit >= MaxUnstoredRows
            || _unstoredBytes >= MaxUnstoredBytes;
        if (!isDue)
            return null;
        (_unstoredBytes, _isCommitDue) = (0, false);
        return Stored = new StoredState(state.Term, state.Vote, state.Commit, log.CommittedState);
    }
}

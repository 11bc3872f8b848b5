using Coordination.Engine.Checkpoint;
using Coordination.Migration.Files;
using Coordination.Migration.Replaying;
using Coordination.Protocol;

namespace Coordination.Migration;

/// <summary>The state of a ZooKeeper server: a snapshot and the transactions after it, from its files or from its leader.</summary>
internal sealed class ServerState : IDisposable
{
    private readonly ZnodeSorter _znodes = new();
    private readonly List<string> _warnings = [];
    private readonly List<string> _gaps = [];
    private IReadOnlyDictionary<long, byte[]> _acls = new Dictionary<long, byte[]>();
    private ReplayedLog _log = new([]);
    private bool _hasSnapshot;
    private DamagedFileException? _damagedSnapshot;

    private ServerState()
    {
    }

    /// <summary>The zxid of the last transaction, or of the intact snapshot if that is later.</summary>
    /// <remarks>The state has all transactions up to it, unless there are <see cref="Gaps"/>.</remarks>
    public long LastZxid { get; private set; }

    /// <summary>The timeouts of the open sessions in milliseconds, by id.</summary>
    public IReadOnlyDictionary<long, int> Sessions => _log.Sessions;

    /// <summary>What the operator should know about the files.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>The signs that files are missing. The operator must confirm that the state is right nevertheless.</summary>
    public IReadOnlyList<string> Gaps => _gaps;

    /// <summary>Reads the latest intact snapshot and the transactions after it.</summary>
    /// <exception cref="DamagedFileException">A log or all snapshots are damaged.</exception>
    /// <exception cref="IOException">A file is missing or cannot be read, or the server is running.</exception>
    public static ServerState Load(ServerFolder folder, CancellationToken cancellationToken)
    {
        var state = LoadSnapshot(folder, cancellationToken);
        try
        {
            state.Replay(folder, cancellationToken);
            return folder.HasChanged() ? throw Changed() : state;
        }
        catch (Exception e)
        {
            state.Dispose();
            // A transaction that is being written can look like damage.
            if (e is DamagedFileException && folder.HasChanged())
                throw Changed();
            throw;
        }

        IOException Changed() =>
            new($"{folder.Path} has changed since the beginning of the import. Stop the ZooKeeper server first");
    }

    /// <summary>Like <see cref="Load"/>, but the server may run. The state then lacks its latest transactions, so it is only good
    /// for a check.</summary>
    public static ServerState LoadRunning(ServerFolder folder, CancellationToken cancellationToken)
    {
        var state = LoadSnapshot(folder, cancellationToken);
        try
        {
            state.ReplayGrowing(folder, cancellationToken);
            return state;
        }
        catch
        {
            state.Dispose();
            throw;
        }
    }

    /// <summary>Reads the snapshot that a leader sends.</summary>
    public static ServerState Receive(RecordInput input, long zxid, CancellationToken cancellationToken)
    {
        var state = new ServerState();
        try
        {
            state.Read(input, zxid, cancellationToken);
            return state;
        }
        catch
        {
            state.Dispose();
            throw;
        }
    }

    /// <summary>Adds a transaction, unless the state contains it.</summary>
    /// <exception cref="MalformedRecordException">The transaction is malformed or of an unknown type.</exception>
    public void Add(ReadOnlySpan<byte> transaction)
    {
        long zxid = TransactionHeader.Of(transaction).Zxid;
        if (zxid <= LastZxid)
            return;
        _log.Add(transaction);
        LastZxid = zxid;
    }

    /// <summary>Returns the znodes, which can be read once.</summary>
    /// <param name="isFollowed">See <see cref="ReplayedTree.IsFollowed"/>.</param>
    public ReplayedTree ReadTree(bool isFollowed = false)
    {
        var znodes = _hasSnapshot ? _znodes.Read().Select(record => SnapshotRecord.Decode(record, _acls)) : Genesis.Znodes();
        return new ReplayedTree(znodes, _log, LastZxid) { IsFollowed = isFollowed };
    }

    public void Dispose() => _znodes.Dispose();

    // As ZooKeeper does, which may have been killed while it wrote the last one.
    private static ServerState LoadSnapshot(ServerFolder folder, CancellationToken cancellationToken)
    {
        DamagedFileException? damage = null;
        foreach (var file in folder.Snapshots)
        {
            var state = new ServerState { _damagedSnapshot = damage };
            try
            {
                state.Read(file, cancellationToken);
                return state;
            }
            catch (DamagedFileException e)
            {
                damage ??= e;
                state.Dispose();
            }
            catch
            {
                state.Dispose();
                throw;
            }
        }
        if (damage is not null)
            throw damage;
        // ZooKeeper 3.4 wrote no snapshot at its first start.
        if ((uint)folder.Logs[0].Zxid > 1)
            throw new IOException($"{folder.Path} contains no snapshot, and {folder.Logs[0].Path} is not the first transaction log");
        return new ServerState();
    }

    private void Read(DataFile file, CancellationToken cancellationToken)
    {
        SnapshotFile.Read(file, input => Read(input, file.Zxid, cancellationToken));
        if (_damagedSnapshot is not null)
            _warnings.Add($"{_damagedSnapshot.Message}. {file.Path} and the transactions after it are used instead, as by ZooKeeper");
    }

    private void Read(RecordInput input, long zxid, CancellationToken cancellationToken)
    {
        var snapshot = new SnapshotReader(input);
        while (snapshot.TryRead(out var record))
        {
            cancellationToken.ThrowIfCancellationRequested();
            _znodes.Add(record);
        }
        _hasSnapshot = true;
        _acls = snapshot.Acls;
        _log = new ReplayedLog(snapshot.Sessions);
        LastZxid = zxid;
    }

    private void ReplayGrowing(ServerFolder folder, CancellationToken cancellationToken)
    {
        try
        {
            Replay(folder, cancellationToken);
        }
        catch (DamagedFileException e) when (e != _damagedSnapshot && e.InnerException is not MalformedRecordException)
        {
            // A transaction that is being written can look like damage. Real damage is still there at a second reading.
            ExpectNextTransaction(folder, cancellationToken);
        }
        // They concern the snapshot and the transaction that the server is writing.
        if (folder.HasChanged())
            _warnings.Clear();
    }

    private void ExpectNextTransaction(ServerFolder folder, CancellationToken cancellationToken)
    {
        foreach (var file in folder.LogsAfter(LastZxid))
        {
            using var log = new TransactionLogReader(file);
            while (log.TryRead(out var transaction))
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (TransactionLogReader.ZxidOf(transaction) > LastZxid)
                    return;
            }
        }
    }

    private void Replay(ServerFolder folder, CancellationToken cancellationToken)
    {
        long logged = folder.Logs.Count > 0 ? folder.Logs[^1].Zxid - 1 : 0;
        foreach (var file in folder.LogsAfter(LastZxid))
        {
            using var log = new TransactionLogReader(file);
            bool isFirst = true;
            while (log.TryRead(out var transaction))
            {
                cancellationToken.ThrowIfCancellationRequested();
                long zxid = TransactionLogReader.ZxidOf(transaction);
                logged = Math.Max(logged, zxid);
                if (zxid <= LastZxid)
                    continue;
                CheckSkipsNoSnapshot(folder, zxid);
                if (isFirst)
                    CheckContinues(file, zxid);
                isFirst = false;
                try
                {
                    Add(transaction);
                }
                catch (MalformedRecordException e)
                {
                    throw log.Damaged(e.Message, e);
                }
            }
            if (log.IsCut)
                _warnings.Add($"{file.Path} ends with an incomplete transaction at byte {log.Offset}. It is ignored, as by ZooKeeper");
        }
        if (folder.MissingLog is { } missing)
            _gaps.Add(missing);
        // A single server logs each transaction before it applies it. The zxid that begins an epoch has none.
        else if (folder.Epoch < 0 && logged < LastZxid && (uint)LastZxid != 0)
            _gaps.Add($"the transaction logs of {folder.Path} end before its snapshot at zxid 0x{LastZxid:x}");
    }

    // A server that has received a snapshot from its leader has not logged the transactions before it. Its log continues after that
    // snapshot, possibly in the same file or with a new epoch, where nothing else shows the gap.
    private void CheckSkipsNoSnapshot(ServerFolder folder, long zxid)
    {
        if (_damagedSnapshot is not null && folder.Snapshots.Any(snapshot => snapshot.Zxid > LastZxid && snapshot.Zxid < zxid))
            throw _damagedSnapshot;
    }

    // ZooKeeper does not notice missing files. Within a file, a number can be missing: that of a rejected request.
    private void CheckContinues(DataFile file, long zxid)
    {
        if (zxid == LastZxid + 1 || (uint)zxid <= 1)
            return;
        if (_damagedSnapshot is not null)
            throw _damagedSnapshot;
        _gaps.Add(
            $"the transactions between zxid 0x{LastZxid:x} and 0x{zxid:x} are missing: "
            + $"{file.Path} does not continue the files before it");
    }
}

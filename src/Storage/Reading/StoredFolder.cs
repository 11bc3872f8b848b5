using Coordination.Storage.Folders;
using Coordination.Storage.Segments;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Reading;

/// <summary>A data folder that a command reads without changing its data. It is not thread-safe.</summary>
/// <remarks>It holds no lock, so that a backup keeps no silo from starting. Commands open it through <c>FolderSet</c>, which
/// decides about <see cref="Damage"/>.</remarks>
internal sealed class StoredFolder : ILogSource, IDisposable
{
    private readonly IStoredLog _log;
    // Null if the folder is in use.
    private readonly FolderVerification? _verification;

    private StoredFolder(string path, bool isInUse, CancellationToken cancellationToken)
    {
        Path = path;
        if (!File.Exists(IncomingFiles.Find(path, LogFile.Name)))
            throw new DataFolderException($"{path} is not the data folder of a silo: it contains no {LogFile.Name}");
        _log = IStoredLog.Open(path, isInUse);
        try
        {
            Trimmed = _log.ReadLastTrimmed();
            Checkpoint = new StoredCheckpoint(IncomingFiles.Find(path, CheckpointFile.Name), _log.Incarnation);
            Raft = _log.ReadRaft();
            _verification = isInUse ? null : FolderVerification.Run(path, _log, Raft, cancellationToken);
        }
        catch
        {
            _log.Dispose();
            throw;
        }
    }

    public string Path { get; }

    public bool IsInUse => _verification is null;

    /// <summary>Null for the folder of a standalone silo.</summary>
    public RaftRow? Raft { get; }

    /// <summary>The row before the first one.</summary>
    public LogTail Trimmed { get; }

    public ICheckpointSource Checkpoint { get; }

    /// <inheritdoc cref="FolderVerification.Damage"/>
    public string? Damage => _verification?.Damage;

    /// <inheritdoc cref="FolderVerification.CheckpointFailure"/>
    public Exception? CheckpointFailure => _verification?.CheckpointFailure;

    /// <summary>Opens a folder. Unless a silo uses it, it is verified, and read to its end.</summary>
    /// <exception cref="DataFolderException">The folder has no log, or its log cannot be used.</exception>
    /// <exception cref="LogCorruptException">The log is too damaged to be opened, or cannot be read.</exception>
    public static StoredFolder Open(string path, CancellationToken cancellationToken)
    {
        if (FolderLock.IsTaken(path))
            return OpenInUse(path);
        var stopped = new StoredFolder(path, isInUse: false, cancellationToken);
        if (!FolderLock.IsTaken(path))
            return stopped;
        // The writes of a silo that has started meanwhile can look like damage.
        stopped.Dispose();
        return OpenInUse(path);
    }

    /// <summary>Opens a folder that its silo has verified. That of a member is read to its stored commit, because a leader can
    /// still replace later rows.</summary>
    /// <inheritdoc cref="Open" path="/exception"/>
    public static StoredFolder OpenInUse(string path) => new(path, isInUse: true, CancellationToken.None);

    public LogTail ReadTail() =>
        _verification?.End ?? (ReadCommit() is { } commit ? _log.ReadTailAt(commit) ?? default : _log.ReadTail());

    /// <inheritdoc cref="IStoredLog.ReadTailAt"/>
    public LogTail? FindTail(long position) => _log.ReadTailAt(position);

    /// <summary>Reads the rows after a prefix. In a log with <see cref="Damage"/>, they end before the first damaged one.</summary>
    /// <inheritdoc cref="ILogSource.ReadAsync" path="/exception"/>
    public IEnumerable<LogRow> Read(LogTail after, CancellationToken cancellationToken)
    {
        if (Damage is null)
            return _log.Read(after, _verification?.End.Position ?? ReadCommit() ?? long.MaxValue, cancellationToken);
        // The prefix of another history has no intact successor either, and must be an error.
        if (after.Checksum != ReadTail().Checksum && !_log.ReadIntact(after, cancellationToken).Any())
            _log.CheckPrefix(after);
        return _log.ReadIntact(after, cancellationToken);
    }

    public ValueTask<LogTail> ReadTailAsync(CancellationToken cancellationToken) => ValueTask.FromResult(ReadTail());

    public IAsyncEnumerable<LogRow> ReadAsync(LogTail after, CancellationToken cancellationToken) =>
        Read(after, cancellationToken).ToAsyncEnumerable();

    /// <exception cref="DataFolderException">A silo uses the folder, or has written to its log since it was opened.</exception>
    public void CheckStopped()
    {
        if (IsInUse || _log.HasChanged())
            throw new DataFolderException($"{Path} is in use by another process");
    }

    public void Dispose() => _log.Dispose();

    private long? ReadCommit() => _log.ReadRaft() is { HasJoined: true } raft ? raft.Commit : null;
}

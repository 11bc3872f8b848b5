using Coordination.Storage.Folders;
using Coordination.Storage.Reading;

namespace Coordination.Storage.Segments;

/// <summary>A log of segments that a command reads. It verifies the chain of all rows.</summary>
/// <remarks>Beside a running silo, each call finds the end of the log again, and holds no file afterwards.</remarks>
internal sealed class StoredSegments : IStoredLog
{
    // Each attempt fails only if the silo trims or replaces its log within those milliseconds.
    private const int MaxAttempts = 10;

    private readonly string _folder;
    // Null if the folder is in use.
    private readonly LogRecovery? _stopped;

    public StoredSegments(string folder, string path, LogFile file, bool isInUse)
    {
        (_folder, Path, Incarnation) = (folder, path, file.Incarnation);
        _stopped = isInUse ? null : LogRecovery.Run(new SegmentFolder(folder, file), FileAccess.Read);
    }

    public string Path { get; }

    public Guid Incarnation { get; }

    public bool AllowsFounding => Query(static log => log.State.AllowsFounding);

    public RaftRow? ReadRaft() => Query(static log => log.State.Raft);

    public LogTail ReadLastTrimmed() => Query(static log => log.View.Trimmed);

    public LogTail ReadTail() => Query(static log => log.View.Tail);

    public LogTail? ReadTailAt(long position) => Query(log => log.View.FindTail(position));

    public void CheckPrefix(LogTail prefix) => Query(log =>
    {
        log.View.CheckPrefix(prefix);
        return true;
    });

    public void CheckAsStart()
    {
        if (_stopped?.Damage is { } damage)
            throw damage;
    }

    public IEnumerable<LogRow> Read(LogTail after, long through, CancellationToken cancellationToken)
    {
        using var running = _stopped is null ? RecoverInUse() : null;
        var log = _stopped ?? running!;
        Watch(log, () =>
        {
            log.View.CheckPrefix(after);
            return true;
        });
        using var rows = log.View.Read(after, through, lendsBodies: false, verifiesChain: true).GetEnumerator();
        while (Watch(log, rows.MoveNext))
        {
            cancellationToken.ThrowIfCancellationRequested();
            yield return rows.Current;
        }
    }

    public IEnumerable<LogRow> ReadUnchecked(LogTail after)
    {
        LogErrors.CheckKept(Path, after, _stopped!.View.Trimmed);
        return _stopped.View.Read(after, long.MaxValue, lendsBodies: false, verifiesChain: true);
    }

    public bool HasChanged()
    {
        if (_stopped is null || FindFolder() is not { } folder || folder.Path != _stopped.Folder.Path)
            return true;
        using var now = LogRecovery.Run(folder, FileAccess.Read);
        return Describe(now.View) != Describe(_stopped.View);

        static (long?, long, LogTail) Describe(LogView view) => (view.Segments.LastOrDefault()?.Number, view.End, view.Trimmed);
    }

    public void Dispose() => _stopped?.Dispose();

    private T Query<T>(Func<LogRecovery, T> query)
    {
        using var running = _stopped is null ? RecoverInUse() : null;
        var log = _stopped ?? running!;
        return Watch(log, () => query(log));
    }

    // A segment that the silo has recycled during the read looks damaged.
    private T Watch<T>(LogRecovery log, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (LogCorruptException failure) when (_stopped is null && failure.Position > 0)
        {
            using var now = RecoverInUse();
            if (now.Folder.Path == log.Folder.Path && failure.Position > now.View.Trimmed.Position)
                throw;
            throw new LogHistoryChangedException($"{Path}: the row at position {failure.Position} was trimmed while it was read");
        }
    }

    private LogRecovery RecoverInUse()
    {
        for (int attempt = 1; ; attempt++)
        {
            var folder = FindFolder() ?? throw new LogHistoryChangedException($"{Path} was replaced while it was read");
            // Windows flushes only files that are open for writing.
            var log = LogRecovery.Run(folder, OperatingSystem.IsWindows() ? FileAccess.ReadWrite : FileAccess.Read);
            try
            {
                if (log.Damage is { } damage)
                    throw damage;
                // The silo may not have flushed the last frame yet, so a power failure could still remove it.
                log.View.Last.File.Flush();
                return log;
            }
            catch (LogCorruptException failure)
            {
                log.Dispose();
                if (failure != log.Damage || attempt == MaxAttempts)
                    throw;
            }
        }
    }

    private SegmentFolder? FindFolder() =>
        LogFile.Read(IncomingFiles.Find(_folder, LogFile.Name)) is { } file && file.Incarnation == Incarnation
            ? new SegmentFolder(_folder, file)
            : null;
}

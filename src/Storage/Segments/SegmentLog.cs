using Coordination.Storage.Disks;
using Coordination.Storage.Folders;
using Coordination.Storage.Margins;
using Coordination.Storage.Reading;

namespace Coordination.Storage.Segments;

/// <summary>The log of a data folder, as its silo uses it.</summary>
/// <remarks>All calls run synchronously, including the flush of an append. After a failed write or flush, every call throws
/// <see cref="LogCorruptException"/>, because only a new process can find out what is on the disk.</remarks>
internal sealed class SegmentLog : ILog, IFolderLog
{
    private readonly SegmentWriter _writer;
    private readonly long _lastRecoveredFrame;
    private readonly FailureLatch _latch = new();
    private readonly KnownDamage _damage = new();
    // Taken in this order. A trim holds the second lock only for a moment, so appends do not wait for its flush.
    private readonly Lock _trimGate = new();
    private readonly Lock _appendGate = new();
    // Null until TakeOver.
    private volatile LogKeeper? _keeper;
    private volatile bool _isWritable = true;
    private volatile string? _rejection;
    private volatile bool _isDisposed;

    private SegmentLog(string path, LogRecovery recovered, LogOptions options)
    {
        Path = path;
        _writer = new SegmentWriter(recovered, options);
        _lastRecoveredFrame = recovered.LastFrame;
    }

    public string Path { get; }

    public SegmentFolder Folder => _writer.Folder;

    public Guid Incarnation => Folder.File.Incarnation;

    public bool IsShared => false;

    public bool IsWritable => _isWritable && _rejection is null;

    /// <inheritdoc cref="LogState.AllowsFounding"/>
    public bool AllowsFounding => _writer.State.AllowsFounding;

    /// <remarks>The <see cref="DataFolder"/> sets it.</remarks>
    public DiskMargin? Margin { get; set; }

    /// <summary>Describes a damaged row that a read has met, and that is not trimmed yet; null if there is none.</summary>
    public string? Damage => _damage.Cause;

    /// <summary>The length of all segment files, including the spare ones.</summary>
    public long FileBytes => _writer.View.Segments.Sum(static segment => segment.Length) + _writer.Spares.Bytes;

    public LogView View
    {
        get
        {
            ThrowIfUnusable();
            return _writer.View;
        }
    }

    /// <summary>Creates a log: a file, and its segments beside it. All is durable when this returns.</summary>
    /// <param name="path">The file.</param>
    /// <param name="file">Its content.</param>
    /// <param name="start">The beginning; null for an empty log.</param>
    /// <param name="state">The state; null for a standalone silo.</param>
    /// <param name="options">Null for the default.</param>
    public static void Create(string path, LogFile file, LogStart? start = null, LogState? state = null, LogOptions? options = null)
    {
        // The file comes first, because it shows a later start that the segments are only those of an interrupted creation.
        string parent = ParentOf(path);
        file.Write(path);
        DiskSync.FlushFolder(parent);

        LogRow[] rows = start is { First: var first } ? [first] : [];
        SegmentWriter.Create(
            new SegmentFolder(parent, file), start?.Trimmed ?? default, rows, state ?? LogState.Standalone,
            options ?? LogOptions.Default);
        DiskSync.FlushFolder(parent);
    }

    /// <summary>Opens a log, and changes nothing. The caller has locked the folder, and calls <see cref="TakeOver"/>.</summary>
    /// <exception cref="DataFolderException">A file cannot be opened, or is of another program or another version.</exception>
    /// <exception cref="LogCorruptException">The log is damaged, or cannot be read.</exception>
    public static SegmentLog Open(string path, LogOptions? options = null)
    {
        var file = LogFile.Read(path) ?? throw new DataFolderException($"{path} has the format of an earlier version");
        var recovered = LogRecovery.Run(new SegmentFolder(ParentOf(path), file), FileAccess.ReadWrite);
        if (recovered.Damage is null)
            return new SegmentLog(path, recovered, options ?? LogOptions.Default);
        recovered.Dispose();
        throw recovered.Damage;
    }

    /// <inheritdoc cref="SegmentWriter.TakeOver"/>
    public void TakeOver() => RunBetweenAppends(() =>
    {
        _writer.TakeOver(_lastRecoveredFrame);
        _keeper = new LogKeeper(_writer, _latch);
    });

    /// <summary>Lists the files that the next start needs.</summary>
    public IEnumerable<string> ListFiles() =>
        [Path, Folder.BoundsPath, .. _writer.View.Segments.Select(static segment => segment.File.Path)];

    public LogTail ReadTail() => View.Tail;

    public LogTail ReadLastTrimmed() => View.Trimmed;

    public RaftRow? ReadRaft() => _writer.State.Raft;

    public LogTail? ReadTailAt(long position)
    {
        var view = View;
        try
        {
            return position == view.Tail.Position ? view.Tail : view.FindTail(position);
        }
        catch (LogCorruptException failure) when (failure.Position > 0)
        {
            var trimmed = View.Trimmed;
            if (position <= trimmed.Position)
                return position == trimmed.Position ? trimmed : null;
            _damage.Add(position, failure.Message);
            throw;
        }
    }

    public void CheckPrefix(LogTail prefix)
    {
        var found = ReadTailAt(prefix.Position);
        if (found?.Checksum == prefix.Checksum)
            return;
        var view = View;
        LogErrors.CheckRange(Path, prefix, view.Trimmed, view.Tail);
        throw LogErrors.OtherRow(Path, prefix.Position);
    }

    /// <inheritdoc cref="IStoredLog.Read"/>
    /// <inheritdoc cref="LogView.Read" path="/param"/>
    public IEnumerable<LogRow> Read(
        LogTail after, long through, CancellationToken cancellationToken, bool lendsBodies = false, bool verifiesChain = false)
    {
        // Under one view, so that a truncation cannot replace the prefix after its check.
        var view = View;
        LogErrors.CheckRange(Path, after, view.Trimmed, view.Tail);
        if (after.Checksum != view.Tail.Checksum || after.Position != view.Tail.Position)
            WatchRead(after, () => view.CheckPrefix(after));
        using var rows = view.Read(after, through, lendsBodies, verifiesChain).GetEnumerator();
        bool hasRow = false;
        Action readNext = () => hasRow = rows.MoveNext();
        for (WatchRead(after, readNext); hasRow; WatchRead(after, readNext))
        {
            cancellationToken.ThrowIfCancellationRequested();
            LogErrors.CheckKept(Path, after, View.Trimmed);
            after = rows.Current.AsTail();
            yield return rows.Current;
        }
    }

    public IAsyncEnumerable<LogRow> ReadAsync(LogTail after, CancellationToken cancellationToken) =>
        Read(after, long.MaxValue, cancellationToken).ToAsyncEnumerable();

    public IAsyncEnumerable<LogRow> ScanAsync(LogTail after, CancellationToken cancellationToken) =>
        Read(after, long.MaxValue, cancellationToken, lendsBodies: true).ToAsyncEnumerable();

    public ValueTask<LogTail> ReadTailAsync(CancellationToken cancellationToken) => new(ReadTail());

    public ValueTask<LogTail?> ReadTailAtAsync(long position, CancellationToken cancellationToken) => new(ReadTailAt(position));

    public ValueTask<long> ReadFirstPositionAsync(CancellationToken cancellationToken) => new(ReadLastTrimmed().Position + 1);

    public ValueTask<long> FindFirstOfLastAsync(long bytes, CancellationToken cancellationToken) =>
        new(View.FindFirstOfLast(bytes));

    public ValueTask<bool> AppendAsync(IReadOnlyList<LogRow> rows, LogTail expected)
    {
        LogAppends.Check(rows, expected);
        lock (_appendGate)
        {
            if (_rejection is { } cause)
                throw new LogUnavailableException(cause);
            var tail = ReadTail();
            if (tail.Position != expected.Position || tail.Checksum != expected.Checksum)
                return new(Contains(rows[^1]));
            try
            {
                Write(rows, state: null);
                _isWritable = true;
                return new(true);
            }
            catch (LogUnavailableException failure)
            {
                _isWritable = false;
                Margin?.ReportFailure(failure);
                throw;
            }
        }
    }

    /// <summary>Lets appends fail with a cause, until a call with null.</summary>
    public void RejectAppends(string? cause) => _rejection = cause;

    public void CheckWritable()
    {
        lock (_appendGate)
        {
            try
            {
                Write([], state: null);
                _isWritable = true;
            }
            catch (LogUnavailableException)
            {
                _isWritable = false;
            }
        }
    }

    /// <summary>Writes the rows and the state of an ensemble's member in one frame. A full disk changes nothing.</summary>
    /// <param name="rows">Consecutive rows. They replace all rows from the first position on.</param>
    /// <param name="previous">The row before the first one.</param>
    /// <param name="raft">The new state; null to keep it.</param>
    public void Replace(IReadOnlyList<LogRow> rows, LogTail previous, RaftRow? raft)
    {
        lock (_appendGate)
        {
            if (rows.Count > 0 && ReadTailAt(rows[0].Position - 1)?.Checksum != previous.Checksum)
            {
                var failure = new LogCorruptException(
                    $"{Path}: the row before position {rows[0].Position} is not the expected one", new LostRowsException());
                _latch.Set(failure);
                throw failure;
            }
            if (rows.Count > 0 || raft is not null)
                Write(rows, raft is null ? null : new LogState(raft, AllowsFounding && !raft.HasJoined));
        }
    }

    public void RevokeFounding()
    {
        lock (_appendGate)
        {
            if (AllowsFounding)
                Write([], _writer.State with { AllowsFounding = false });
        }
    }

    /// <summary>Appends rows, and makes the log that of a standalone silo in the same frame.</summary>
    public void LeaveEnsemble(IReadOnlyList<LogRow> rows, LogTail previous, bool allowsFounding)
    {
        lock (_appendGate)
        {
            if (ReadTail() != previous)
                throw new DataFolderException($"{Path} has changed since it was verified: stop its server");
            Write(rows, new LogState(Raft: null, allowsFounding));
        }
    }

    /// <remarks>One call trims all rows.</remarks>
    public ValueTask<bool> TrimAsync(long firstKept, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        lock (_trimGate)
        {
            if (FindLastToTrim(firstKept) is not { } last)
                return new(false);
            Change(() => _writer.RecordTrim(last));
            Segment[] released;
            lock (_appendGate)
                released = _writer.PublishTrim();
            foreach (var segment in released)
            {
                segment.Dispose();
                _writer.Spares.Release(segment.Number, segment.Length);
            }
            _damage.Trim(last.Position);
            return new(false);
        }
    }

    /// <inheritdoc cref="SpareSegments.DeleteAll"/>
    public void DeleteSpares() => RunBetweenTrims(() => Change(_writer.DeleteSpares));

    public void RunBetweenTrims(Action action)
    {
        lock (_trimGate)
            action();
    }

    public void RunBetweenAppends(Action action)
    {
        lock (_appendGate)
        {
            ThrowIfUnusable();
            action();
        }
    }

    /// <summary>Closes the files without changing them.</summary>
    public void CloseUnchanged(Exception reason)
    {
        _latch.Set(reason);
        Close();
    }

    public void Close()
    {
        _keeper?.Dispose();
        lock (_trimGate)
        {
            lock (_appendGate)
            {
                if (_isDisposed)
                    return;
                _isDisposed = true;
                try
                {
                    if (!_latch.IsSet && _keeper is not null)
                        _writer.Confirm();
                }
                catch (LogCorruptException failure)
                {
                    _latch.Set(failure);
                }
                _writer.Close(_latch.IsSet);
            }
        }
    }

    public ValueTask DisposeAsync()
    {
        Close();
        return ValueTask.CompletedTask;
    }

    private static string ParentOf(string path) => System.IO.Path.GetDirectoryName(System.IO.Path.GetFullPath(path))!;

    // Whether an earlier call has appended a row. Its checksum covers all rows before it.
    private bool Contains(in LogRow row)
    {
        if (ReadTailAt(row.Position) is { } there)
            return there.Checksum == row.Checksum;
        return row.Position > ReadTail().Position ? false : throw new LogHistoryChangedException(
            $"{Path}: the row at position {row.Position} was trimmed, so the outcome of its append is unknown");
    }

    private LogTail? FindLastToTrim(long firstKept)
    {
        var view = View;
        long last = Math.Min(firstKept, view.Tail.Position) - 1;
        try
        {
            return last > view.Trimmed.Position ? ReadTailAt(last) : null;
        }
        catch (LogCorruptException failure) when (failure.Position > 0)
        {
            // A later trim ends at another row, and removes the damaged one.
            return null;
        }
    }

    private void Write(IReadOnlyList<LogRow> rows, LogState? state)
    {
        var keeper = _keeper ?? throw new InvalidOperationException("the log was not taken over");
        Change(() => _writer.Write(rows, state));
        keeper.FrameWritten();
    }

    private void Change(Action change)
    {
        ThrowIfUnusable();
        try
        {
            change();
        }
        catch (Exception failure) when (failure is not LogUnavailableException)
        {
            _latch.Fail(failure);
        }
    }

    // A segment that was released during the read looks damaged.
    private void WatchRead(LogTail after, Action read)
    {
        try
        {
            read();
        }
        catch (LogCorruptException failure) when (failure.Position > 0)
        {
            var trimmed = View.Trimmed;
            if (failure.Position <= trimmed.Position)
                throw LogErrors.Trimmed(Path, after, trimmed);
            _damage.Add(failure.Position, failure.Message);
            throw;
        }
    }

    private void ThrowIfUnusable()
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        _latch.ThrowIfSet();
    }
}

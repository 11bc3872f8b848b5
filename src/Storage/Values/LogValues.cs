using System.Diagnostics;
using Coordination.Storage.Sqlite;
using LogFormat = Coordination.Engine.Log.LogFormat;

namespace Coordination.Storage.Values;

/// <summary>Keeps the value files in step with the transactions of a <see cref="LogAppender"/>, under the same lock.</summary>
/// <remarks>A body is durable before its reference is committed, and is overwritten only after the reference is durably gone. So
/// log.db alone decides what is in the log, and value files need no recovery.</remarks>
internal sealed class LogValues(SqliteDatabase database, LogReader reader, FailureLatch latch, ValueFileOptions options)
    : IDisposable
{
    // Appends wait for a step of the way back.
    private const int MaxMovedBytes = 1 << 20;

    private readonly ValueTables _tables = new(database);
    private readonly ValueFileChoice _choice = new(options);
    // The references of the append in progress, by position.
    private readonly Dictionary<long, ValueReference> _staged = [];
    // Null until the folder is verified and log.db is durable.
    private ValueFiles? _files;
    // Whether _files knows exactly the references that a start after a power loss would find. A failed commit, or that of a killed
    // process, can be in the WAL although SQLite does not show it. Only the next commit certainly replaces it.
    private bool _isSettled;
    private long _stagedAt;

    /// <summary>Null until <see cref="TakeOver"/>.</summary>
    public LogSpace? Space { get; private set; }

    public bool AllowsReferences => _tables.Exist;

    public bool HasStaged => _staged.Count > 0;

    /// <summary>Finds the files, and changes none. The log is verified and durable.</summary>
    public void TakeOver()
    {
        _files = new ValueFiles(reader.Values.Folder, _tables.State.Prefix, options);
        _files.Assign(reader.Values.ReadUses());
        Space = new LogSpace(_files, _tables.State.SizeAtShortage);
    }

    /// <summary>Does what precedes the transaction of an append: it raises the version, and writes large bodies.</summary>
    public void Stage(IReadOnlyList<LogRow> rows, LogTail previous)
    {
        DiscardStaged();
        if (_tables.State.PlainVersion < LogFile.DigestVersion && rows.Any(static row => LogFormat.HasDigest(row.Body.Span)))
            Write(_tables.AllowDigests);
        var chosen = _choice.Choose(rows);
        // Rows that replace others stay in log.db. They could only follow the replaced bodies, which would leave a gap.
        if (chosen.Count > 0 && Space is { HasRoom: true } && reader.ReadTail().Checksum == previous.Checksum)
            WriteBodies(chosen);
        _stagedAt = Stopwatch.GetTimestamp();
    }

    /// <summary>Returns the statement that inserts the reference of a row; null if its body belongs into log.db.</summary>
    public SqliteStatement? BindReference(long position) =>
        _staged.TryGetValue(position, out var reference) ? _tables.BindInsert(reference) : null;

    /// <summary>Called when the rows of <see cref="Stage"/> are durable.</summary>
    public void Appended(IReadOnlyList<LogRow> rows)
    {
        // Such a transaction may have written nothing.
        if (rows.Count == 0)
            return;
        _choice.Committed(rows, HasStaged, Stopwatch.GetElapsedTime(_stagedAt));
        _staged.Clear();
        Settle();
    }

    /// <summary>Deletes the references from a position on, in the transaction of an append.</summary>
    public void Truncate(long first)
    {
        _tables.Delete(first, long.MaxValue);
        _isSettled = false;
    }

    /// <summary>Deletes the references up to a position, in the transaction of a trim.</summary>
    public void Trim(long last)
    {
        _tables.Delete(0, last);
        _tables.RecordShortage(Space?.SizeAtShortage ?? 0);
    }

    /// <summary>Called when the deletion of the references up to a position is durable.</summary>
    public void Release(long last)
    {
        DiscardStaged();
        Settle();
        _files?.Release(last);
        _files?.Shrink();
    }

    /// <inheritdoc cref="ValueFiles.Measure"/>
    public long MeasureFiles(long first, long end) => _files?.Measure(first, end) ?? 0;

    /// <inheritdoc cref="ValueFiles.DeleteSpares"/>
    public bool DeleteSpares() => _files?.DeleteSpares() ?? false;

    /// <summary>Runs a transaction. If the disk is full, it deletes the spare files, and runs it once more.</summary>
    public void WithRoom(Action transaction)
    {
        for (bool isFirst = true; ; isFirst = false)
        {
            try
            {
                transaction();
                return;
            }
            catch (LogUnavailableException)
            {
                if (database.IsInTransaction)
                    database.Execute("ROLLBACK");
                bool hasMadeRoom = DeleteSpares();
                if (!hasMadeRoom || !isFirst)
                    throw;
            }
        }
    }

    /// <summary>Like <see cref="WithRoom"/>. After any other failure than a full disk, the log cannot be used.</summary>
    public void Write(Action transaction)
    {
        try
        {
            WithRoom(transaction);
        }
        catch (Exception failure) when (failure is not LogUnavailableException)
        {
            latch.Fail(failure);
        }
    }

    /// <summary>Moves the first bodies into log.db. If there are none, it deletes the files, and lowers the version.</summary>
    public void MoveBack()
    {
        if (options.IsEnabled || _files is null)
            throw new InvalidOperationException("the way back needs a log that was taken over, and that writes no value files");
        var rows = ReadFirstBodies();
        if (rows.Count > 0)
        {
            Write(() => _tables.StoreBodies(rows));
            Release(rows[^1].Position);
            return;
        }
        CommitUnlessSettled();
        // While log.db still knows their prefix.
        _files.DeleteAll();
        Write(_tables.Drop);
    }

    public void Dispose() => _files?.Dispose();

    private List<LogRow> ReadFirstBodies()
    {
        var positions = new List<long>();
        long bytes = 0;
        foreach (var reference in reader.Values.ReadAll())
        {
            positions.Add(reference.Position);
            bytes += reference.Length;
            if (bytes >= Math.Min(MaxMovedBytes, options.FileLength))
                break;
        }
        return positions.ConvertAll(reader.ReadAt);
    }

    private void WriteBodies(IReadOnlyList<LogRow> rows)
    {
        CommitUnlessSettled();
        try
        {
            foreach (var reference in _files!.Write(rows))
                _staged.Add(reference.Position, reference);
        }
        catch (Exception failure)
        {
            string message = $"the log can no longer be written: {failure.Message}";
            latch.Fail(new LogCorruptException(message, failure) { IsSystemFailure = true });
        }
    }

    private void DiscardStaged()
    {
        // That append has failed, but its commit may be in the WAL.
        if (HasStaged)
            _isSettled = false;
        _staged.Clear();
    }

    private void CommitUnlessSettled()
    {
        if (_isSettled)
            return;
        Write(_tables.AllowReferences);
        Settle();
    }

    // Called after a commit. So no failure may look as if nothing was written.
    private void Settle()
    {
        if (_isSettled || _files is null || !_tables.Exist)
            return;
        try
        {
            _files.Assign(reader.Values.ReadUses());
        }
        catch (Exception failure)
        {
            latch.Fail(failure);
        }
        _files.Shrink();
        _isSettled = true;
    }
}

using System.Runtime.CompilerServices;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters.Database;

/// <summary>The shared log from the view of a silo.</summary>
internal class SimulatedLog(SimulatedDatabase database, DatabaseLink link) : ILog
{
    private const int ChunkRows = 3;

    private SimulatedAppendLock? _appendLock;

    /// <inheritdoc/>
    public Guid Incarnation => database.Incarnation;

    /// <inheritdoc/>
    public bool IsShared => true;

    /// <inheritdoc/>
    public IAppendLock AppendLock => _appendLock ??= new SimulatedAppendLock(database, link, ReadNext);

    /// <inheritdoc/>
    public ValueTask<long> ReadFirstPositionAsync(CancellationToken cancellationToken) =>
        link.CallAsync(null, () => database.LastTrimmed.Position + 1);

    /// <inheritdoc/>
    public virtual ValueTask<LogTail> ReadTailAsync(CancellationToken cancellationToken) =>
        link.CallAsync(null, () => database.Tail, cancellationToken: cancellationToken);

    /// <inheritdoc/>
    public ValueTask<LogTail?> ReadTailAtAsync(long position, CancellationToken cancellationToken) =>
        link.CallAsync(null, () => TailAt(position), cancellationToken: cancellationToken);

    /// <inheritdoc/>
    public virtual async ValueTask<bool> AppendAsync(IReadOnlyList<LogRow> rows, LogTail expected)
    {
        // The sender can reuse its buffer while the statement is in flight.
        LogRow[] sent = [.. rows.Select(static each => each with { Body = each.Body.ToArray() })];
        var row = sent[^1];
        if (await link.CallAsync($"append of row {row.Position}", () => TryInsert(sent, expected), isAppend: true))
            return true;
        var (committed, lastTrimmed) = await link.CallAsync(
            $"look at row {row.Position}", () => (database.ReadAt(row.Position), database.LastTrimmed), isAppend: true);
        if (committed is { } other)
            return other.Checksum == row.Checksum;
        return row.Position > lastTrimmed.Position
            ? false
            : throw new LogHistoryChangedException($"the row at position {row.Position} was trimmed off");
    }

    /// <inheritdoc/>
    public async ValueTask ProbeCommitAsync()
    {
        try
        {
            await link.CallAsync("empty commit", static () => true, isAppend: true);
        }
        catch (LogOutcomeUnknownException e)
        {
            throw new LogUnavailableException(e.Message, e);
        }
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<LogRow> ReadAsync(
        LogTail after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var tail = await link.CallAsync(null, () => CheckPrefix(after));
        while (after.Position < tail.Position)
        {
            var last = after;
            var rows = await link.CallAsync(null, () => ReadChunk(last, tail.Position));
            foreach (var row in rows)
                yield return row;
            after = rows[^1].AsTail();
        }
    }

    /// <inheritdoc/>
    public ValueTask<long> FindFirstOfLastAsync(long bytes, CancellationToken cancellationToken) =>
        link.CallAsync(null, () => database.FindFirstOfLast(bytes));

    /// <inheritdoc/>
    public ValueTask<bool> TrimAsync(long firstKept, CancellationToken cancellationToken) =>
        link.CallAsync(null, () => database.Trim(firstKept));

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    protected SimulatedDatabase Database => database;

    /// <summary>Executes an append in the database.</summary>
    protected virtual bool TryInsert(LogRow[] rows, LogTail expected)
    {
        if (database.IsLockedByAnother(link))
            return false;
        database.Unlock(link);
        return database.TryInsert(rows, expected);
    }

    /// <summary>Reads the rows after a position in the database.</summary>
    protected virtual List<LogRow> Find(long position, long through) => database.ReadAfter(position, through, ChunkRows);

    /// <summary>Returns the tail of the log after verifying that it contains the applied row.</summary>
    protected virtual LogTail CheckPrefix(LogTail prefix)
    {
        var tail = database.Tail;
        if (prefix.Position > tail.Position)
            throw new LogHistoryChangedException($"the log ends at {tail.Position}, what was applied at {prefix.Position}");
        if (prefix.Position < database.LastTrimmed.Position)
            throw new LogHistoryChangedException($"what was applied ends at {prefix.Position}, which was trimmed off");
        if (prefix.Position > 0 && database.RowAt(prefix.Position)!.Value.Checksum != prefix.Checksum)
            throw new LogHistoryChangedException($"the row at position {prefix.Position} is not the one that was applied");
        return tail;
    }

    /// <summary>Verifies the checksums of rows. They do not match if the log was restored in the meantime.</summary>
    protected virtual void CheckChain(LogTail after, List<LogRow> rows)
    {
        var last = after;
        foreach (var row in rows)
        {
            if (last.Next(row.FirstZxid, row.LastZxid, row.Body).Checksum != row.Checksum)
            {
                CheckPrefix(after);
                throw new LogCorruptException($"the row at position {row.Position} does not match its checksum");
            }
            last = row.AsTail();
        }
    }

    private LogRange ReadNext(LogTail after)
    {
        var tail = CheckPrefix(after);
        if (tail.Position == after.Position)
            return new LogRange([], ReachesTail: true);
        var rows = ReadChunk(after, tail.Position);
        return new LogRange(rows, rows[^1].Position == tail.Position);
    }

    private List<LogRow> ReadChunk(LogTail after, long through)
    {
        var rows = Find(after.Position, through);
        if (rows.Count == 0 || database.LastTrimmed.Position > after.Position)
            throw new LogHistoryChangedException($"rows behind position {after.Position} were trimmed off");
        CheckChain(after, rows);
        return rows;
    }

    private LogTail? TailAt(long position) =>
        position < database.LastTrimmed.Position ? null
        : position == database.LastTrimmed.Position ? database.LastTrimmed
        : database.RowAt(position)?.AsTail();
}

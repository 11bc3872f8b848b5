using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Coordination.Engine.Checkpoint;

namespace Coordination.Storage.Sqlite;

/// <summary>Reads and checks the checkpoint's znodes on one thread per connection, while the caller's thread builds the
/// tree.</summary>
/// <remarks>The threads take turns to claim the next range of rows, and read their ranges concurrently. The caller receives the
/// ranges in the order of the claims, which is that of the paths.</remarks>
internal sealed class ZnodeReadAhead : IDisposable
{
    public const int RangeRows = ZnodeChunk.MaxRows;

    private const int ChunksPerThread = 3;

    private readonly CancellationTokenSource _ending;
    private readonly Lock _claimGate = new();
    // For each claimed range, its reader. It is bounded, because a claim needs an empty chunk.
    private readonly BlockingCollection<Reader> _claims = [];
    private readonly List<Reader> _readers = [];
    // The first path of the next range: empty for the first range, null after the last.
    private byte[]? _next = [];

    private ZnodeReadAhead(CancellationToken cancellationToken) =>
        _ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);

    /// <summary>Sends all znodes to a receiver, on the caller's thread. All connections must have an open transaction on the same
    /// state.</summary>
    /// <returns>The number of znodes.</returns>
    /// <exception cref="LogCorruptException">A row is damaged. Neither it nor later rows were sent.</exception>
    public static long Load(
        IEnumerable<SqliteDatabase> databases, ICheckpointReceiver receiver, CancellationToken cancellationToken)
    {
        using var ahead = new ZnodeReadAhead(cancellationToken);
        foreach (var database in databases)
            ahead._readers.Add(new Reader(ahead, database));
        long count = 0;
        foreach (var reader in ahead._claims.GetConsumingEnumerable(cancellationToken))
            count += reader.SendRange(receiver, cancellationToken);
        return count;
    }

    public void Dispose()
    {
        _ending.Cancel();
        foreach (var reader in _readers)
            reader.Dispose();
        _claims.Dispose();
        _ending.Dispose();
    }

    // Returns the first path of the range, or null if none is left.
    private byte[]? Claim(Reader reader)
    {
        lock (_claimGate)
        {
            if (_next is not { } first)
                return null;
            // Before the search, so that the caller receives its failure, and no other thread repeats it.
            _next = null;
            _claims.Add(reader, CancellationToken.None);
            _next = reader.FindNextRange(first);
            if (_next is null)
                _claims.CompleteAdding();
            return first;
        }
    }

    private sealed class Reader : IDisposable
    {
        private readonly SqliteDatabase _database;
        private readonly SqliteStatement _skip;
        private readonly SqliteStatement _rows;
        private readonly BlockingCollection<ZnodeChunk> _empty = [];
        private readonly BlockingCollection<(ZnodeChunk Chunk, bool EndsRange)> _full = [];
        private readonly Task _reading;

        public Reader(ZnodeReadAhead ahead, SqliteDatabase database)
        {
            _database = database;
            _skip = database.Prepare($"SELECT path FROM znode WHERE path >= ?1 ORDER BY path LIMIT 1 OFFSET {RangeRows}");
            _rows = database.Prepare($"SELECT {ZnodeChunk.Columns} FROM znode WHERE path >= ?1 ORDER BY path LIMIT {RangeRows}");
            for (int i = 0; i < ChunksPerThread; i++)
                _empty.Add(new ZnodeChunk(), CancellationToken.None);
            _reading = Task.Factory.StartNew(
                () => Read(ahead, ahead._ending.Token),
                CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }

        /// <returns>The number of znodes in this reader's next range.</returns>
        public int SendRange(ICheckpointReceiver receiver, CancellationToken cancellationToken)
        {
            int count = 0;
            foreach (var (chunk, endsRange) in _full.GetConsumingEnumerable(cancellationToken))
            {
                chunk.SendTo(receiver);
                count += chunk.Count;
                _empty.Add(chunk, CancellationToken.None);
                if (endsRange)
                    return count;
            }
            // A thread ends within a range only with an exception.
            _reading.GetAwaiter().GetResult();
            throw new UnreachableException();
        }

        /// <summary>Skips a range without decoding its rows. Its pages stay in the connection's cache.</summary>
        public byte[]? FindNextRange(byte[] first)
        {
            _skip.BindText(1, first);
            byte[]? next = _skip.Step() ? _skip.Bytes(0).ToArray() : null;
            _skip.Reset();
            return next is null || next.AsSpan().SequenceCompareTo(first) > 0 ? next : throw Unsorted(next);
        }

        /// <summary>Waits for the thread, which must be cancelled: the caller uses the connection again.</summary>
        public void Dispose()
        {
            Task.WaitAny([_reading], CancellationToken.None);
            // A failure in a range that the caller has not reached does not matter.
            _ = _reading.Exception;
            _skip.Dispose();
            _rows.Dispose();
            _empty.Dispose();
            _full.Dispose();
        }

        private void Read(ZnodeReadAhead ahead, CancellationToken cancellationToken)
        {
            try
            {
                while (_empty.Take(cancellationToken) is var chunk && ahead.Claim(this) is { } first)
                {
                    _rows.BindText(1, first);
                    bool hasMore = chunk.Fill(_rows);
                    // In a damaged table, a search can end at another row than the one that the previous range has reached.
                    if (first.Length > 0 && !chunk.StartsWith(first))
                        throw Unsorted(first);
                    while (hasMore)
                    {
                        _full.Add((chunk, false), CancellationToken.None);
                        chunk = _empty.Take(cancellationToken);
                        hasMore = chunk.Fill(_rows);
                    }
                    _rows.Reset();
                    _full.Add((chunk, true), CancellationToken.None);
                }
            }
            finally
            {
                _full.CompleteAdding();
            }
        }

        private LogCorruptException Unsorted(byte[] path) =>
            new($"{_database.Path}: the table znode is damaged: its rows are not sorted at {Encoding.UTF8.GetString(path)}");
    }
}

using Coordination.Migration.Files;

namespace Coordination.Migration.Replaying;

/// <summary>Sorts the znodes of a snapshot by path. Those that exceed a chunk of memory are in temporary files.</summary>
/// <remarks>ZooKeeper writes siblings in the order of a hash table. A database is filled several times faster in the order of its
/// keys.</remarks>
internal sealed class ZnodeSorter(int chunkLength = 64 << 20) : IDisposable
{
    private const int ReadBufferLength = 256 << 10;

    private readonly List<Row> _rows = [];
    private readonly List<SortedChunk> _chunks = [];
    private byte[] _chunk = new byte[64 << 10];
    private int _length;

    /// <summary>Adds a <see cref="SnapshotRecord"/>.</summary>
    public void Add(ReadOnlySpan<byte> record)
    {
        if (_length > 0 && _length + record.Length > chunkLength)
            SortChunk(TemporaryFile.Create());
        if (_chunk.Length - _length < record.Length)
            Array.Resize(ref _chunk, (int)Math.Min(Array.MaxLength, Math.Max(_chunk.Length * 2L, (long)_length + record.Length)));
        record.CopyTo(_chunk.AsSpan(_length));
        _rows.Add(new Row(_length, record.Length));
        _length += record.Length;
    }

    /// <summary>Returns all records in the order of their paths. They can be read once.</summary>
    public IEnumerable<byte[]> Read()
    {
        SortChunk(_chunks.Count == 0 ? new MemoryStream(_length) : TemporaryFile.Create());
        _chunk = [];
        var queue = new PriorityQueue<SortedChunk, SortedChunk>(_chunks.Count, SortedChunk.ByPath);
        foreach (var chunk in _chunks)
        {
            if (chunk.MoveNext())
                queue.Enqueue(chunk, chunk);
        }
        while (queue.TryDequeue(out var next, out _))
        {
            yield return next.Current.ToArray();
            if (next.MoveNext())
                queue.Enqueue(next, next);
        }
    }

    public void Dispose()
    {
        foreach (var chunk in _chunks)
            chunk.Dispose();
    }

    private void SortChunk(Stream destination)
    {
        var sorted = new SortedChunk(destination, ReadBufferLength);
        _chunks.Add(sorted);
        _rows.Sort(new ByPath(_chunk));
        foreach (var row in _rows)
            destination.Write(_chunk, row.Start, row.Length);
        destination.Position = 0;
        _rows.Clear();
        _length = 0;
    }

    private readonly record struct Row(int Start, int Length);

    private sealed class ByPath(byte[] chunk) : IComparer<Row>
    {
        public int Compare(Row x, Row y) => PathOf(x).SequenceCompareTo(PathOf(y));

        private ReadOnlySpan<byte> PathOf(Row row) => SnapshotRecord.PathOf(chunk.AsSpan(row.Start, row.Length));
    }

    private sealed class SortedChunk(Stream stream, int bufferLength) : IDisposable
    {
        private readonly RecordInput _input = new(stream, "a temporary file", bufferLength);
        private int _length;

        public static Comparer<SortedChunk> ByPath { get; } = Comparer<SortedChunk>.Create(
            static (one, other) => SnapshotRecord.PathOf(one.Current).SequenceCompareTo(SnapshotRecord.PathOf(other.Current)));

        public ReadOnlySpan<byte> Current => _input.Peek(_length);

        public bool MoveNext()
        {
            _input.Take(_length);
            _length = _input.Peek(1).IsEmpty ? 0 : SnapshotRecord.MeasureNext(_input);
            return _length > 0;
        }

        public void Dispose() => _input.Dispose();
    }
}

using Coordination.Storage;

namespace Coordination.Server.Backups;

/// <summary>The writes of clients that the copies of a continuous backup lack. Thread-safe.</summary>
/// <remarks>The replica adds a write when it applies the row, and only a successful copy removes it. So the age rises whatever
/// hangs in between. For the same reason, no thread may wait for the folder or the log while it holds this lock.</remarks>
internal sealed class UncopiedWrites(Replica replica, TimeProvider time)
{
    // Further writes extend the last range, and then seem older than they are.
    private const int MaxRanges = 4096;

    private readonly Lock _lock = new();
    private readonly List<Rows> _ranges = [];
    private readonly long _created = time.GetTimestamp();
    // Null unless this silo records changes.
    private TimeSpan? _started;
    // Whether the writes from before the start were added. Until then, any of them can be uncopied.
    private bool _hasEarlierWrites;
    // Whether the next write extends the last range.
    private bool _isOpen;

    /// <summary>The age of the oldest write; zero if there is none.</summary>
    public TimeSpan Age => Read().Max(range => (TimeSpan?)(Now - range.Time)) ?? TimeSpan.Zero;

    /// <summary>For how long this silo has been recording changes.</summary>
    public TimeSpan RecordingFor
    {
        get
        {
            lock (_lock)
                return Now - _started ?? TimeSpan.Zero;
        }
    }

    /// <summary>The zxid from which on the copies lack writes: 0 if that is unknown, and null if they lack none.</summary>
    public long? FirstZxid => Read().Min(static range => (long?)range.Zxid);

    // Not the wall clock, which can be set.
    private TimeSpan Now => time.GetElapsedTime(_created);

    public bool HasAnyThrough(long position) => Read().Exists(range => range.First <= position);

    public bool Contains(long position) => Read().Exists(range => range.First <= position && position <= range.Last);

    public void Start()
    {
        lock (_lock)
        {
            if (_started is not null)
                return;
            _started = Now;
            replica.RowApplied += OnRowApplied;
        }
    }

    public void Stop()
    {
        lock (_lock)
        {
            replica.RowApplied -= OnRowApplied;
            _ranges.Clear();
            (_started, _hasEarlierWrites, _isOpen) = (null, false, false);
        }
    }

    /// <summary>Adds rows that were found in the log or in the folder.</summary>
    /// <param name="first">The position of the first row.</param>
    /// <param name="last">The position of the last row.</param>
    /// <param name="zxid">The first zxid; 0 if it is unknown.</param>
    /// <param name="written">The time of the first write. A time in the future counts as now.</param>
    public void Add(long first, long last, long zxid, DateTimeOffset written)
    {
        var age = TimeSpan.FromTicks(Math.Max(0, (time.GetUtcNow() - written).Ticks));
        lock (_lock)
        {
            Append(new Rows(first, last, zxid, Now - age), extendsLast: false);
            _isOpen = false;
        }
    }

    /// <summary>Declares that the oldest uncopied write from before the start was added, or that there is none.</summary>
    public void CompleteEarlierWrites()
    {
        lock (_lock)
            _hasEarlierWrites = true;
    }

    /// <summary>Called where a file ends, so that later writes get an age of their own.</summary>
    public void EndRange()
    {
        lock (_lock)
            _isOpen = false;
    }

    public void RemoveThrough(long position)
    {
        lock (_lock)
        {
            _isOpen = _isOpen && _ranges[^1].Last > position;
            _ranges.RemoveAll(range => range.Last <= position);
            for (int i = 0; i < _ranges.Count; i++)
                _ranges[i] = _ranges[i] with { First = Math.Max(_ranges[i].First, position + 1) };
        }
    }

    private void OnRowApplied(LogRow row)
    {
        if (ClientWrites.FindFirst(row) is null)
            return;
        lock (_lock)
        {
            if (_started is null)
                return;
            Append(new Rows(row.Position, row.Position, row.FirstZxid, Now), extendsLast: _isOpen);
            _isOpen = true;
        }
    }

    private void Append(Rows rows, bool extendsLast)
    {
        if (extendsLast || _ranges.Count == MaxRanges)
            _ranges[^1] = _ranges[^1].Join(rows);
        else
            _ranges.Add(rows);
    }

    private List<Rows> Read()
    {
        lock (_lock)
            return _started is { } started && !_hasEarlierWrites ? [new Rows(0, 0, 0, started), .. _ranges] : [.. _ranges];
    }

    private readonly record struct Rows(long First, long Last, long Zxid, TimeSpan Time)
    {
        public Rows Join(Rows other) => new(
            Math.Min(First, other.First), Math.Max(Last, other.Last), Math.Min(Zxid, other.Zxid),
            Time < other.Time ? Time : other.Time);
    }
}

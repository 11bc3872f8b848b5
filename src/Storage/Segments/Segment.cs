using Coordination.Engine;

namespace Coordination.Storage.Segments;

/// <summary>An open segment file with a sparse index of its frames. It is thread-safe.</summary>
/// <remarks>Positions ascend within a segment, because a truncation begins a new one. A number is used for one segment only, so a
/// recycled file has another marker.</remarks>
internal sealed class Segment(SegmentFolder folder, long number, StoredFile file) : IDisposable
{
    // An entry has 24 bytes, so 1 GB of log needs less than 1 MB.
    private const int BytesPerIndexEntry = 32 << 10;

    // Guards _index and _isIndexed. A reader holds it while it indexes a segment that is no longer written.
    private readonly Lock _gate = new();
    private readonly List<FramePlace> _index = [];
    private bool _isIndexed;
    private long _length = file.ReadLength();

    public long Number => number;

    public StoredFile File => file;

    /// <summary>The first 8 bytes of each frame.</summary>
    public long Marker { get; } = folder.File.Salt + number;

    /// <summary>The place of the first frame. The segment hides all rows from this position on in earlier segments.</summary>
    public FramePlace Start { get; set; }

    /// <summary>The length of the file, including the room for further frames.</summary>
    public long Length
    {
        get => Volatile.Read(ref _length);
        set => Volatile.Write(ref _length, value);
    }

    /// <summary>Adds a frame to the index. The caller adds all frames of this segment, in their order.</summary>
    public void Index(FramePlace frame)
    {
        lock (_gate)
        {
            _isIndexed = true;
            Add(frame);
        }
    }

    /// <summary>Finds a frame shortly before the first one that is too late, or the first frame.</summary>
    public FramePlace Seek(Predicate<FramePlace> isTooLate)
    {
        lock (_gate)
        {
            if (!_isIndexed)
                IndexAll();
            int late = _index.FindIndex(isTooLate);
            int found = (late < 0 ? _index.Count : late) - 1;
            return found < 0 ? Start : _index[found];
        }
    }

    public void Dispose() => file.Dispose();

    private void IndexAll()
    {
        _index.Clear();
        using var reader = new FrameReader(this);
        for (var next = reader.Find(0); next is { } frame; next = reader.Find(frame.End))
            Add(FramePlace.Of(frame));
        _isIndexed = true;
    }

    private void Add(FramePlace frame)
    {
        Invariant.Check(_index.Count == 0 || frame.Offset >= _index[^1].Offset, "frames are indexed out of order");
        if (_index.Count == 0 || frame.Offset >= _index[^1].Offset + BytesPerIndexEntry)
            _index.Add(frame);
    }
}

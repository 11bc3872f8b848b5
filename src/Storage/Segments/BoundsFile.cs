using Coordination.Engine;

namespace Coordination.Storage.Segments;

/// <summary>Where a log begins, and how far it reaches at least.</summary>
/// <param name="Trimmed">The last trimmed row.</param>
/// <param name="FirstSegment">The first segment that the log needs. Files with lower numbers are spares.</param>
/// <param name="LastSegment">A segment that the log has begun.</param>
/// <param name="End">An offset in that segment, up to which all frames were flushed.</param>
internal sealed record LogBounds(LogTail Trimmed, long FirstSegment, long LastSegment, long End)
{
    public bool Covers(long segment, long end) => segment < LastSegment || (segment == LastSegment && end <= End);
}

/// <summary>The file with the <see cref="LogBounds"/>. It is thread-safe.</summary>
/// <remarks>One block can hold dozens of acknowledged frames. Without this file, the loss of the last block would look like a torn
/// write. The file has two slots in different blocks, which are overwritten in turn. So a torn update leaves the previous bounds,
/// and a trim needs no free space.</remarks>
internal sealed class BoundsFile : IDisposable
{
    private const int SlotDistance = 4096;
    private const int SlotLength = 72;

    private readonly StoredFile _file;
    private readonly long _salt;
    // Guards the replacement of _bounds and _updates, and is held during the flush.
    private readonly Lock _gate = new();
    private volatile LogBounds _bounds;
    private volatile bool _isInherited = true;
    private long _updates;

    private BoundsFile(StoredFile file, long salt, LogBounds bounds, long updates) =>
        (_file, _salt, _bounds, _updates) = (file, salt, bounds, updates);

    public LogBounds Bounds => _bounds;

    /// <summary>Whether the latest slot was written before this file was opened.</summary>
    public bool IsInherited => _isInherited;

    /// <summary>Creates and flushes the file. The caller flushes its name.</summary>
    public static void Create(SegmentFolder folder, LogBounds bounds)
    {
        using var created = new BoundsFile(StoredFile.Create(folder.BoundsPath), folder.File.Salt, bounds, updates: 0);
        created.WriteSlot(0, bounds);
        created.WriteSlot(1, bounds);
        created.Flush();
    }

    /// <returns>Null if the file is missing, or if both slots are damaged.</returns>
    public static BoundsFile? Open(SegmentFolder folder, FileAccess access)
    {
        if (StoredFile.Open(folder.BoundsPath, access) is not { } file)
            return null;
        BoundsFile? latest = null;
        try
        {
            BoundsFile?[] slots = [ReadSlot(file, folder.File.Salt, offset: 0), ReadSlot(file, folder.File.Salt, SlotDistance)];
            latest = slots.MaxBy(static slot => slot?._updates ?? -1);
            return latest;
        }
        finally
        {
            if (latest is null)
                file.Dispose();
        }
    }

    /// <summary>Records durably that the frames of a view were flushed, and optionally a trim.</summary>
    /// <param name="view">A view of the log, which can be older than the stored bounds.</param>
    /// <param name="trim">The last trimmed row and the first needed segment; null to keep them.</param>
    /// <exception cref="LogUnavailableException">The disk is full, and its file system does not overwrite in place.</exception>
    public void Update(LogView view, (LogTail Last, long FirstSegment)? trim = null)
    {
        lock (_gate)
        {
            var bounds = _bounds;
            if (!bounds.Covers(view.Last.Number, view.End))
                bounds = bounds with { LastSegment = view.Last.Number, End = view.End };
            if (trim is var (last, firstSegment))
                bounds = bounds with { Trimmed = last, FirstSegment = firstSegment };
            Invariant.Check(bounds.Trimmed.Position >= _bounds.Trimmed.Position, "a trim is undone");
            Invariant.Check(bounds.FirstSegment <= bounds.LastSegment, "the last segment is released");

            WriteSlot(_updates + 1, bounds);
            Flush();
            _updates++;
            _bounds = bounds;
            _isInherited = false;
        }
    }

    public void Flush() => _file.Flush();

    public void Dispose() => _file.Dispose();

    private static BoundsFile? ReadSlot(StoredFile file, long salt, long offset)
    {
        Span<byte> slot = stackalloc byte[SlotLength];
        using var fields = HashedRecord.Open(slot[..file.Read(slot, offset)], salt);
        if (fields is null)
            return null;
        long updates = fields.ReadInt64();
        var trimmed = new LogTail(fields.ReadInt64(), fields.ReadInt64(), new UInt128(fields.ReadUInt64(), fields.ReadUInt64()));
        var bounds = new LogBounds(trimmed, fields.ReadInt64(), fields.ReadInt64(), fields.ReadInt64());
        return new BoundsFile(file, salt, bounds, updates);
    }

    private void WriteSlot(long updates, LogBounds bounds)
    {
        byte[] slot = HashedRecord.Create(_salt, fields =>
        {
            fields.Write(updates);
            fields.Write(bounds.Trimmed.Position);
            fields.Write(bounds.Trimmed.LastZxid);
            fields.Write((ulong)(bounds.Trimmed.Checksum >> 64));
            fields.Write((ulong)bounds.Trimmed.Checksum);
            fields.Write(bounds.FirstSegment);
            fields.Write(bounds.LastSegment);
            fields.Write(bounds.End);
        });
        _file.Write([slot], updates % 2 * SlotDistance);
    }
}

using Coordination.Storage.Folders;

namespace Coordination.Storage.Segments;

/// <summary>Finds the end of a log, and tells a torn write from damage. It changes nothing. Starts, commands and the verifier all
/// use it.</summary>
/// <remarks>
/// <para>The rules follow from two promises of the <see cref="SegmentWriter"/>. It writes a frame only when all earlier frames are
/// flushed, and the bounds cover only flushed frames.</para>
/// <code>
///     finding                                                     verdict
///  1  The bounds are missing, or both of their slots are invalid. damage
///  2  A segment within the bounds is missing, or has no frame.    damage
///  3  Such a segment precedes one that has a frame.               damage
///  4  A segment has a frame, but not at its beginning.            damage
///  5  An invalid head of the last segment precedes a valid one.   damage
///  6  The last frame has an invalid body, within the bounds.      damage
///  7  The last frame has an invalid body, after the bounds.       torn: the log ends before it
///  8  The log ends before its bounds.                             damage
///  9  A file after the bounds has no frame, or only a torn one.   spare
/// 10  A read fails.                                               neither: the caller gets the error
/// </code>
/// <para>Other frames are verified when they are read. The callers also report a log that ends before its checkpoint or its commit
/// position. After a kill, damage to the frames of the last second can look like a torn write.</para>
/// </remarks>
internal sealed class LogRecovery : IDisposable
{
    private readonly List<Segment> _segments = [];

    private LogRecovery(SegmentFolder folder) => Folder = folder;

    public SegmentFolder Folder { get; }

    /// <summary>Null only with <see cref="Damage"/>.</summary>
    public BoundsFile? BoundsFile { get; private set; }

    /// <summary>The rows. With <see cref="Damage"/>, some of them cannot be read.</summary>
    public LogView View { get; private set; } = null!;

    public LogState State { get; private set; } = LogState.Standalone;

    /// <summary>The offset of the last frame, which may be only in the page cache unless the bounds cover it.</summary>
    public long LastFrame { get; private set; }

    /// <summary>The first damage that was found; null if there is none.</summary>
    public LogCorruptException? Damage { get; private set; }

    /// <exception cref="LogCorruptException">A read has failed.</exception>
    /// <exception cref="DataFolderException">A file cannot be opened.</exception>
    public static LogRecovery Run(SegmentFolder folder, FileAccess access)
    {
        var recovery = new LogRecovery(folder);
        try
        {
            recovery.Recover(access);
            return recovery;
        }
        catch
        {
            recovery.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        BoundsFile?.Dispose();
        _segments.ForEach(static segment => segment.Dispose());
    }

    private void Recover(FileAccess access)
    {
        // First, so that a running silo can only be further than these bounds.
        BoundsFile = BoundsFile.Open(Folder, access);
        if (BoundsFile is null)
            Report(Directory.Exists(Folder.Path) ? $"{Folder.BoundsPath} is missing or damaged" : $"{Folder.Path} is missing");
        var bounds = BoundsFile?.Bounds ?? new LogBounds(default, FirstSegment: 1, LastSegment: 0, End: 0);

        OpenSegments(bounds, access);
        var end = FindEnd(bounds);
        if (_segments is [.., var last] && last.Number == bounds.LastSegment && end.Offset < bounds.End)
            Report($"{last.File.Path} is damaged: rows or votes after position {end.Position - 1} are lost");

        var tail = new LogTail(Math.Max(end.Position - 1, bounds.Trimmed.Position), LastZxid: 0, Checksum: 0);
        View = new LogView(Folder.Path, [.. _segments], bounds.Trimmed, tail, end.Offset, end.BytesBefore);
        try
        {
            View = View with { Tail = View.FindTail(tail.Position)!.Value };
        }
        catch (LogCorruptException failure) when (DiskDamage.IsCauseOf(failure))
        {
            Damage ??= failure;
        }
    }

    private void OpenSegments(LogBounds bounds, FileAccess access)
    {
        long expected = bounds.FirstSegment;
        foreach (long number in Folder.ListNumbers().Where(number => number >= bounds.FirstSegment))
        {
            if (!TryAddSegment(number, access))
                continue;
            if (number != expected)
                ReportMissing(expected);
            expected = number + 1;
        }
        if (expected <= bounds.LastSegment)
            ReportMissing(expected);
    }

    private bool TryAddSegment(long number, FileAccess access)
    {
        if (StoredFile.Open(Folder.PathOf(number), access) is not { } file)
            return false;
        var segment = new Segment(Folder, number, file);
        _segments.Add(segment);
        using var reader = new FrameReader(segment);
        if (reader.Find(0) is not { } first)
        {
            RemoveLast();
            return false;
        }
        if (first.Offset != 0)
            Report($"{file.Path} is damaged: rows or votes before position {first.FirstPosition} are lost");
        segment.Start = FramePlace.Of(first);
        return true;
    }

    private FramePlace FindEnd(LogBounds bounds)
    {
        // The predecessor of a torn segment can also end with a torn frame, which an earlier power failure has left.
        while (_segments.Count > 0)
        {
            var end = ScanLast(bounds);
            if (end.Offset > 0)
                return end;
            RemoveLast();
        }
        return default;
    }

    private FramePlace ScanLast(LogBounds bounds)
    {
        var segment = _segments[^1];
        using var reader = new FrameReader(segment);
        // The log as of the last frame, and as of the frame before it.
        var current = (End: segment.Start, LastFrame: 0L, State: Array.Empty<byte>());
        var previous = current;
        while (reader.Find(current.End.Offset) is { } frame)
        {
            if (FramePlace.Of(frame) != current.End)
                Report($"{segment.File.Path} is damaged: rows or votes after position {current.End.Position - 1} are lost");
            segment.Index(FramePlace.Of(frame));
            previous = current;
            current = (FramePlace.After(frame), frame.Offset, frame.State.IsEmpty ? current.State : frame.State.ToArray());
        }

        // A new reader, because a running silo can have completed the frame meanwhile.
        using var again = new FrameReader(segment);
        if ((again.Read(current.LastFrame) is { } last ? again.FindInvalidRow(last) : previous.End.Position) is { } invalid)
        {
            if (!bounds.Covers(segment.Number, current.End.Offset))
                current = previous;
            else
                Damage ??= LogErrors.Damaged(segment.File.Path, invalid);
        }
        LastFrame = current.LastFrame;
        if (current.State.Length > 0)
            State = Decode(current.State, segment);
        return current.End;
    }

    private static LogState Decode(byte[] state, Segment segment)
    {
        try
        {
            return LogState.Decode(state);
        }
        catch (Exception failure) when (failure is IOException or FormatException)
        {
            throw new LogCorruptException($"{segment.File.Path} has a state in an unknown format", failure);
        }
    }

    private void RemoveLast()
    {
        _segments[^1].Dispose();
        _segments.RemoveAt(_segments.Count - 1);
    }

    private void ReportMissing(long number) => Report(File.Exists(Folder.PathOf(number))
        ? $"{Folder.PathOf(number)} is damaged: it has no valid frame"
        : $"{Folder.PathOf(number)} is missing. If you still have the file, put it back");

    private void Report(string damage) => Damage ??= new LogCorruptException(damage);
}

using Coordination.Engine;
using Coordination.Storage.Disks;

namespace Coordination.Storage.Segments;

/// <summary>Changes the files of a log in an order in which a power failure at any point loses nothing that was
/// acknowledged.</summary>
/// <remarks>
/// <code>
/// append       Write one frame after the last one, and flush it.
/// new segment  Flush its name. Write and flush its first frame, with the state. Then record it in the bounds.
/// truncation   Begin a new segment whose first row has an earlier position.
/// trim         Record it in the bounds. Then release the segments that have only trimmed rows.
/// </code>
/// The caller holds one lock for all methods except <see cref="Confirm"/>, <see cref="RecordTrim"/> and <see cref="PrepareSpare"/>.
/// </remarks>
internal sealed class SegmentWriter(LogRecovery recovered, LogOptions options)
{
    // Larger frames hardly gain from a file that is filled with zeros.
    private const int MaxSmallFrame = 64 << 10;
    // Without a successor, a segment grows to at most so many times its usual length. No trim can release a part of it.
    private const int MaxGrowth = 4;

    private readonly BoundsFile _bounds = recovered.BoundsFile!;
    private readonly FrameWriter _frames = new();
    private volatile LogView _view = recovered.View;
    private volatile LogState _state = recovered.State;
    // A moving average of the lengths of frames.
    private long _usualFrame;

    public SegmentFolder Folder { get; } = recovered.Folder;

    public LogView View => _view;

    public LogState State => _state;

    public SpareSegments Spares { get; } = new(recovered.Folder, options, recovered.View.Last.Number + 1);

    /// <summary>Whether the last segment is half full.</summary>
    public bool NeedsSpare => _view is var view && 2 * view.End >= view.Last.Length;

    /// <summary>Creates the segments of a new log durably, except for the name of their folder.</summary>
    public static void Create(SegmentFolder folder, LogTail trimmed, IReadOnlyList<LogRow> rows, LogState state, LogOptions options)
    {
        PrivateFiles.CreateFolder(folder.Path);
        using var file = StoredFile.Create(folder.PathOf(1));
        file.WriteZeros(0, options.MinSegmentLength);
        var start = new FramePlace(Offset: 0, trimmed.Position + 1, BytesBefore: 0);
        var end = new FrameWriter().Write(new Segment(folder, 1, file), start, rows, state.Encode(), options.Reserve);
        BoundsFile.Create(folder, new LogBounds(trimmed, FirstSegment: 1, LastSegment: 1, end.Offset));
        folder.Flush();
    }

    /// <summary>Makes durable what the recovery has found. A killed process can have left it only in the page cache.</summary>
    public void TakeOver(long lastFrame)
    {
        var view = _view;
        long[] numbers = [.. Folder.ListNumbers()];
        // Otherwise a later write to the file could complete a torn first frame, which would hide the rows written until then.
        foreach (long number in numbers.Where(number => number > view.Last.Number))
            File.Delete(Folder.PathOf(number));
        Folder.Flush();

        // The latest slot becomes durable before the other one is overwritten, and before a segment of its trim is released.
        _bounds.Flush();
        if (!_bounds.Bounds.Covers(view.Last.Number, view.End))
        {
            Rewrite(view.Last.File, lastFrame, view.End);
            UpdateBounds();
        }
        long[] spares = Array.FindAll(numbers, number => number < view.Segments[0].Number);
        if (spares.Length > SpareSegments.MaxReleased)
            RenewBounds();
        foreach (long number in spares)
            Spares.Release(number, new FileInfo(Folder.PathOf(number)).Length);
    }

    /// <summary>Writes and flushes one frame.</summary>
    /// <param name="rows">Consecutive rows, which replace all rows from the first position on.</param>
    /// <param name="state">The new state; null to keep it.</param>
    /// <exception cref="LogUnavailableException">Nothing was changed.</exception>
    public void Write(IReadOnlyList<LogRow> rows, LogState? state)
    {
        var view = _view;
        long position = rows.Count > 0 ? rows[0].Position : view.Tail.Position + 1;
        Invariant.Check(position > view.Trimmed.Position && position <= view.Tail.Position + 1, "a frame leaves a gap");
        RenewBounds();
        bool truncates = position <= view.Tail.Position;
        byte[] encoded = state?.Encode() ?? [];
        int reserve = rows.Count == 0 && state is not null ? 0 : options.Reserve;
        long length = FrameWriter.Measure(rows, encoded.Length);
        Volatile.Write(ref _usualFrame, _usualFrame + ((length - _usualFrame) / 8));

        if (truncates || view.End + length + reserve > view.Last.Length)
        {
            try
            {
                BeginSegment(new FramePlace(Offset: 0, position, view.CountBytesBefore(position)), rows, state ?? _state);
                return;
            }
            catch (LogUnavailableException) when (!truncates && view.End < (long)MaxGrowth * options.MaxSegmentLength)
            {
                // The disk can have room for this frame, although it has no room or no inode for a segment.
            }
        }
        var end = _frames.Write(view.Last, new FramePlace(view.End, position, view.Bytes), rows, encoded, reserve);
        Publish(view.Segments, end, rows, state ?? _state);
    }

    /// <summary>Records the end of the log in the bounds, unless they have it.</summary>
    public void Confirm()
    {
        var view = _view;
        if (!_bounds.Bounds.Covers(view.Last.Number, view.End))
            UpdateBounds();
    }

    /// <inheritdoc cref="SpareSegments.Prepare"/>
    public void PrepareSpare() => Spares.Prepare(_view.Bytes, fills: Volatile.Read(ref _usualFrame) <= MaxSmallFrame);

    /// <inheritdoc cref="SpareSegments.DeleteAll"/>
    public void DeleteSpares()
    {
        RenewBounds();
        Spares.DeleteAll();
    }

    /// <summary>Makes a trim durable. Appends can continue meanwhile, but no other trim.</summary>
    /// <exception cref="LogUnavailableException">Nothing was changed.</exception>
    public void RecordTrim(LogTail last)
    {
        var view = _view;
        _bounds.Update(view, (last, view.Segments[view.IndexOf(last.Position + 1)].Number));
    }

    /// <summary>Hides the rows of the recorded trim from readers.</summary>
    /// <returns>The segments that can be released.</returns>
    public Segment[] PublishTrim()
    {
        var (view, bounds) = (_view, _bounds.Bounds);
        int count = (int)(bounds.FirstSegment - view.Segments[0].Number);
        _view = view with { Segments = view.Segments[count..], Trimmed = bounds.Trimmed };
        return view.Segments[..count];
    }

    public void Close(bool hasFailed)
    {
        Spares.Close(hasFailed);
        _bounds.Dispose();
        Array.ForEach(_view.Segments, static segment => segment.Dispose());
    }

    // After a failed flush, the kernel can keep the pages as clean, and would not write them for a flush alone.
    private static void Rewrite(StoredFile file, long start, long end)
    {
        byte[] frame = new byte[end - start];
        if (file.Read(frame, start) < frame.Length)
            throw new LogCorruptException($"{file.Path} was shortened during the start");
        try
        {
            file.Write([frame], start);
        }
        catch (LogUnavailableException)
        {
            // The file system does not overwrite in place, and is full. The silo must start, to serve reads and to make room.
        }
        file.Flush();
    }

    private void BeginSegment(FramePlace start, IReadOnlyList<LogRow> rows, LogState state)
    {
        var view = _view;
        FramePlace end = default;
        var segment = Spares.Begin(view.Bytes, next => end = _frames.Write(next, start, rows, state.Encode(), options.Reserve));
        Invariant.Check(segment.Number == view.Last.Number + 1, "the numbers of the segments have a gap");
        Publish([.. view.Segments, segment], end, rows, state);

        // Before the acknowledgement, so that the loss of this file never looks like a shorter log.
        UpdateBounds();
        ReturnUnused(view.Last, view.End);
    }

    // Otherwise each truncation could keep the room of a whole segment, which the retention does not count.
    private static void ReturnUnused(Segment segment, long end)
    {
        if (end >= segment.Length / 2)
            return;
        try
        {
            segment.File.SetLength(end);
            segment.Length = end;
        }
        catch (IOException)
        {
            // The room returns with the trim of the segment.
        }
    }

    private void Publish(Segment[] segments, FramePlace end, IReadOnlyList<LogRow> rows, LogState state)
    {
        var view = _view;
        var tail = rows.Count > 0 ? rows[^1].AsTail() : view.Tail;
        Invariant.Check(end.Position == tail.Position + 1, "the rows of a frame are not consecutive");
        _view = view with { Segments = segments, Tail = tail, End = end.Offset, Bytes = end.BytesBefore };
        _state = state;
    }

    // The flush of the inherited bounds can have failed, so they are written again before the first change relies on them. The
    // start does not do that, because a start that is rejected later must leave the folder as it was.
    private void RenewBounds()
    {
        if (_bounds.IsInherited)
            UpdateBounds();
    }

    private void UpdateBounds()
    {
        try
        {
            _bounds.Update(_view);
        }
        catch (LogUnavailableException)
        {
            // The frames are durable. The bounds only reveal later damage to them, and the next update catches up.
        }
    }
}

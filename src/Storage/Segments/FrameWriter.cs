namespace Coordination.Storage.Segments;

/// <summary>Writes and flushes single frames. It is not thread-safe.</summary>
internal sealed class FrameWriter
{
    private readonly List<ReadOnlyMemory<byte>> _parts = [];
    private byte[] _head = new byte[4096];

    public static long Measure(IReadOnlyList<LogRow> rows, int stateLength)
    {
        long length = Frame.HeaderLength + stateLength;
        for (int i = 0; i < rows.Count; i++)
            length += Frame.EntryLength + rows[i].Body.Length;
        return length;
    }

    /// <summary>Writes a frame, and extends the file if necessary.</summary>
    /// <param name="segment">The last segment, or its successor.</param>
    /// <param name="place">The place after the segment's last frame.</param>
    /// <param name="rows">The rows.</param>
    /// <param name="state">The encoded state; empty for none.</param>
    /// <param name="reserve">The bytes that the file must have after the frame.</param>
    /// <returns>The place after the frame.</returns>
    /// <exception cref="LogUnavailableException">The disk is full. No recovery finds the frame.</exception>
    /// <exception cref="LogCorruptException">The disk has failed. A recovery may find the frame.</exception>
    public FramePlace Write(Segment segment, FramePlace place, IReadOnlyList<LogRow> rows, ReadOnlySpan<byte> state, int reserve)
    {
        int headLength = Frame.HeaderLength + (rows.Count * Frame.EntryLength) + state.Length;
        if (_head.Length < headLength)
            _head = new byte[2 * headLength];
        Frame.WriteHead(_head.AsSpan(0, headLength), segment.Marker, place, rows, state);
        var frame = new Frame(place.Offset, _head.AsMemory(0, headLength));

        // Before the frame, which must not take the last room from the reserve.
        segment.File.WriteZeros(Math.Max(segment.Length, frame.End), frame.End + reserve);
        _parts.Add(_head.AsMemory(0, headLength));
        for (int i = 0; i < rows.Count; i++)
            _parts.Add(rows[i].Body);
        try
        {
            segment.File.Write(_parts, place.Offset);
        }
        catch (LogUnavailableException)
        {
            // The file can have had the missing bytes already, such as the zeros at the end of a value. A recovery would find
            // such a frame, so it must not be reported as rejected.
            if (!IsComplete(segment, frame))
                throw;
        }
        finally
        {
            _parts.Clear();
        }
        segment.File.Flush();

        segment.Length = Math.Max(segment.Length, frame.End + reserve);
        if (place.Offset == 0)
            segment.Start = place;
        segment.Index(place);
        return FramePlace.After(frame);
    }

    private bool IsComplete(Segment segment, in Frame frame)
    {
        byte[] stored = new byte[_parts[0].Length];
        using var reader = new FrameReader(segment);
        return segment.File.Read(stored, frame.Offset) == stored.Length && _parts[0].Span.SequenceEqual(stored)
            && reader.FindInvalidRow(frame) is null;
    }
}

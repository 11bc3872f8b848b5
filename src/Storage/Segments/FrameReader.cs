using System.Buffers;
using System.Buffers.Binary;
using Coordination.Engine;

namespace Coordination.Storage.Segments;

/// <summary>Reads the frames of one segment through a buffer. A frame is valid until the next one is read. It is not
/// thread-safe.</summary>
internal sealed class FrameReader(Segment segment) : IDisposable
{
    private const int BufferLength = 64 << 10;

    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(BufferLength);
    // The part of the file that is in the buffer.
    private long _start;
    private int _length;

    public Segment Segment => segment;

    /// <summary>Reads the frame at an offset; null if no valid head is there.</summary>
    public Frame? Read(long offset)
    {
        var header = Load(offset, Frame.HeaderLength).Span;
        if (header.Length < Frame.HeaderLength || BinaryPrimitives.ReadInt64LittleEndian(header) != segment.Marker)
            return null;
        long length = Frame.ReadHeadLength(header);
        if (length > Math.Max(BufferLength, Math.Min(segment.Length, Array.MaxLength)))
            return null;
        var head = Load(offset, (int)length);
        return head.Length >= length && Frame.IsValid(head.Span[..(int)length], segment.Marker, offset)
            ? new Frame(offset, head[..(int)length])
            : null;
    }

    /// <summary>Reads the frame at an offset, or else the next one with a valid head; null if there is none.</summary>
    public Frame? Find(long offset)
    {
        if (Read(offset) is { } here)
            return here;
        for (long? next = FindMarker(offset + 1); next is { } candidate; next = FindMarker(candidate + 1))
        {
            if (Read(candidate) is null)
                continue;
            // A silo in another process can have written both frames since the first read.
            _length = 0;
            return Read(offset) ?? Read(candidate);
        }
        return null;
    }

    /// <returns>Whether the body is complete, and matches its hash.</returns>
    public bool TryReadBody(in Frame.RowEntry entry, Span<byte> body)
    {
        if (IsLoaded(entry.Offset, entry.Length))
            _buffer.AsSpan((int)(entry.Offset - _start), entry.Length).CopyTo(body);
        else if (segment.File.Read(body, entry.Offset) < entry.Length)
            return false;
        return Frame.HashBody(body, segment.Marker) == entry.Hash;
    }

    /// <summary>Finds the first row of a frame whose body is incomplete or changed; null if there is none.</summary>
    public long? FindInvalidRow(in Frame frame)
    {
        foreach (var entry in frame.ReadEntries())
        {
            var body = Payload.Allocate(entry.Length);
            bool isValid = TryReadBody(entry, body.Writable);
            Payload.Release(ref body);
            if (!isValid)
                return entry.Tail.Position;
        }
        return null;
    }

    public void Dispose() => ArrayPool<byte>.Shared.Return(_buffer);

    private bool IsLoaded(long offset, int length) => offset >= _start && offset + length <= _start + _length;

    // Returns the buffered bytes from an offset on. They are fewer than the minimum only at the end of the file.
    private ReadOnlyMemory<byte> Load(long offset, int minLength)
    {
        if (!IsLoaded(offset, minLength))
        {
            if (minLength > _buffer.Length)
            {
                ArrayPool<byte>.Shared.Return(_buffer);
                _buffer = ArrayPool<byte>.Shared.Rent(minLength);
            }
            (_start, _length) = (offset, 0);
            _length = segment.File.Read(_buffer, offset);
        }
        return _buffer.AsMemory((int)(offset - _start), (int)(_start + _length - offset));
    }

    private long? FindMarker(long offset)
    {
        Span<byte> marker = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(marker, segment.Marker);
        while (Load(offset, Frame.HeaderLength).Span is { Length: >= Frame.HeaderLength } bytes)
        {
            if (bytes.IndexOf(marker) is >= 0 and var index)
                return offset + index;
            offset += bytes.Length - (marker.Length - 1);
        }
        return null;
    }
}

using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Coordination.Protocol;

namespace Coordination.Engine.Log;

/// <summary>Reads the log's encoding, which is jute, without copying.</summary>
internal struct LogReader
{
    // An array, because getting the span of a memory for each field takes longer than reading the field.
    private readonly byte[] _bytes;
    private readonly int _end;
    private int _position;

    public LogReader(ReadOnlyMemory<byte> bytes)
    {
        if (!MemoryMarshal.TryGetArray(bytes, out var segment))
            segment = bytes.ToArray();
        _bytes = segment.Array!;
        _position = segment.Offset;
        _end = segment.Offset + segment.Count;
    }

    public readonly int Remaining => _end - _position;

    public byte ReadByte() => _bytes[Skip(1)];

    public readonly bool IsNext(byte value) => Remaining > 0 && _bytes[_position] == value;

    public long ReadVariableLong()
    {
        long value = 0;
        for (int shift = 0; shift < 63; shift += 7)
        {
            byte next = ReadByte();
            value |= (long)(next & 0x7f) << shift;
            if (next < 0x80)
                return value;
        }
        throw new MalformedRecordException("a number has more than nine bytes");
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int ReadInt() => BinaryPrimitives.ReadInt32BigEndian(new ReadOnlySpan<byte>(_bytes, Skip(4), 4));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public long ReadLong() => BinaryPrimitives.ReadInt64BigEndian(new ReadOnlySpan<byte>(_bytes, Skip(8), 8));

    public Guid ReadGuid() => new(Take(16).Span);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlyMemory<byte> ReadBuffer(out bool isNull)
    {
        int length = ReadInt();
        isNull = length == -1;
        return isNull ? default : Take(length);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlyMemory<byte> Take(int length) => new(_bytes, Skip(length), length);

    // Formatting the message in Skip would enlarge the code and the stack frame of every read.
    private static MalformedRecordException TooLong(int length, int remaining) =>
        new($"a field has the length {length}, but {remaining} bytes are left");

    // Returns the position of the skipped bytes.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int Skip(int length)
    {
        int position = _position;
        if ((uint)length > (uint)(_end - position))
            throw TooLong(length, _end - position);
        _position = position + length;
        return position;
    }
}

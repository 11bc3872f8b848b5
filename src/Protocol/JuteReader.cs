using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;

namespace Coordination.Protocol;

/// <summary>Decodes records that are encoded with jute, ZooKeeper's serialization format.</summary>
/// <remarks>Returned spans refer to the input. Lengths are validated before memory is allocated.</remarks>
public ref struct JuteReader
{
    private readonly ReadOnlySpan<byte> _bytes;
    private int _position;

    /// <summary>Creates a reader that starts at the first byte.</summary>
    public JuteReader(ReadOnlySpan<byte> bytes)
    {
        _bytes = bytes;
        _position = 0;
    }

    /// <summary>The number of bytes that are not read yet.</summary>
    public readonly int Remaining => _bytes.Length - _position;

    /// <summary>The number of bytes that were read.</summary>
    public readonly int Position => _position;

    /// <summary>Reads an <c>int</c>.</summary>
    /// <exception cref="MalformedRecordException">Fewer than 4 bytes are left.</exception>
    public int ReadInt() => BinaryPrimitives.ReadInt32BigEndian(Take(4));

    /// <summary>Reads a <c>long</c>.</summary>
    /// <exception cref="MalformedRecordException">Fewer than 8 bytes are left.</exception>
    public long ReadLong() => BinaryPrimitives.ReadInt64BigEndian(Take(8));

    /// <summary>Reads a <c>byte</c>.</summary>
    /// <exception cref="MalformedRecordException">No byte is left.</exception>
    public byte ReadByte() => Take(1)[0];

    /// <summary>Reads a <c>boolean</c>. Any byte except 0 is true.</summary>
    /// <exception cref="MalformedRecordException">No byte is left.</exception>
    public bool ReadBool() => ReadByte() != 0;

    /// <summary>Reads a <c>buffer</c>.</summary>
    /// <param name="isNull">Whether the buffer is null, as opposed to empty.</param>
    /// <exception cref="MalformedRecordException">The length is negative (except -1), or more than is left.</exception>
    public ReadOnlySpan<byte> ReadBuffer(out bool isNull)
    {
        int length = ReadInt();
        isNull = length == -1;
        return isNull ? default : Take(length);
    }

    /// <summary>Reads a <c>buffer</c> as a new array; null for a null buffer.</summary>
    /// <exception cref="MalformedRecordException">See <see cref="ReadBuffer"/>.</exception>
    public byte[]? ReadBufferAsArray()
    {
        var bytes = ReadBuffer(out bool isNull);
        return isNull ? null : bytes.ToArray();
    }

    /// <summary>Reads a <c>ustring</c> in UTF-8; empty for a null string.</summary>
    /// <exception cref="MalformedRecordException">See <see cref="ReadBuffer"/>.</exception>
    public ReadOnlySpan<byte> ReadUtf8() => ReadBuffer(out _);

    /// <summary>Reads a <c>ustring</c> in UTF-8.</summary>
    /// <param name="isNull">Whether the string is null, as opposed to empty.</param>
    /// <exception cref="MalformedRecordException">See <see cref="ReadBuffer"/>.</exception>
    public ReadOnlySpan<byte> ReadUtf8(out bool isNull) => ReadBuffer(out isNull);

    /// <summary>Reads a <c>ustring</c>; empty for a null string.</summary>
    /// <exception cref="MalformedRecordException">See <see cref="ReadBuffer"/>.</exception>
    public string ReadString() => Encoding.UTF8.GetString(ReadUtf8());

    /// <summary>Reads a <c>ustring</c>; null for a null string.</summary>
    /// <exception cref="MalformedRecordException">See <see cref="ReadBuffer"/>.</exception>
    public string? ReadStringOrNull()
    {
        var bytes = ReadBuffer(out bool isNull);
        return isNull ? null : Encoding.UTF8.GetString(bytes);
    }

    /// <summary>Reads the number of items of a <c>vector</c>; 0 for a null vector.</summary>
    /// <param name="leastItemLength">The minimum length of an item in bytes, by which the count is validated.</param>
    /// <exception cref="MalformedRecordException">The count is negative (except -1), or the remaining bytes cannot contain as
    /// many items.</exception>
    public int ReadCount(int leastItemLength) => ReadCount(leastItemLength, out _);

    /// <summary>Reads the number of items of a <c>vector</c>.</summary>
    /// <param name="leastItemLength">The minimum length of an item in bytes, by which the count is validated.</param>
    /// <param name="isNull">Whether the vector is null. Then the result is 0.</param>
    /// <exception cref="MalformedRecordException">The count is negative (except -1), or the remaining bytes cannot contain as
    /// many items.</exception>
    public int ReadCount(int leastItemLength, out bool isNull)
    {
        int count = ReadInt();
        isNull = count == -1;
        if (isNull)
            return 0;
        if (count < 0 || count > Remaining / leastItemLength)
            throw new MalformedRecordException($"a vector has {count} items, but {Remaining} bytes are left");
        return count;
    }

    /// <summary>Skips the next bytes if they are equal to <paramref name="expected"/>. Returns whether they are.</summary>
    public bool TryTake(scoped ReadOnlySpan<byte> expected)
    {
        if (!_bytes[_position..].StartsWith(expected))
            return false;
        _position += expected.Length;
        return true;
    }

    /// <summary>Reads bytes without a length.</summary>
    /// <exception cref="MalformedRecordException">The length is negative, or more than is left.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<byte> Take(int length)
    {
        if ((uint)length > (uint)Remaining)
            throw TooLong(length, Remaining);
        var taken = _bytes.Slice(_position, length);
        _position += length;
        return taken;
    }

    // Formatting the message in Take would enlarge the code and the stack frame of every read.
    private static MalformedRecordException TooLong(int length, int remaining) =>
        new($"a field has the length {length}, but {remaining} bytes are left");
}

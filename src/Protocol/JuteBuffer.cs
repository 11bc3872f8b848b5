using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;

namespace Coordination.Protocol;

/// <summary>A growing buffer that encodes records with jute, ZooKeeper's serialization format.</summary>
/// <remarks>Rents its memory from the shared array pool; <see cref="Dispose"/> returns it. Not thread-safe.</remarks>
public sealed class JuteBuffer : IDisposable
{
    // The pool keeps an array for a minute or longer. Larger arrays are rare, and would take that memory from the tree.
    private const int MaxPooledLength = 8 << 20;

    private byte[] _bytes;
    private int _length;

    /// <summary>Creates an empty buffer with an initial capacity in bytes.</summary>
    public JuteBuffer(int capacity = 256) => _bytes = Rent(capacity);

    /// <summary>The number of written bytes.</summary>
    public int Length => _length;

    /// <summary>The written bytes; valid until the next write.</summary>
    public ReadOnlySpan<byte> WrittenSpan => _bytes.AsSpan(0, _length);

    /// <summary>The written bytes; valid until the next write.</summary>
    public ReadOnlyMemory<byte> WrittenMemory => _bytes.AsMemory(0, _length);

    /// <summary>The bytes that are allocated and not written.</summary>
    internal int Unused => _bytes.Length - _length;

    /// <summary>Empties the buffer. If its capacity exceeds <paramref name="keepCapacity"/>, it is reduced to that.</summary>
    public void Clear(int keepCapacity = int.MaxValue)
    {
        _length = 0;
        if (_bytes.Length <= keepCapacity)
            return;
        Return(_bytes);
        _bytes = Rent(keepCapacity);
    }

    /// <summary>Removes everything after the first <paramref name="length"/> bytes.</summary>
    public void Truncate(int length)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)length, (uint)_length, nameof(length));
        _length = length;
    }

    /// <summary>Appends <paramref name="length"/> bytes, which the caller must fill.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<byte> Append(int length)
    {
        if (_bytes.Length - _length < length)
            Grow(length);
        var span = _bytes.AsSpan(_length, length);
        _length += length;
        return span;
    }

    /// <summary>Writes an <c>int</c>.</summary>
    public void WriteInt(int value) => BinaryPrimitives.WriteInt32BigEndian(Append(4), value);

    /// <summary>Overwrites an <c>int</c> at a position.</summary>
    public void WriteIntAt(int position, int value) =>
        BinaryPrimitives.WriteInt32BigEndian(_bytes.AsSpan(position, 4), value);

    /// <summary>Overwrites a <c>byte</c> at a position.</summary>
    public void WriteByteAt(int position, byte value) => _bytes[position] = value;

    /// <summary>Overwrites a <c>long</c> at a position.</summary>
    public void WriteLongAt(int position, long value) =>
        BinaryPrimitives.WriteInt64BigEndian(_bytes.AsSpan(position, 8), value);

    /// <summary>Writes a <c>long</c>.</summary>
    public void WriteLong(long value) => BinaryPrimitives.WriteInt64BigEndian(Append(8), value);

    /// <summary>Writes a <c>byte</c>.</summary>
    public void WriteByte(byte value) => Append(1)[0] = value;

    /// <summary>Writes a <c>boolean</c>.</summary>
    public void WriteBool(bool value) => WriteByte(value ? (byte)1 : (byte)0);

    /// <summary>Writes a <c>buffer</c>, or a <c>ustring</c> in UTF-8.</summary>
    public void WriteBuffer(ReadOnlySpan<byte> value)
    {
        var destination = Append(4 + value.Length);
        BinaryPrimitives.WriteInt32BigEndian(destination, value.Length);
        value.CopyTo(destination[4..]);
    }

    /// <summary>Writes a null <c>buffer</c> or <c>ustring</c>.</summary>
    public void WriteNullBuffer() => WriteInt(-1);

    /// <summary>Writes a <c>buffer</c>, which may be null.</summary>
    public void WriteBuffer(byte[]? value)
    {
        if (value is null)
            WriteNullBuffer();
        else
            WriteBuffer(value.AsSpan());
    }

    /// <summary>Writes a <c>ustring</c>.</summary>
    public void WriteString(string value)
    {
        int length = Encoding.UTF8.GetByteCount(value);
        WriteInt(length);
        Encoding.UTF8.GetBytes(value, Append(length));
    }

    /// <summary>Writes bytes without a length.</summary>
    public void WriteRaw(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Append(bytes.Length));

    /// <summary>Returns the memory to the pool. The buffer must not be used afterwards.</summary>
    public void Dispose()
    {
        Return(_bytes);
        _bytes = [];
        _length = 0;
    }

    private static byte[] Rent(int length) =>
        length <= MaxPooledLength ? ArrayPool<byte>.Shared.Rent(length) : GC.AllocateUninitializedArray<byte>(length);

    private static void Return(byte[] bytes)
    {
        if (bytes.Length <= MaxPooledLength)
            ArrayPool<byte>.Shared.Return(bytes);
    }

    private void Grow(int length)
    {
        long needed = (long)_length + length;
        if (needed > Array.MaxLength)
            throw new OutOfMemoryException($"a buffer cannot have {needed} bytes");
        var grown = Rent((int)Math.Min(Array.MaxLength, Math.Max(needed, _bytes.Length * 2L)));
        _bytes.AsSpan(0, _length).CopyTo(grown);
        Return(_bytes);
        _bytes = grown;
    }
}

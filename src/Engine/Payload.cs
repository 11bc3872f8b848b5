using Coordination.Protocol;

namespace Coordination.Engine;

/// <summary>Bytes that may be in an array of the <see cref="BufferPool"/>. The default stands for null, which ZooKeeper
/// distinguishes from empty data.</summary>
internal readonly struct Payload
{
    // Allocating less is faster than the pool.
    private const int MinPooledLength = 4 << 10;
    // The pool rounds up to a power of two, and would keep such rare arrays for long.
    private const int MaxPooledLength = 2 << 20;

    private readonly byte[]? _array;
    private readonly bool _isPooled;

    public Payload(byte[]? array)
        : this(array, array?.Length ?? 0, isPooled: false)
    {
    }

    private Payload(byte[]? array, int length, bool isPooled)
    {
        _array = array;
        Length = length;
        _isPooled = isPooled;
    }

    public int Length { get; }

    public bool IsNull => _array is null;

    public ReadOnlySpan<byte> Span => _array.AsSpan(0, Length);

    public ReadOnlyMemory<byte> Memory => _array.AsMemory(0, Length);

    /// <summary>The bytes of <see cref="Allocate"/>, for the caller to fill in.</summary>
    public Span<byte> Writable => _array.AsSpan(0, Length);

    /// <summary>Copies bytes. The owner of the copy calls <see cref="Release"/> after its last use.</summary>
    public static Payload Copy(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length is < MinPooledLength or > MaxPooledLength)
            return new Payload(bytes.ToArray());
        byte[] array = BufferPool.Rent(bytes.Length);
        bytes.CopyTo(array);
        return new Payload(array, bytes.Length, isPooled: true);
    }

    /// <summary>Like <see cref="Copy"/>, for bytes that the caller fills in.</summary>
    public static Payload Allocate(int length) => length is < MinPooledLength or > MaxPooledLength
        ? new Payload(new byte[length])
        : new Payload(BufferPool.Rent(length), length, isPooled: true);

    /// <summary>Reads a <see cref="Copy"/> of a buffer.</summary>
    public static Payload Read(ref JuteReader reader)
    {
        var bytes = reader.ReadBuffer(out bool isNull);
        return isNull ? default : Copy(bytes);
    }

    /// <summary>Returns the array to the pool. Only the length stays valid, and a second call does nothing.</summary>
    public static void Release(ref Payload payload)
    {
        if (!payload._isPooled)
            return;
        BufferPool.Return(payload._array!);
        payload = new Payload([], payload.Length, isPooled: false);
    }

    public void Write(JuteBuffer buffer)
    {
        if (IsNull)
            buffer.WriteNullBuffer();
        else
            buffer.WriteBuffer(Span);
    }
}

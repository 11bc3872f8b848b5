using Coordination.Engine.Log;
using Coordination.Protocol;

namespace Coordination.Engine.Sessions;

/// <summary>The responses to a session's numbered writes that the client may still need, ordered by number.</summary>
/// <remarks>A ring buffer, which reuses small arrays. A write is open while it is executed, so the response to the last one is
/// always stored, and the last number is the highest that was executed.</remarks>
internal sealed class StoredResponses
{
    private const byte EncodingVersion = 1;
    private const int InitialSlots = 16;
    private const int MaxReusedLength = 256;
    private const int MinEncodedLength = 8 + 8 + 4;
    // A slot, and the small array that it keeps for reuse.
    private const int BytesPerSlot = 160;

    private Slot[] _slots = new Slot[InitialSlots];
    private int _first;
    private int _count;
    private long _firstOpen;

    public StoredResponses()
    {
    }

    /// <summary>Decodes the result of <see cref="Encode"/>.</summary>
    /// <exception cref="MalformedRecordException">The bytes are malformed.</exception>
    public StoredResponses(ReadOnlySpan<byte> encoded)
    {
        var reader = new JuteReader(encoded);
        byte version = reader.ReadByte();
        if (version != EncodingVersion)
        {
            throw new MalformedRecordException(
                $"the responses of a session have version {version}; this version supports {EncodingVersion}");
        }
        _firstOpen = reader.ReadLong();
        for (int left = reader.ReadCount(MinEncodedLength); left > 0; left--)
            Add(reader.ReadLong(), reader.ReadLong(), reader.ReadBuffer(out _));
        if (reader.Remaining > 0)
            throw new MalformedRecordException($"{reader.Remaining} unexpected bytes after the last response of a session");
    }

    /// <summary>The highest number that was executed; 0 for none.</summary>
    /// <remarks>The buffer is empty if a checkpoint is older than the write that made its responses obsolete. Then all numbers
    /// below the first open one count as executed: the client does not repeat them.</remarks>
    public long LastNumber => _count == 0 ? Math.Max(0, _firstOpen - 1) : At(_count - 1).Number;

    /// <summary>The total length of the responses in bytes.</summary>
    public long Bytes { get; private set; }

    public long MemoryBytes => Bytes + ((long)BytesPerSlot * _slots.Length);

    /// <summary>Adds the response to an executed write, and discards those that the client no longer needs.</summary>
    public void Add(OnceNumber once, long zxid, ReadOnlySpan<byte> response)
    {
        if (_count > 0 && once.Number <= LastNumber)
            throw new InvalidOperationException($"write number {once.Number} follows number {LastNumber} of the same session");
        _firstOpen = Math.Max(_firstOpen, once.FirstOpen);
        while (_count > 0 && At(0).Number < _firstOpen)
            RemoveFirst();
        Add(once.Number, zxid, response);
    }

    /// <summary>The total length of the responses from a number on.</summary>
    public long BytesFrom(long number)
    {
        long bytes = Bytes;
        for (int i = 0; i < _count && At(i).Number < number; i++)
            bytes -= At(i).Length;
        return bytes;
    }

    /// <summary>Finds a response, which is valid until the next is added.</summary>
    /// <returns>Ok; <see cref="ErrorCode.WasRefused"/> if the write was rejected; <see cref="ErrorCode.HistoryLost"/> if its
    /// response was discarded.</returns>
    public ErrorCode Find(long number, out ReadOnlyMemory<byte> response)
    {
        int low = 0, high = _count;
        while (low < high)
        {
            int middle = (low + high) / 2;
            if (At(middle).Number < number)
                low = middle + 1;
            else
                high = middle;
        }
        response = default;
        if (low == _count || At(low).Number != number)
            return number < _firstOpen ? ErrorCode.HistoryLost : ErrorCode.WasRefused;
        response = At(low).Response.AsMemory(0, At(low).Length);
        return ErrorCode.Ok;
    }

    /// <summary>Encodes the responses up to a zxid.</summary>
    public byte[] Encode(long through)
    {
        int count = _count;
        while (count > 0 && At(count - 1).Zxid > through)
            count--;
        using var buffer = new JuteBuffer();
        buffer.WriteByte(EncodingVersion);
        buffer.WriteLong(_firstOpen);
        buffer.WriteInt(count);
        for (int i = 0; i < count; i++)
        {
            ref var slot = ref At(i);
            buffer.WriteLong(slot.Number);
            buffer.WriteLong(slot.Zxid);
            buffer.WriteBuffer(slot.Response.AsSpan(0, slot.Length));
        }
        return buffer.WrittenSpan.ToArray();
    }

    private void Add(long number, long zxid, ReadOnlySpan<byte> response)
    {
        if (_count == _slots.Length)
            Grow();
        ref var slot = ref At(_count++);
        slot.Number = number;
        slot.Zxid = zxid;
        slot.Length = response.Length;
        if (slot.Response is null || slot.Response.Length < response.Length)
            slot.Response = new byte[response.Length];
        response.CopyTo(slot.Response);
        Bytes += response.Length;
    }

    private void RemoveFirst()
    {
        ref var slot = ref At(0);
        Bytes -= slot.Length;
        if (slot.Response!.Length > MaxReusedLength)
            slot.Response = null;
        _first = (_first + 1) & (_slots.Length - 1);
        _count--;
    }

    private void Grow()
    {
        var grown = new Slot[_slots.Length * 2];
        for (int i = 0; i < _count; i++)
            grown[i] = At(i);
        _slots = grown;
        _first = 0;
    }

    private ref Slot At(int index) => ref _slots[(_first + index) & (_slots.Length - 1)];

    private struct Slot
    {
        public long Number;
        public long Zxid;
        public int Length;
        public byte[]? Response;
    }
}

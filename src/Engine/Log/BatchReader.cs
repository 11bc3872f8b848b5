using System.Buffers.Binary;
using Coordination.Protocol;

namespace Coordination.Engine.Log;

/// <summary>Reads the entries of a batch, which is the body of a log row. The entries point into the body.</summary>
internal struct BatchReader
{
    private LogReader _reader;
    private int _left;

    /// <exception cref="MalformedRecordException">The header is malformed, or the batch needs a newer version.</exception>
    public BatchReader(ReadOnlyMemory<byte> body)
    {
        _reader = new LogReader(body);
        int level = _reader.ReadByte();
        if (level is < 1 or > LogFormat.CurrentLevel)
            throw new MalformedRecordException(
                $"a batch has format level {level}; this version supports levels up to {LogFormat.CurrentLevel}");
        _left = _reader.ReadInt();
        if (_left < 0)
            throw new MalformedRecordException($"a batch has the invalid number of {_left} entries");
    }

    /// <summary>The encoded <see cref="Log.Origin"/> of the entry that was read last; empty if it has none.</summary>
    public ReadOnlyMemory<byte> Origin { get; private set; }

    /// <summary>Reads the next entry. Returns false at the end of the batch.</summary>
    /// <exception cref="MalformedRecordException">The entry is malformed.</exception>
    public bool TryRead(out LogEntry entry)
    {
        if (_left == 0)
        {
            if (_reader.Remaining > 0)
                throw new MalformedRecordException($"{_reader.Remaining} unexpected bytes after the last entry of a batch");
            entry = default;
            return false;
        }
        _left--;
        var header = new EntryHeader(_reader.ReadLong(), _reader.ReadLong(), _reader.ReadLong(), _reader.ReadInt());
        if (_reader.IsNext((byte)EntryKind.Origin))
            ReadOrigin();
        var once = _reader.IsNext((byte)EntryKind.Once) ? ReadOnce() : default;
        entry = new LogEntry(header, Change.Read(ref _reader)) { Once = once };
        return true;
    }

    private void ReadOrigin()
    {
        _reader.ReadByte();
        long length = _reader.ReadVariableLong();
        if (length < 1 || length > _reader.Remaining)
            throw new MalformedRecordException($"an origin has the invalid length {length}");
        Origin = _reader.Take((int)length);
    }

    private OnceNumber ReadOnce()
    {
        _reader.ReadByte();
        long number = _reader.ReadVariableLong();
        var once = new OnceNumber(number, number - _reader.ReadVariableLong());
        return once.IsValid
            ? once
            : throw new MalformedRecordException($"invalid write number {number} with first open number {once.FirstOpen}");
    }
}

/// <summary>Reads the log's encoding, which is jute, without copying.</summary>
internal struct LogReader(ReadOnlyMemory<byte> bytes)
{
    public int Position { get; private set; }

    public readonly int Remaining => bytes.Length - Position;

    public byte ReadByte() => Take(1).Span[0];

    public readonly bool IsNext(byte value) => Remaining > 0 && bytes.Span[Position] == value;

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

    public int ReadInt() => BinaryPrimitives.ReadInt32BigEndian(Take(4).Span);

    public long ReadLong() => BinaryPrimitives.ReadInt64BigEndian(Take(8).Span);

    public Guid ReadGuid() => new(Take(16).Span);

    public ReadOnlyMemory<byte> ReadBuffer(out bool isNull)
    {
        int length = ReadInt();
        isNull = length == -1;
        return isNull ? default : Take(length);
    }

    public ReadOnlyMemory<byte> Take(int length)
    {
        if ((uint)length > (uint)Remaining)
            throw new MalformedRecordException($"a field has the length {length}, but {Remaining} bytes are left");
        var taken = bytes.Slice(Position, length);
        Position += length;
        return taken;
    }
}

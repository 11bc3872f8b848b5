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
        if (level is < 1 or > LogFormat.MaxLevel)
            throw new MalformedRecordException(
                $"a batch has format level {level}; this version supports levels up to {LogFormat.MaxLevel}");
        _left = _reader.ReadInt();
        if (_left < 0)
            throw new MalformedRecordException($"a batch has the invalid number of {_left} entries");
        if (level < LogFormat.ForwardingLevel)
            return;
        var rest = _reader.Take(_reader.Remaining);
        int length = rest.Length < sizeof(int) ? -1 : BinaryPrimitives.ReadInt32BigEndian(rest.Span[^sizeof(int)..]);
        if (length < 0 || length > rest.Length - sizeof(int))
            throw new MalformedRecordException($"the decisions of a batch have the invalid length {length}");
        Decisions = rest[^(length + sizeof(int))..^sizeof(int)];
        _reader = new LogReader(rest[..^(length + sizeof(int))]);
    }

    /// <summary>The encoded decisions, for a <see cref="DecisionReader"/>; empty if no forwarded request is decided.</summary>
    public ReadOnlyMemory<byte> Decisions { get; }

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

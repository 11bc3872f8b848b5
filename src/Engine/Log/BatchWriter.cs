using Coordination.Protocol;

namespace Coordination.Engine.Log;

/// <summary>Writes the entries of a batch, which is the body of a log row.</summary>
internal sealed class BatchWriter : IDisposable
{
    private const int LevelPosition = 0;
    private const int CountPosition = 1;
    // BLAKE3 is fast because it hashes several parts of 1 kB side by side.
    private const int MinDigestedLength = 8 << 10;

    private readonly JuteBuffer _buffer;
    private int _entryStart;

    // The format levels that the batch and the current entry need.
    private byte _level, _entryLevel;

    // The origins of the last complete entry and of the current one.
    private byte[]? _origin, _entryOrigin;

    public BatchWriter(int capacity = 16 * 1024)
    {
        _buffer = new JuteBuffer(capacity);
        Clear();
    }

    /// <summary>The number of entries.</summary>
    public int Count { get; private set; }

    /// <summary>The zxid of the first entry; 0 for an empty batch.</summary>
    public long FirstZxid { get; private set; }

    /// <summary>The zxid of the last entry; 0 for an empty batch.</summary>
    public long LastZxid { get; private set; }

    /// <summary>The encoded length in bytes.</summary>
    public int Length => _buffer.Length;

    /// <summary>The length of the entry that has begun and not ended.</summary>
    public int EntryLength => _buffer.Length - _entryStart;

    /// <summary>The encoded batch; valid until the next write.</summary>
    public ReadOnlyMemory<byte> Body => _buffer.WrittenMemory;

    public void Clear()
    {
        _buffer.Clear(1 << 20);
        _buffer.WriteByte(_level = LogFormat.FirstLevel);
        _buffer.WriteInt(0);
        _entryStart = _buffer.Length;
        _origin = _entryOrigin = null;
        Count = 0;
        FirstZxid = LastZxid = 0;
    }

    /// <summary>Gives a large batch the <see cref="LogFormat.DigestLevel"/>, if the level of the log permits that. Nothing may be
    /// written afterwards.</summary>
    public void End(int logLevel)
    {
        if (logLevel < LogFormat.DigestLevel || Length < MinDigestedLength)
            return;
        // The length of no decisions.
        if (_level < LogFormat.ForwardingLevel)
            _buffer.WriteInt(0);
        _level = LogFormat.DigestLevel;
        _buffer.WriteByteAt(LevelPosition, _level);
    }

    public void Dispose() => _buffer.Dispose();

    internal void BeginEntry(in EntryHeader header)
    {
        _entryStart = _buffer.Length;
        _entryLevel = LogFormat.FirstLevel;
        _buffer.WriteLong(header.Zxid);
        _buffer.WriteLong(header.Time);
        _buffer.WriteLong(header.SessionId);
        _buffer.WriteInt(header.Cxid);
    }

    internal void EndEntry(long zxid)
    {
        if (Count++ == 0)
            FirstZxid = zxid;
        _buffer.WriteIntAt(CountPosition, Count);
        LastZxid = zxid;
        _entryStart = _buffer.Length;
        _origin = _entryOrigin;
        if (_entryLevel > _level)
            _buffer.WriteByteAt(LevelPosition, _level = _entryLevel);
    }

    /// <summary>Adds the only entry of another batch. Neither batch may contain an origin.</summary>
    internal void AddEntry(BatchWriter single)
    {
        _entryLevel = single._level;
        _buffer.WriteRaw(single._buffer.WrittenSpan[(CountPosition + sizeof(int))..]);
        EndEntry(single.LastZxid);
    }

    internal void AbandonEntry()
    {
        _buffer.Truncate(_entryStart);
        _entryOrigin = _origin;
    }

    /// <summary>Writes the encoded <see cref="Origin"/> of the entry, unless it is that of the previous entry.</summary>
    internal void WriteOrigin(byte[] origin)
    {
        if (origin == _origin || origin.AsSpan().SequenceEqual(_origin))
            return;
        _entryOrigin = origin;
        _entryLevel = LogFormat.OriginLevel;
        _buffer.WriteByte((byte)EntryKind.Origin);
        WriteVariableLong(origin.Length);
        _buffer.WriteRaw(origin);
    }

    /// <summary>Writes the number of a write. The change follows.</summary>
    internal void WriteOnce(OnceNumber once)
    {
        _entryLevel = Math.Max(_entryLevel, (byte)LogFormat.OnceLevel);
        _buffer.WriteByte((byte)EntryKind.Once);
        WriteVariableLong(once.Number);
        WriteVariableLong(once.Number - once.FirstOpen);
    }

    internal void WriteCreate(ReadOnlySpan<byte> path, byte[]? data, ReadOnlySpan<byte> acl, long owner, int parentCreated) =>
        WriteCreate(path, new Payload(data), acl, owner, parentCreated);

    internal void WriteCreate(
        ReadOnlySpan<byte> path, Payload data, ReadOnlySpan<byte> acl, long owner, int parentCreated)
    {
        _buffer.WriteByte((byte)EntryKind.Create);
        _buffer.WriteBuffer(path);
        data.Write(_buffer);
        _buffer.WriteBuffer(acl);
        _buffer.WriteLong(owner);
        _buffer.WriteInt(parentCreated);
    }

    internal void WriteDelete(ReadOnlySpan<byte> path)
    {
        _buffer.WriteByte((byte)EntryKind.Delete);
        _buffer.WriteBuffer(path);
    }

    internal void WriteSetData(ReadOnlySpan<byte> path, byte[]? data, int version) =>
        WriteSetData(path, new Payload(data), version);

    internal void WriteSetData(ReadOnlySpan<byte> path, Payload data, int version)
    {
        _buffer.WriteByte((byte)EntryKind.SetData);
        _buffer.WriteBuffer(path);
        data.Write(_buffer);
        _buffer.WriteInt(version);
    }

    internal void WriteSetAcl(ReadOnlySpan<byte> path, ReadOnlySpan<byte> acl, int aversion)
    {
        _buffer.WriteByte((byte)EntryKind.SetAcl);
        _buffer.WriteBuffer(path);
        _buffer.WriteBuffer(acl);
        _buffer.WriteInt(aversion);
    }

    /// <summary>Begins a list of changes, which <see cref="EndList"/> ends.</summary>
    internal ListMark BeginMulti()
    {
        _buffer.WriteByte((byte)EntryKind.Multi);
        return BeginList();
    }

    internal ListMark BeginCloseSession(long sessionId)
    {
        _buffer.WriteByte((byte)EntryKind.CloseSession);
        _buffer.WriteLong(sessionId);
        return BeginList();
    }

    internal void EndList(ListMark mark, int count)
    {
        _buffer.WriteIntAt(mark.Position, count);
        _buffer.WriteIntAt(mark.Position + 4, _buffer.Length - mark.Position - 8);
    }

    internal void WriteOpenSession(long sessionId, ReadOnlySpan<byte> password, int timeoutMilliseconds, Guid silo)
    {
        _buffer.WriteByte((byte)EntryKind.OpenSession);
        _buffer.WriteLong(sessionId);
        _buffer.WriteBuffer(password);
        _buffer.WriteInt(timeoutMilliseconds);
        WriteGuid(silo);
    }

    internal void WriteAttachSession(long sessionId, int timeoutMilliseconds, Guid silo)
    {
        _buffer.WriteByte((byte)EntryKind.AttachSession);
        _buffer.WriteLong(sessionId);
        _buffer.WriteInt(timeoutMilliseconds);
        WriteGuid(silo);
    }

    internal void WriteCounter(string name, long next)
    {
        _buffer.WriteByte((byte)EntryKind.Counter);
        _buffer.WriteString(name);
        _buffer.WriteLong(next);
    }

    internal void WriteEpoch(int epoch, Guid silo)
    {
        _buffer.WriteByte((byte)EntryKind.Epoch);
        _buffer.WriteInt(epoch);
        WriteGuid(silo);
    }

    internal void WriteEnsemble(ReadOnlySpan<byte> content)
    {
        _entryLevel = LogFormat.EnsembleLevel;
        _buffer.WriteByte((byte)EntryKind.Ensemble);
        _buffer.WriteBuffer(content);
    }

    internal void WriteFormatLevel(int level)
    {
        _buffer.WriteByte((byte)EntryKind.FormatLevel);
        _buffer.WriteInt(level);
    }

    internal void WriteNothing() => _buffer.WriteByte((byte)EntryKind.Nothing);

    /// <summary>Ends the batch with the requests that it decides. No entry may follow.</summary>
    internal void WriteDecisions(DecisionWriter decisions)
    {
        _buffer.WriteByteAt(LevelPosition, _level = LogFormat.ForwardingLevel);
        int start = _buffer.Length;
        foreach (var (first, count) in decisions.Runs)
        {
            WriteGuid(first.Silo);
            WriteVariableLong(first.Number);
            WriteVariableLong(count);
            _buffer.WriteByte((byte)first.Kind);
            if (first.Kind != DecisionKind.Rejected)
                continue;
            _buffer.WriteInt((int)first.Error);
            WriteVariableLong(first.FailedOperation);
        }
        _buffer.WriteInt(_buffer.Length - start);
    }

    // LEB128: seven bits per byte, the lowest first. The eighth bit is set if more bytes follow.
    private void WriteVariableLong(long value)
    {
        for (; value >= 0x80; value >>= 7)
            _buffer.WriteByte((byte)(value | 0x80));
        _buffer.WriteByte((byte)value);
    }

    private ListMark BeginList()
    {
        var mark = new ListMark(_buffer.Length);
        _buffer.WriteInt(0);
        _buffer.WriteInt(0);
        return mark;
    }

    private void WriteGuid(Guid value) => value.TryWriteBytes(_buffer.Append(16));

    /// <summary>The position of a list's header.</summary>
    internal readonly record struct ListMark(int Position);
}

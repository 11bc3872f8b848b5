using System.Collections;
using Coordination.Protocol;

namespace Coordination.Engine.Log;

/// <summary>The kind of a change. The numbers are part of the log format.</summary>
internal enum EntryKind : byte
{
    Create = 1,
    Delete = 2,
    SetData = 3,
    SetAcl = 4,

    /// <summary>Several changes with one zxid.</summary>
    Multi = 5,
    OpenSession = 6,

    /// <summary>Attaches a session to another connection, of the same or another silo.</summary>
    AttachSession = 7,

    /// <summary>Closes a session and deletes its ephemerals.</summary>
    CloseSession = 8,

    /// <summary>Advances a named counter.</summary>
    Counter = 9,
    Epoch = 10,

    /// <summary>Raises the format level.</summary>
    FormatLevel = 11,

    /// <summary>Only in logs of early versions, and ignored.</summary>
    SiloBatch = 12,

    /// <summary>Only in logs of early versions, and ignored.</summary>
    ForgetSilos = 13,

    /// <summary>Not a change: precedes the change of a numbered write, and contains the number.</summary>
    Once = 14,

    /// <summary>Not a change: precedes the number and the change of an entry, and contains the <see cref="Log.Origin"/> of this
    /// entry and the following ones. It ends with the batch, so that it is never trimmed without them.</summary>
    Origin = 15,

    /// <summary>The servers and silos of an ensemble. Only its store reads them.</summary>
    Ensemble = 16,

    /// <summary>Changes nothing. It gives a zxid to a batch whose <see cref="Decision"/>s have no entry.</summary>
    Nothing = 17,
}

/// <summary>A change in the log. It contains the result of a request, so that applying it needs no decision.</summary>
/// <remarks>The kind determines which members are set. Memory points into the batch that the change was read from.</remarks>
internal readonly struct Change
{
    public EntryKind Kind { get; private init; }

    /// <summary>Create, Delete, SetData, SetAcl: the path.</summary>
    public ReadOnlyMemory<byte> Path { get; private init; }

    /// <summary>Create, SetData: the data. OpenSession: the password. Counter: the name. Ensemble: the content.</summary>
    public ReadOnlyMemory<byte> Data { get; private init; }

    /// <summary>Create, SetData: false for null data.</summary>
    public bool HasData { get; private init; }

    /// <summary>Create, SetAcl: the ACL, encoded by <see cref="Tree.AclTable.Encode"/>.</summary>
    public ReadOnlyMemory<byte> Acl { get; private init; }

    /// <summary>Create: the owner, which is a session, an <see cref="Tree.EphemeralType"/> or 0. OpenSession, AttachSession,
    /// CloseSession: the session.</summary>
    public long SessionId { get; private init; }

    /// <summary>Create: how many children of the parent were ever created, including this one. SetData, SetAcl: the new
    /// version. OpenSession, AttachSession: the timeout in milliseconds. Epoch, FormatLevel: the new value.</summary>
    public int Number { get; private init; }

    /// <summary>Counter: the next number to take.</summary>
    public long LongNumber { get; private init; }

    /// <summary>OpenSession, AttachSession, Epoch: the incarnation of the silo.</summary>
    public Guid Silo { get; private init; }

    /// <summary>Multi: the changes. CloseSession: the deletions of the ephemerals.</summary>
    public ChangeList Items { get; private init; }

    internal static Change Read(ref LogReader reader)
    {
        var kind = (EntryKind)reader.ReadByte();
        switch (kind)
        {
            case EntryKind.Create:
                var path = reader.ReadBuffer(out _);
                var data = reader.ReadBuffer(out bool isNull);
                return new Change
                {
                    Kind = kind,
                    Path = path,
                    Data = data,
                    HasData = !isNull,
                    Acl = reader.ReadBuffer(out _),
                    SessionId = reader.ReadLong(),
                    Number = reader.ReadInt(),
                };
            case EntryKind.Delete:
                return new Change { Kind = kind, Path = reader.ReadBuffer(out _) };
            case EntryKind.SetData:
                path = reader.ReadBuffer(out _);
                data = reader.ReadBuffer(out isNull);
                return new Change { Kind = kind, Path = path, Data = data, HasData = !isNull, Number = reader.ReadInt() };
            case EntryKind.SetAcl:
                path = reader.ReadBuffer(out _);
                return new Change { Kind = kind, Path = path, Acl = reader.ReadBuffer(out _), Number = reader.ReadInt() };
            case EntryKind.Multi:
                return new Change { Kind = kind, Items = ChangeList.Read(ref reader) };
            case EntryKind.OpenSession:
                return new Change
                {
                    Kind = kind,
                    SessionId = reader.ReadLong(),
                    Data = reader.ReadBuffer(out _),
                    Number = reader.ReadInt(),
                    Silo = reader.ReadGuid(),
                };
            case EntryKind.AttachSession:
                return new Change
                {
                    Kind = kind,
                    SessionId = reader.ReadLong(),
                    Number = reader.ReadInt(),
                    Silo = reader.ReadGuid(),
                };
            case EntryKind.CloseSession:
                return new Change { Kind = kind, SessionId = reader.ReadLong(), Items = ChangeList.Read(ref reader) };
            case EntryKind.Counter:
                return new Change { Kind = kind, Data = reader.ReadBuffer(out _), LongNumber = reader.ReadLong() };
            case EntryKind.Epoch:
                return new Change { Kind = kind, Number = reader.ReadInt(), Silo = reader.ReadGuid() };
            case EntryKind.FormatLevel:
                return new Change { Kind = kind, Number = reader.ReadInt() };
            case EntryKind.Ensemble:
                return new Change { Kind = kind, Data = reader.ReadBuffer(out _) };
            case EntryKind.Nothing:
                return new Change { Kind = kind };
            case EntryKind.SiloBatch:
                reader.ReadGuid();
                reader.ReadLong();
                return new Change { Kind = kind };
            case EntryKind.ForgetSilos:
                reader.ReadLong();
                reader.ReadBuffer(out _);
                return new Change { Kind = kind };
            default:
                throw new MalformedRecordException($"unknown kind of change {(byte)kind}");
        }
    }
}

/// <summary>The changes in a change. They are decoded during enumeration.</summary>
internal readonly struct ChangeList : IEnumerable<Change>
{
    private readonly ReadOnlyMemory<byte> _encoded;

    private ChangeList(ReadOnlyMemory<byte> encoded, int count)
    {
        _encoded = encoded;
        Count = count;
    }

    public int Count { get; }

    public IEnumerator<Change> GetEnumerator()
    {
        var reader = Read();
        while (reader.TryRead(out var change))
            yield return change;
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    internal static ChangeList Read(ref LogReader reader)
    {
        int count = reader.ReadInt();
        if (count < 0)
            throw new MalformedRecordException($"a list has the invalid number of {count} changes");
        return new ChangeList(reader.ReadBuffer(out _), count);
    }

    /// <summary>Returns a reader that, unlike the enumerator, does not allocate.</summary>
    internal Reader Read() => new(_encoded, Count);

    internal struct Reader(ReadOnlyMemory<byte> encoded, int count)
    {
        private LogReader _reader = new(encoded);
        private int _left = count;

        public bool TryRead(out Change change)
        {
            if (_left == 0)
            {
                if (_reader.Remaining > 0)
                    throw new MalformedRecordException($"{_reader.Remaining} unexpected bytes after the last change of a list");
                change = default;
                return false;
            }
            _left--;
            change = Change.Read(ref _reader);
            // No silo writes nested lists. Rejecting them also bounds the recursion of readers.
            if (change.Kind is EntryKind.Multi or EntryKind.CloseSession)
                throw new MalformedRecordException($"a change of kind {change.Kind} is not allowed inside another change");
            return true;
        }
    }
}

using System.Runtime.InteropServices;
using System.Text;
using Coordination.Engine.Log;

namespace Coordination.Engine.Checkpoint;

/// <summary>Combines log rows into a <see cref="CheckpointDelta"/>.</summary>
/// <remarks>Needs no tree, because log entries contain results. Copies what it keeps, so that the rows can be
/// released.</remarks>
internal sealed class CheckpointBuilder
{
    // How many ordinary rows a row with stored responses counts for, because it is longer.
    private const int AnsweredWeight = 8;

    private readonly Dictionary<byte[], ZnodeChange> _znodes = new(ByteSequenceComparer.Instance);
    private readonly Dictionary<byte[], ZnodeChange>.AlternateLookup<ReadOnlySpan<byte>> _byPath;
    private readonly Dictionary<long, SessionRecord?> _sessions = [];
    private readonly HashSet<long> _answered = [];
    private readonly Dictionary<string, long> _counters = [];
    private CheckpointState _base;
    private CheckpointState _target;

    public CheckpointBuilder(CheckpointState start)
    {
        _base = _target = start;
        _byPath = _znodes.GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    /// <summary>The approximate number of changed rows.</summary>
    public int RowCount => _znodes.Count + _sessions.Count + (_answered.Count * AnsweredWeight) + _counters.Count;

    /// <summary>The sessions with numbered writes. The caller must get their stored responses from a replica, because log
    /// entries do not contain them.</summary>
    public IReadOnlyCollection<long> Answered => _answered;

    /// <summary>The last zxid that was added.</summary>
    public long Zxid => _target.Zxid;

    /// <summary>The number of created znodes, whose data this object holds.</summary>
    public int CreatedCount { get; private set; }

    /// <summary>About how many bytes of paths, names, data and ACLs the delta has. Replaced data does not count.</summary>
    public long Bytes { get; private set; }

    /// <summary>Starts the next delta, and invalidates the previous one. It keeps the capacity of the tables, since the allocation
    /// of large arrays causes full garbage collections.</summary>
    public void Reset(CheckpointState start)
    {
        _base = _target = start;
        _znodes.Clear();
        _sessions.Clear();
        _answered.Clear();
        _counters.Clear();
        CreatedCount = 0;
        Bytes = 0;
    }

    /// <summary>Adds the next log row.</summary>
    /// <param name="position">Its position.</param>
    /// <param name="checksum">Its checksum.</param>
    /// <param name="body">Its entries.</param>
    /// <param name="lastZxid">Later entries of the row are ignored.</param>
    public void Fold(long position, UInt128 checksum, ReadOnlyMemory<byte> body, long lastZxid = long.MaxValue)
    {
        if (position != _target.Position + 1)
            throw new InvalidOperationException($"row {position} does not follow row {_target.Position}");
        var reader = new BatchReader(body);
        while (reader.TryRead(out var entry) && entry.Header.Zxid <= lastZxid)
        {
            if (entry.Header.Zxid <= _target.Zxid)
                continue;
            if (entry.Once.IsGiven)
                _answered.Add(entry.Header.SessionId);
            Fold(entry.Header, entry.Change);
            _target = _target with { Zxid = entry.Header.Zxid };
        }
        _target = _target with { Position = position, Checksum = checksum };
    }

    /// <param name="answers">The stored responses of the <see cref="Answered"/> sessions up to <see cref="Zxid"/>. The replica
    /// that provides them may have applied later entries, which may have discarded responses or closed the session (null). A
    /// restart applies those entries again.</param>
    /// <param name="applied">The last row that the replica had applied; null for the last row that was added.</param>
    /// <param name="formatLevel">The replica's format level. The checkpoint takes it if it needs it, because the log may
    /// contain an unindexable key long before the entry that raises the level.</param>
    public CheckpointDelta ToDelta(
        IReadOnlyDictionary<long, byte[]?> answers, AppliedRow? applied, int formatLevel = LogFormat.FirstLevel) => new()
    {
        Base = _base,
        Target = formatLevel > _target.FormatLevel && HasUnindexableKeys ? _target with { FormatLevel = formatLevel } : _target,
        Znodes = _znodes.Values,
        Sessions = _sessions,
        Answers = answers,
        Applied = applied,
        Counters = _counters,
    };

    private bool HasUnindexableKeys =>
        _znodes.Keys.Any(static path => UnindexableKeys.Contains(path)) || _counters.Keys.Any(UnindexableKeys.Contains);

    private void Fold(in EntryHeader header, in Change change)
    {
        switch (change.Kind)
        {
            case EntryKind.Create:
                Create(header, change);
                break;
            case EntryKind.Delete:
                Delete(change.Path, header.Zxid);
                break;
            case EntryKind.SetData:
                var node = Patch(change.Path.Span);
                node.DataSet = true;
                Bytes += change.Data.Length - (node.Data?.Length ?? 0);
                node.Data = change.HasData && node.Data is { } copy ? Overwrite(copy, change.Data.Span) : DataOf(change);
                node.Version = change.Number;
                node.Mzxid = header.Zxid;
                node.Mtime = header.Time;
                break;
            case EntryKind.SetAcl:
                node = Patch(change.Path.Span);
                node.AclSet = true;
                Bytes += change.Acl.Length - node.Acl.Length;
                node.Acl = change.Acl.ToArray();
                node.Aversion = change.Number;
                break;
            case EntryKind.Multi:
                foreach (var item in change.Items)
                    Fold(header, item);
                break;
            case EntryKind.OpenSession:
                _sessions[change.SessionId] = new SessionRecord(
                    change.SessionId, change.Data.ToArray(), change.Number, header.Zxid, change.Silo);
                break;
            case EntryKind.AttachSession:
                // An empty password leaves the column unchanged.
                var password = _sessions.GetValueOrDefault(change.SessionId)?.Password ?? default;
                _sessions[change.SessionId] = new SessionRecord(
                    change.SessionId, password, change.Number, header.Zxid, change.Silo);
                break;
            case EntryKind.CloseSession:
                foreach (var item in change.Items)
                    Delete(item.Path, header.Zxid);
                _sessions[change.SessionId] = null;
                _answered.Remove(change.SessionId);
                break;
            case EntryKind.Counter:
                int names = _counters.Count;
                _counters[Encoding.UTF8.GetString(change.Data.Span)] = change.LongNumber;
                Bytes += _counters.Count > names ? change.Data.Length : 0;
                break;
            case EntryKind.Epoch:
                _target = _target with { Epoch = change.Number };
                break;
            case EntryKind.FormatLevel:
                _target = _target with { FormatLevel = Math.Max(_target.FormatLevel, change.Number) };
                break;
            case EntryKind.Ensemble or EntryKind.Nothing or EntryKind.SiloBatch or EntryKind.ForgetSilos:
                break;
            default:
                throw new InvalidOperationException($"a change of kind {change.Kind} cannot be written to the checkpoint");
        }
    }

    // Without the cast, null would become empty memory.
    private static ReadOnlyMemory<byte>? DataOf(in Change change) =>
        change.HasData ? change.Data.ToArray() : (ReadOnlyMemory<byte>?)null;

    // A busy znode is set many times in one delta, usually with data of about the same length.
    private static ReadOnlyMemory<byte> Overwrite(ReadOnlyMemory<byte> copy, ReadOnlySpan<byte> data)
    {
        byte[] array = MemoryMarshal.TryGetArray(copy, out var segment) ? segment.Array! : [];
        if (array.Length < data.Length || array.Length > data.Length + (data.Length / 4))
            array = new byte[data.Length + (data.Length / 8)];
        data.CopyTo(array);
        return array.AsMemory(0, data.Length);
    }

    private void Create(in EntryHeader header, in Change change)
    {
        byte[] path = change.Path.ToArray();
        // After a deletion in the same delta, the row of the deleted znode may still exist.
        ref var created = ref CollectionsMarshal.GetValueRefOrAddDefault(_znodes, path, out bool wasDeleted);
        created = new ZnodeChange
        {
            Path = path,
            Kind = wasDeleted ? ZnodeChangeKind.Put : ZnodeChangeKind.Add,
            DataSet = true,
            Data = DataOf(change),
            AclSet = true,
            Acl = change.Acl.ToArray(),
            PzxidSet = true,
            CreatedChildrenSet = true,
            Czxid = header.Zxid,
            Mzxid = header.Zxid,
            Pzxid = header.Zxid,
            Ctime = header.Time,
            Mtime = header.Time,
            EphemeralOwner = change.SessionId,
        };
        CreatedCount++;
        Bytes += path.Length + change.Data.Length + change.Acl.Length;
        var parent = Parent(path, header.Zxid);
        parent.CreatedChildrenSet = true;
        parent.CreatedChildren = change.Number;
    }

    private void Delete(ReadOnlyMemory<byte> path, long zxid)
    {
        byte[] key = path.ToArray();
        _znodes[key] = new ZnodeChange { Path = key, Kind = ZnodeChangeKind.Delete };
        Bytes += key.Length;
        Parent(key, zxid);
    }

    private ZnodeChange Parent(ReadOnlySpan<byte> path, long zxid)
    {
        var parentPath = ZnodePath.ParentOf(path);
        var parent = Patch(parentPath.IsEmpty ? ZnodePath.Root : parentPath);
        parent.PzxidSet = true;
        parent.Pzxid = zxid;
        return parent;
    }

    private ZnodeChange Patch(ReadOnlySpan<byte> path)
    {
        if (_byPath.TryGetValue(path, out var change))
        {
            return change.Kind != ZnodeChangeKind.Delete
                ? change
                : throw new InvalidOperationException("an entry changes a znode that an earlier one deleted");
        }
        byte[] key = path.ToArray();
        change = new ZnodeChange { Path = key, Kind = ZnodeChangeKind.Patch };
        _znodes.Add(key, change);
        Bytes += key.Length;
        return change;
    }
}

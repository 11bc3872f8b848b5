using Coordination.Engine.Log;
using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.Engine.ChangeStreams;

/// <summary>Reads the updates of a znode, or of a znode and its descendants, from a part of the log.</summary>
/// <remarks>
/// Entries do not contain what they replace. So an update has the previous data and the Stat only if an earlier entry of the
/// part has set them. To learn them, read the log from an earlier position than the first update that is needed. Above a
/// limit, all tracked znodes are forgotten. The caller limits their values.
/// </remarks>
/// <param name="top">The path in UTF-8.</param>
/// <param name="isRecursive">Whether the descendants are included.</param>
internal sealed class UpdateReplay(byte[] top, bool isRecursive)
{
    /// <summary>The limit of <see cref="Bytes"/>. It is enough for 100,000 znodes with usual paths.</summary>
    public const long MaxBytes = 40 << 20;

    // A tracked znode, its place in the table, and the headers of its arrays.
    private const int BytesPerZnode = 256;
    // A decoded ACL has its text in UTF-16, and objects for each entry.
    private const int BytesPerAclByte = 4;

    private Dictionary<byte[], TrackedZnode> _znodes = new(ByteSequenceComparer.Instance);

    /// <summary>Whether ACLs were forgotten. Until then, an update has no ACL only if the part has not set it.</summary>
    public bool HasForgottenAcls { get; private set; }

    /// <summary>The memory of the tracked znodes, without their values.</summary>
    public long Bytes { get; private set; }

    public long ValueBytes { get; private set; }

    /// <summary>Whether the values of the next rows are tracked, to be the previous data of later updates.</summary>
    public bool KeepsValues { get; set; } = true;

    /// <summary>Returns by how much a row can raise <see cref="Bytes"/> and <see cref="ValueBytes"/>, and the number of its
    /// updates.</summary>
    public (long Bytes, long ValueBytes, int Updates) Measure(ReadOnlyMemory<byte> body, long after, long through)
    {
        long bytes = 0;
        long valueBytes = 0;
        int updates = 0;
        foreach (var (header, change) in ChangesOf(body, through))
        {
            if (!IsIncluded(change.Path.Span))
                continue;
            if (change.Kind != EntryKind.Delete)
                bytes += BytesPerZnode + change.Path.Length + ((long)BytesPerAclByte * change.Acl.Length);
            valueBytes += change.Data.Length;
            updates += header.Zxid > after ? 1 : 0;
        }
        return (bytes, valueBytes, updates);
    }

    /// <summary>Reads a row of the log while the result is enumerated.</summary>
    /// <param name="body">The row's body. The updates can refer to it.</param>
    /// <param name="after">Only entries after this zxid lead to updates. Earlier ones are tracked.</param>
    /// <param name="through">The last zxid to read.</param>
    public IEnumerable<ZnodeUpdate> Read(ReadOnlyMemory<byte> body, long after, long through)
    {
        foreach (var (header, change) in ChangesOf(body, through))
        {
            if (change.Kind is EntryKind.Create or EntryKind.Delete)
                TrackParent(header, change);
            if (!IsIncluded(change.Path.Span))
                continue;
            byte[] path = change.Path.ToArray();
            _znodes.TryGetValue(path, out var before);
            var now = After(header, change, before);
            if (header.Zxid > after)
                yield return UpdateOf(header, change, path, before, now);
            if (change.Kind is EntryKind.Create or EntryKind.SetData && change.HasData)
                now!.Data = KeepsValues ? new KnownData(true, change.Data.ToArray()) : KnownData.Unknown;
            Track(path, before, now);
        }
    }

    /// <summary>Begins another part of the log.</summary>
    public void Reset()
    {
        _znodes = new Dictionary<byte[], TrackedZnode>(ByteSequenceComparer.Instance);
        HasForgottenAcls = false;
        Bytes = 0;
        ValueBytes = 0;
    }

    public void ForgetValues()
    {
        if (ValueBytes == 0)
            return;
        foreach (var znode in _znodes.Values)
            znode.Data = KnownData.Unknown;
        ValueBytes = 0;
    }

    private static IEnumerable<(EntryHeader Header, Change Change)> ChangesOf(ReadOnlyMemory<byte> body, long through)
    {
        var reader = new BatchReader(body);
        while (reader.TryRead(out var entry) && entry.Header.Zxid <= through)
        {
            if (IsOfZnode(entry.Change.Kind))
                yield return (entry.Header, entry.Change);
            if (entry.Change.Kind is not (EntryKind.Multi or EntryKind.CloseSession))
                continue;
            var items = entry.Change.Items.Read();
            while (items.TryRead(out var item))
            {
                if (IsOfZnode(item.Kind))
                    yield return (entry.Header, item);
            }
        }
    }

    private static bool IsOfZnode(EntryKind kind) =>
        kind is EntryKind.Create or EntryKind.Delete or EntryKind.SetData or EntryKind.SetAcl;

    private bool IsIncluded(ReadOnlySpan<byte> path) =>
        isRecursive ? ZnodePath.IsAtOrBelow(path, top) : path.SequenceEqual(top);

    // The znode after a change; null after a deletion.
    private static TrackedZnode? After(in EntryHeader header, in Change change, TrackedZnode? before)
    {
        switch (change.Kind)
        {
            case EntryKind.Delete:
                return null;
            case EntryKind.Create:
                return new TrackedZnode
                {
                    Data = DataOf(change),
                    Acl = AclTable.Decode(change.Acl.Span),
                    AclLength = change.Acl.Length,
                    Stat = new Stat(
                        header.Zxid, header.Zxid, header.Time, header.Time, 0, 0, 0, EphemeralType.SessionOf(change.SessionId),
                        change.Data.Length, 0, header.Zxid),
                };
            case EntryKind.SetData:
                return new TrackedZnode
                {
                    Data = DataOf(change),
                    Acl = before?.Acl,
                    AclLength = before?.AclLength ?? 0,
                    CreatedChildren = before?.CreatedChildren ?? 0,
                    Stat = before?.Stat is not { } stat ? null : stat with
                    {
                        Mzxid = header.Zxid, Mtime = header.Time, Version = change.Number, DataLength = change.Data.Length,
                    },
                };
            default:
                return new TrackedZnode
                {
                    Data = before?.Data ?? KnownData.Unknown,
                    Acl = AclTable.Decode(change.Acl.Span),
                    AclLength = change.Acl.Length,
                    CreatedChildren = before?.CreatedChildren ?? 0,
                    Stat = before?.Stat is not { } known ? null : known with { Aversion = change.Number },
                };
        }
    }

    private static ZnodeUpdate UpdateOf(
        in EntryHeader header, in Change change, byte[] path, TrackedZnode? before, TrackedZnode? now) => new(
        KindOf(change.Kind), path, header.Zxid, header.Time, now?.Data ?? KnownData.None,
        change.Kind == EntryKind.Create ? KnownData.None : before?.Data ?? KnownData.Unknown,
        (now ?? before)?.Stat, (now ?? before)?.Acl);

    public static ZnodeUpdateKind KindOf(EntryKind kind) => kind switch
    {
        EntryKind.Create => ZnodeUpdateKind.Created,
        EntryKind.Delete => ZnodeUpdateKind.Deleted,
        EntryKind.SetData => ZnodeUpdateKind.DataSet,
        _ => ZnodeUpdateKind.AclSet,
    };

    private static KnownData DataOf(in Change change) => new(true, change.HasData ? change.Data : (ReadOnlyMemory<byte>?)null);

    private void TrackParent(in EntryHeader header, in Change change)
    {
        var parent = ZnodePath.ParentOf(change.Path.Span);
        var tracked = _znodes.GetAlternateLookup<ReadOnlySpan<byte>>();
        if (!tracked.TryGetValue(parent.IsEmpty ? ZnodePath.Root : parent, out var znode) || znode.Stat is not { } stat)
            return;
        bool isCreate = change.Kind == EntryKind.Create;
        znode.CreatedChildren = isCreate ? change.Number : znode.CreatedChildren;
        int children = stat.NumChildren + (isCreate ? 1 : -1);
        znode.Stat = stat with
        {
            Pzxid = header.Zxid, NumChildren = children, Cversion = unchecked((2 * znode.CreatedChildren) - children),
        };
    }

    private void Track(byte[] path, TrackedZnode? before, TrackedZnode? now)
    {
        Bytes += BytesOf(path, now) - BytesOf(path, before);
        ValueBytes += (now?.Data.Length ?? 0) - (before?.Data.Length ?? 0);
        if (now is null)
            _znodes.Remove(path);
        else
            _znodes[path] = now;
        if (Bytes <= MaxBytes)
            return;
        Reset();
        HasForgottenAcls = true;
    }

    private static long BytesOf(byte[] path, TrackedZnode? znode) =>
        znode is null ? 0 : BytesPerZnode + path.Length + ((long)BytesPerAclByte * znode.AclLength);

    /// <summary>What the entries read so far reveal about a znode.</summary>
    private sealed class TrackedZnode
    {
        public KnownData Data { get; set; }

        /// <summary>Null if unknown.</summary>
        public Acl[]? Acl { get; set; }

        public int AclLength { get; init; }

        /// <summary>Null unless an entry read so far has created the znode.</summary>
        public Stat? Stat { get; set; }

        /// <summary>How many children were ever created; valid if the Stat is known.</summary>
        public int CreatedChildren { get; set; }
    }
}

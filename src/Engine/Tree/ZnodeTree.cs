using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;

namespace Coordination.Engine.Tree;

/// <summary>The tree of znodes. Only applied entries change it.</summary>
/// <remarks>Guarded by the replica's lock.</remarks>
internal sealed class ZnodeTree
{
    // The object, the header of its array, and its places in the index and among its siblings, without unused capacity.
    internal const int MinBytesPerZnode = 144;

    private ZnodeIndex _index = new();
    // Null after Discard.
    private Znode? _root = new(null, default, default, hasData: true);
    // The part of ApproximateDataSize that is not stored: each path up to its last slash.
    private long _parentPathBytes;

    internal ZnodeTree()
    {
    }

    public Znode Root => _root ?? throw new ObjectDisposedException(nameof(ZnodeTree));

    public AclTable Acls { get; } = new();

    /// <summary>The number of znodes, including the root and those below /zookeeper.</summary>
    public int Count => _index.Count + 1;

    /// <summary>The total length of all paths and data in bytes.</summary>
    public long ApproximateDataSize { get; private set; }

    /// <summary>The memory of the znodes and their ACLs in bytes. The true amount is slightly higher, and never lower.</summary>
    public long MemoryBytes => ApproximateDataSize - _parentPathBytes + Acls.Bytes + ((long)Count * MinBytesPerZnode);

    /// <summary>The sum of the hashes of all znodes. Trees with the same content have the same, whatever their histories.</summary>
    public ulong Digest { get; private set; }

    /// <summary>No ACL was set after this zxid. Initially that of the checkpoint, so it differs among silos.</summary>
    public long LastAclZxid { get; internal set; }

    /// <summary>Finds a znode by its path in UTF-8. An invalid path is not found.</summary>
    public Znode? Find(ReadOnlySpan<byte> path)
    {
        var root = Root;
        return ZnodePath.IsRoot(path) ? root : _index.Find(path);
    }

    /// <summary>Frees all znodes, even if something still refers to this tree or to one of its znodes. Later searches throw, so
    /// that no znode seems to be missing.</summary>
    internal void Discard()
    {
        Root.OwnChildren = null;
        foreach (var node in _index.Znodes)
        {
            node.OwnChildren = null;
            node.MarkDeleted();
        }
        _root = null;
        _index = new ZnodeIndex();
        Acls.Discard();
    }

    /// <inheritdoc cref="ZnodeIndex.Prefetch"/>
    internal void Prefetch(ChangeList.Reader changes) => _index.Prefetch(changes);

    /// <inheritdoc cref="ZnodeIndex.BeginLoad"/>
    internal void BeginLoad() => _index.BeginLoad();

    internal void EndLoad() => _index.EndLoad();

    internal Znode Create(
        ReadOnlySpan<byte> path, ReadOnlySpan<byte> data, bool hasData, ReadOnlySpan<byte> acl, long owner,
        long zxid, long time, int parentCreated)
    {
        Znode parent = ParentOf(path);
        var node = new Znode(parent, path[(path.LastIndexOf((byte)'/') + 1)..], data, hasData)
        {
            Czxid = zxid,
            Mzxid = zxid,
            Ctime = time,
            Mtime = time,
            Owner = owner,
            AclId = Acls.Acquire(acl),
        };
        Digest += ZnodeHash.OfAll(node, Acls) - ZnodeHash.OfChildren(parent);
        var children = parent.OwnChildren ??= new ZnodeChildren();
        children.Add(node);
        children.Created = parentCreated;
        children.Pzxid = zxid;
        Digest += ZnodeHash.OfChildren(parent);
        _index.Add(node, path);
        ApproximateDataSize += path.Length + data.Length;
        _parentPathBytes += path.Length - node.Name.Length;
        return node;
    }

    internal void Delete(Znode node, ReadOnlySpan<byte> path, long zxid)
    {
        if (node.Parent is not { } parent || node.ChildCount > 0)
            throw new InvalidOperationException("the root, or a znode with children, cannot be deleted");
        Digest -= ZnodeHash.OfAll(node, Acls) + ZnodeHash.OfChildren(parent);
        parent.OwnChildren!.Remove(node);
        parent.OwnChildren.Pzxid = zxid;
        Digest += ZnodeHash.OfChildren(parent);
        _index.Remove(node, path);
        node.MarkDeleted();
        Acls.Release(node.AclId);
        ApproximateDataSize -= path.Length + node.Data.Length;
        _parentPathBytes -= path.Length - node.Name.Length;
    }

    internal void SetData(Znode node, ReadOnlySpan<byte> data, bool hasData, int version, long zxid, long time)
    {
        ApproximateDataSize += data.Length - node.Data.Length;
        ulong key = ZnodeHash.KeyOf(node), before = ZnodeHash.OfData(key, node);
        node.SetData(data, hasData);
        node.Version = version;
        node.Mzxid = zxid;
        node.Mtime = time;
        Digest += ZnodeHash.OfData(key, node) - before;
    }

    /// <summary>Replaces the data without changing the version, the mzxid or the mtime.</summary>
    internal void ShowData(Znode node, ReadOnlySpan<byte> data, bool hasData)
    {
        ApproximateDataSize += data.Length - node.Data.Length;
        node.SetData(data, hasData);
    }

    internal void SetAcl(Znode node, ReadOnlySpan<byte> acl, int aversion, long zxid)
    {
        ulong key = ZnodeHash.KeyOf(node), before = ZnodeHash.OfAcl(key, node, Acls);
        // Acquires the new ACL first, so that setting the same one does not remove it from the table.
        int id = Acls.Acquire(acl);
        Acls.Release(node.AclId);
        node.AclId = id;
        node.Aversion = aversion;
        LastAclZxid = zxid;
        Digest += ZnodeHash.OfAcl(key, node, Acls) - before;
    }

    internal Znode Load(scoped in ZnodeRecord record)
    {
        bool isRoot = ZnodePath.IsRoot(record.Path);
        var parent = isRoot ? null : ParentOf(record.Path);
        var name = isRoot ? default : record.Path[(record.Path.LastIndexOf((byte)'/') + 1)..];
        var node = new Znode(parent, name, record.Data, record.HasData)
        {
            Czxid = record.Czxid,
            Mzxid = record.Mzxid,
            Ctime = record.Ctime,
            Mtime = record.Mtime,
            Version = record.Version,
            Aversion = record.Aversion,
            Owner = record.EphemeralOwner,
            AclId = Acls.Acquire(record.Acl),
        };
        // A znode that never had a child needs no ZnodeChildren.
        if (record.CreatedChildren != 0 || record.Pzxid != record.Czxid)
            node.OwnChildren = new ZnodeChildren { Created = record.CreatedChildren, Pzxid = record.Pzxid };
        if (parent is null)
        {
            _root = node;
        }
        else
        {
            (parent.OwnChildren ??= new ZnodeChildren { Pzxid = parent.Czxid }).Add(node);
            _index.Add(node, record.Path);
        }
        Digest += ZnodeHash.OfAll(node, Acls);
        ApproximateDataSize += record.Path.Length + record.Data.Length;
        _parentPathBytes += record.Path.Length - name.Length;
        return node;
    }

    private Znode ParentOf(ReadOnlySpan<byte> path) =>
        Find(ZnodePath.ParentOf(path)) ?? throw new InvalidOperationException("the parent of the znode does not exist");
}

using Coordination.Engine.Quotas;
using Coordination.Protocol;

namespace Coordination.Engine.Tree;

/// <summary>A znode in memory.</summary>
/// <remarks>A million of them should take a few hundred megabytes. So the name and the data share an array, the path is not
/// stored, and <see cref="ZnodeChildren"/> contains what only parents need. Guarded by the replica's lock.</remarks>
internal sealed class Znode
{
    private const int NullDataFlag = int.MinValue;
    private const int SharedFlag = 1 << 30;
    private const int DeletedFlag = 1 << 29;
    // Dropping less is not worth an allocation.
    private const int MaxKeptData = 32;

    private byte[] _nameAndData;
    private int _nameLength;

    internal Znode(Znode? parent, ReadOnlySpan<byte> name, ReadOnlySpan<byte> data, bool hasData)
    {
        Parent = parent;
        _nameAndData = Join(name, data);
        _nameLength = name.Length | (hasData ? 0 : NullDataFlag);
    }

    /// <summary>The last element of the path; empty for the root.</summary>
    public ReadOnlySpan<byte> Name => _nameAndData.AsSpan(0, NameLength);

    public ReadOnlySpan<byte> Data => _nameAndData.AsSpan(NameLength);

    /// <summary>False if the data is null, which ZooKeeper distinguishes from empty data.</summary>
    public bool HasData => (_nameLength & NullDataFlag) == 0;

    public int ChildCount => OwnChildren?.Count ?? 0;

    public ZnodeChildren Children => OwnChildren ?? ZnodeChildren.None;

    /// <summary>The session that owns an ephemeral; 0 for any other znode.</summary>
    public long EphemeralOwner => EphemeralType.SessionOf(Owner);

    /// <summary>The ACL's id in the <see cref="AclTable"/>.</summary>
    public int AclId { get; internal set; }

    public Stat Stat => new(
        Czxid, Mzxid, Ctime, Mtime, Version, Cversion, Aversion, EphemeralOwner, Data.Length, ChildCount, Pzxid);

    internal Znode? Parent { get; }

    /// <summary>The session that owns the znode, an <see cref="EphemeralType"/>, or 0.</summary>
    internal long Owner { get; init; }

    /// <summary>The index in the <see cref="OwnedZnodes"/> of the owner.</summary>
    internal int Index { get; set; }

    internal long Czxid { get; init; }

    /// <summary>Whether the znode is no longer in the tree.</summary>
    internal bool IsDeleted => (_nameLength & DeletedFlag) != 0;

    internal long Mzxid { get; set; }

    internal long Ctime { get; init; }

    internal long Mtime { get; set; }

    internal int Version { get; set; }

    internal int Aversion { get; set; }

    /// <summary>Null until the first child is created.</summary>
    internal ZnodeChildren? OwnChildren { get; set; }

    internal long Pzxid => OwnChildren?.Pzxid ?? Czxid;

    internal int CreatedChildren => OwnChildren?.Created ?? 0;

    private int NameLength => _nameLength & ~(NullDataFlag | SharedFlag | DeletedFlag);

    // ZooKeeper counts the creates and the deletes of children. There were Created - Count deletes.
    private int Cversion => OwnChildren is { } children ? unchecked(2 * children.Created - children.Count) : 0;

    public byte[] GetPath()
    {
        if (Parent is null)
            return ZnodePath.Root.ToArray();
        int length = 0;
        for (Znode node = this; node.Parent is not null; node = node.Parent)
            length += 1 + node.NameLength;
        byte[] path = new byte[length];
        for (Znode node = this; node.Parent is not null; node = node.Parent)
        {
            length -= node.NameLength;
            node.Name.CopyTo(path.AsSpan(length));
            path[--length] = (byte)'/';
        }
        return path;
    }

    /// <summary>Returns the current data, to be read without the replica's lock. Later sets do not overwrite it.</summary>
    /// <remarks>Readers may call this concurrently, since all of them set the same flag.</remarks>
    public ReadOnlyMemory<byte> ShareData()
    {
        _nameLength |= SharedFlag;
        return _nameAndData.AsMemory(NameLength);
    }

    /// <summary>Whether the tree still contains an array that <see cref="ShareData"/> has returned. Needs no lock, if the result
    /// may be out of date.</summary>
    public bool Stores(byte[] array) => !IsDeleted && ReferenceEquals(array, _nameAndData);

    internal bool HasPath(ReadOnlySpan<byte> path)
    {
        for (Znode node = this; node.Parent is not null; node = node.Parent)
        {
            var name = node.Name;
            if (!path.EndsWith(name))
                return false;
            path = path[..^name.Length];
            if (path.IsEmpty || path[^1] != '/')
                return false;
            path = path[..^1];
        }
        return path.IsEmpty;
    }

    internal void MarkDeleted() => _nameLength |= DeletedFlag;

    /// <summary>Frees the data of a deleted znode. A snapshot of a list can keep the znode, but needs only its name.</summary>
    internal void DropData()
    {
        if (Data.Length > MaxKeptData)
            _nameAndData = Name.ToArray();
    }

    internal void SetData(ReadOnlySpan<byte> data, bool hasData)
    {
        // Data of the same length is overwritten in place, without an allocation.
        if (data.Length == Data.Length && (_nameLength & SharedFlag) == 0)
            data.CopyTo(_nameAndData.AsSpan(NameLength));
        else
            _nameAndData = Join(Name, data);
        _nameLength = NameLength | (hasData ? 0 : NullDataFlag);
    }

    private static byte[] Join(ReadOnlySpan<byte> name, ReadOnlySpan<byte> data)
    {
        byte[] joined = GC.AllocateUninitializedArray<byte>(name.Length + data.Length);
        name.CopyTo(joined);
        data.CopyTo(joined.AsSpan(name.Length));
        return joined;
    }
}

/// <summary>Remembers the state of a znode, to find out later whether it has changed.</summary>
/// <remarks>Used under the replica's lock, which may be released in between.</remarks>
internal readonly struct ZnodeVersion
{
    private readonly Znode _node;
    private readonly long _mzxid;
    private readonly long _pzxid;
    private readonly int _aversion;

    public ZnodeVersion(ReadOnlySpan<byte> path, Znode node)
    {
        _node = node;
        // The usage that a quota shows changes without a new mzxid. So znodes below /zookeeper/quota always count as changed.
        _mzxid = QuotaPath.IsBelowRoot(path) ? 0 : node.Mzxid;
        _pzxid = node.Pzxid;
        _aversion = node.Aversion;
    }

    /// <summary>Whether the znode still exists with the same data, children and ACL.</summary>
    public bool IsCurrent =>
        !_node.IsDeleted && _node.Mzxid == _mzxid && _node.Pzxid == _pzxid && _node.Aversion == _aversion;
}

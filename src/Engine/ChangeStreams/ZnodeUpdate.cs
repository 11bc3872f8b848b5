using Coordination.Protocol;

namespace Coordination.Engine.ChangeStreams;

/// <summary>A change of a znode, as clients receive it that watch from a zxid on.</summary>
/// <param name="Kind">The kind of the change.</param>
/// <param name="Path">The path in UTF-8.</param>
/// <param name="Zxid">The zxid of the entry.</param>
/// <param name="Time">The time of the entry, in milliseconds since 1970.</param>
/// <param name="Data">The new data; none after a deletion.</param>
/// <param name="Previous">The previous data; none before a creation.</param>
/// <param name="Stat">The new Stat, or the last one of a deleted znode; null if unknown.</param>
/// <param name="Acl">The new ACL, or the last one of a deleted znode; null if unknown.</param>
internal sealed record ZnodeUpdate(
    ZnodeUpdateKind Kind, byte[] Path, long Zxid, long Time, KnownData Data, KnownData Previous, Stat? Stat, Acl[]? Acl)
{
    /// <summary>The memory of an update beside its <see cref="Length"/>: its objects, and the headers of its arrays.</summary>
    public const int Overhead = 320;

    /// <summary>The length of the path and of both values.</summary>
    public long Length => (long)Path.Length + Data.Length + Previous.Length;
}

/// <summary>The kinds of updates. The numbers are part of the protocol: see docs/internals/protocol.md.</summary>
internal enum ZnodeUpdateKind
{
    Created = 1,
    Deleted = 2,
    DataSet = 3,
    AclSet = 4,

    /// <summary>Sent to a cache in place of a creation or a new ACL that hides the znode from the client.</summary>
    Unreadable = 5,
}

/// <summary>The znodes whose updates a subscriber receives.</summary>
internal enum UpdateScope
{
    Znode,

    /// <summary>A znode and its children.</summary>
    Children,

    /// <summary>A znode and all its descendants.</summary>
    Tree,
}

/// <summary>A znode's data, if it is known.</summary>
/// <param name="IsKnown">Whether the data is known.</param>
/// <param name="Bytes">The data; null if it is null or unknown, or if the znode does not exist.</param>
internal readonly record struct KnownData(bool IsKnown, ReadOnlyMemory<byte>? Bytes)
{
    public static KnownData Unknown => default;

    /// <summary>The data of a znode that does not exist.</summary>
    public static KnownData None => new(true, null);

    public int Length => Bytes?.Length ?? 0;
}

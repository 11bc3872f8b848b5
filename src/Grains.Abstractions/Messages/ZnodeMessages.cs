using Coordination.Protocol;
using Orleans;

namespace Coordination.Grains.Messages;

/// <summary>The parameters with which a znode is created.</summary>
/// <param name="Data">The data, which may be null.</param>
/// <param name="Mode">The mode of ZooKeeper's create.</param>
/// <param name="Acl">The ACL; null to permit everything to everyone.</param>
/// <param name="TimeToLiveMilliseconds">For modes with a time to live: how long after its last change the znode is deleted.</param>
[GenerateSerializer, Immutable]
[Alias("Coordination.ZnodeCreation")]
public sealed record ZnodeCreation(
    [property: Id(0)] byte[]? Data,
    [property: Id(1)] CreateMode Mode = CreateMode.Persistent,
    [property: Id(2)] Acl[]? Acl = null,
    [property: Id(3)] long? TimeToLiveMilliseconds = null);

/// <summary>The result of creating a znode.</summary>
/// <param name="Path">The path, with the suffix if the znode is sequential.</param>
/// <param name="Stat">The Stat. Its czxid can serve as a fencing token.</param>
[GenerateSerializer, Immutable]
[Alias("Coordination.CreatedZnode")]
public sealed record CreatedZnode(
    [property: Id(0)] string Path,
    [property: Id(1)] Stat Stat)
{
    /// <summary>The zxid of the creation.</summary>
    public long Zxid => Stat.Czxid;
}

/// <summary>The data and the Stat of a znode.</summary>
/// <param name="Data">The data, which may be null.</param>
/// <param name="Stat">The Stat.</param>
/// <param name="Zxid">The zxid of the state that was read.</param>
[GenerateSerializer, Immutable]
[Alias("Coordination.ZnodeData")]
public sealed record ZnodeData(
    [property: Id(0)] byte[]? Data,
    [property: Id(1)] Stat Stat,
    [property: Id(2)] long Zxid = 0);

/// <summary>The Stat of a znode.</summary>
/// <param name="Stat">The Stat; null if the znode does not exist.</param>
/// <param name="Zxid">The zxid of the state that was read.</param>
[GenerateSerializer, Immutable]
[Alias("Coordination.ZnodeStat")]
public sealed record ZnodeStat(
    [property: Id(0)] Stat? Stat,
    [property: Id(1)] long Zxid);

/// <summary>The children and the Stat of a znode.</summary>
/// <param name="Names">The names of the children, in byte order.</param>
/// <param name="Stat">The Stat.</param>
/// <param name="Zxid">The zxid of the state that was read.</param>
[GenerateSerializer, Immutable]
[Alias("Coordination.ZnodeChildren")]
public sealed record ZnodeChildren(
    [property: Id(0)] string[] Names,
    [property: Id(1)] Stat Stat,
    [property: Id(2)] long Zxid = 0);

/// <summary>The ACL and the Stat of a znode.</summary>
/// <param name="Acl">The ACL.</param>
/// <param name="Stat">The Stat.</param>
/// <param name="Zxid">The zxid of the state that was read.</param>
[GenerateSerializer, Immutable]
[Alias("Coordination.ZnodeAcl")]
public sealed record ZnodeAcl(
    [property: Id(0)] Acl[] Acl,
    [property: Id(1)] Stat Stat,
    [property: Id(2)] long Zxid = 0);

/// <summary>An event of a znode.</summary>
/// <param name="Type">The type of the event.</param>
/// <param name="Path">The path of the znode.</param>
/// <param name="Zxid">The zxid of the change.</param>
[GenerateSerializer, Immutable]
[Alias("Coordination.ZnodeEvent")]
public sealed record ZnodeEvent(
    [property: Id(0)] WatchEventType Type,
    [property: Id(1)] string Path,
    [property: Id(2)] long Zxid);

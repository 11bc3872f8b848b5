using System.Text;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Tree;
using Coordination.Protocol;
using Permissions = Coordination.Protocol.Permissions;

namespace Coordination.Compatibility.Tests.Moving.Models;

/// <summary>A znode, as a test expects it.</summary>
internal sealed record ModelZnode(long Czxid, long Ctime)
{
    public string? Data { get; init; } = "";

    /// <summary>An id in the scheme <c>ip</c>; null for everybody.</summary>
    public string? Acl { get; init; }

    public long Mzxid { get; init; } = Czxid;

    public long Mtime { get; init; } = Ctime;

    public int Version { get; init; }

    public int CreatedChildren { get; init; }

    public int Aversion { get; init; }

    public long Owner { get; init; }

    public long Pzxid { get; init; } = Czxid;

    public static ModelZnode Of(ZnodeChange znode) => new(znode.Czxid, znode.Ctime)
    {
        Data = znode.Data is { } data ? Encoding.UTF8.GetString(data.Span) : null,
        Acl = AclTable.Decode(znode.Acl.Span) is [var entry] && entry != Protocol.Acl.Open ? entry.Identity.Id : null,
        Mzxid = znode.Mzxid,
        Mtime = znode.Mtime,
        Version = znode.Version,
        CreatedChildren = znode.CreatedChildren,
        Aversion = znode.Aversion,
        Owner = znode.EphemeralOwner,
        Pzxid = znode.Pzxid,
    };

    public static void WriteAcl(JuteBuffer buffer, string? acl) => AclVector.Write(
        buffer, [acl is null ? Protocol.Acl.Open : new Acl(Permissions.All, new Identity("ip", acl))]);

    public static void WriteData(JuteBuffer buffer, string? data) =>
        buffer.WriteBuffer(data is null ? null : Encoding.UTF8.GetBytes(data));
}

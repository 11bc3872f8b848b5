using Coordination.Engine.Log;
using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.Engine.Checkpoint;

/// <summary>The tree before the first log entry: that of a new ZooKeeper server, with the same Stats, and the list of
/// extensions.</summary>
internal static class Genesis
{
    /// <summary>The state of a checkpoint that contains no log entries.</summary>
    public static CheckpointState State { get; } = new(0, 0, 0, 0, LogFormat.InitialLevel);

    /// <summary>The znodes for a log that starts with a format level, parents first.</summary>
    public static IEnumerable<ZnodeChange> Znodes(int formatLevel = LogFormat.InitialLevel)
    {
        yield return Put("/"u8);
        yield return Put("/zookeeper"u8);
        // ZooKeeper creates this znode with -1 in all fields of its Stat. Only the aversion keeps it.
        yield return Put("/zookeeper/config"u8, AclTable.Encode([Acl.ReadOnly]), aversion: -1);
        yield return Put(
            "/zookeeper/extensions"u8, AclTable.Encode([Acl.ReadOnly]), data: OfferedExtensions.ListAt(formatLevel));
        yield return Put("/zookeeper/quota"u8);
    }

    internal static ZnodeRecord RecordOf(ZnodeChange change) => new()
    {
        Path = change.Path.Span,
        Data = change.Data!.Value.Span,
        HasData = true,
        Acl = change.Acl.Span,
        Czxid = 0,
        Mzxid = 0,
        Pzxid = 0,
        Ctime = 0,
        Mtime = 0,
        Version = 0,
        Aversion = change.Aversion,
        CreatedChildren = 0,
        EphemeralOwner = 0,
    };

    private static ZnodeChange Put(ReadOnlySpan<byte> path, byte[]? acl = null, int aversion = 0, byte[]? data = null) => new()
    {
        Path = path.ToArray(),
        Kind = ZnodeChangeKind.Put,
        DataSet = true,
        Data = data ?? ReadOnlyMemory<byte>.Empty,
        AclSet = true,
        Acl = acl ?? [],
        Aversion = aversion,
        PzxidSet = true,
        CreatedChildrenSet = true,
    };
}

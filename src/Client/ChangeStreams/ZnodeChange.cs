using Coordination.Protocol;

namespace Coordination.Client;

/// <summary>A change of a znode, with the previous data.</summary>
/// <param name="Kind">The kind of change.</param>
/// <param name="Path">The znode.</param>
/// <param name="Zxid">The zxid of the change; -1 if the server does not send it. To resume later, pass it to
/// <see cref="ICoordinationClient.WatchChangesAsync"/> after processing the last change of the zxid
/// (<see cref="IsLastOfZxid"/>).</param>
public sealed record ZnodeChange(ZnodeChangeKind Kind, string Path, long Zxid)
{
    /// <summary>The time of the change on the server's clock; null if unknown.</summary>
    public DateTimeOffset? Time { get; init; }

    /// <summary>Whether <see cref="Data"/> is known. A server withholds it from a past change if the ACL of that time is
    /// unknown.</summary>
    public bool IsDataKnown { get; init; }

    /// <summary>The data after the change; null if the znode has none or was deleted, or if it is unknown.</summary>
    public ReadOnlyMemory<byte>? Data { get; init; }

    /// <summary>Whether <see cref="Previous"/> is known. For changes that are read from the log, it is unknown if the log no longer
    /// contains the previous write.</summary>
    public bool IsPreviousKnown { get; init; }

    /// <summary>The data before the change; null if the znode had none or did not exist, or if it is unknown.</summary>
    public ReadOnlyMemory<byte>? Previous { get; init; }

    /// <summary>The Stat after the change, or before a deletion; null if unknown.</summary>
    public Stat? Stat { get; init; }

    /// <summary>Whether this is the last change of its zxid. A transaction may have several.</summary>
    public bool IsLastOfZxid { get; init; } = true;
}

/// <summary>The kind of a <see cref="ZnodeChange"/>.</summary>
public enum ZnodeChangeKind
{
    /// <summary>Changes up to this zxid may be missing, so read the znodes again. The stream contains all later changes.</summary>
    HistoryLost = -1,

    /// <summary>The znode was created.</summary>
    Created = 1,

    /// <summary>The znode was deleted.</summary>
    Deleted = 2,

    /// <summary>The data was set.</summary>
    DataSet = 3,

    /// <summary>The ACL was set.</summary>
    AclSet = 4,
}

/// <summary>The znodes that are watched for changes.</summary>
public enum ChangeScope
{
    /// <summary>One znode.</summary>
    Znode,

    /// <summary>A znode and all its descendants.</summary>
    Tree,
}

using Coordination.Engine.ChangeStreams;
using Coordination.Engine.Log;
using Coordination.Protocol;

namespace Coordination.Server.History;

/// <summary>A change of one znode in the history.</summary>
internal sealed record PastChange
{
    /// <summary>Identifies the change, also among those of one multi.</summary>
    public required HistoryCursor Cursor { get; init; }

    public required long Zxid { get; init; }

    public required DateTimeOffset Time { get; init; }

    public required string Path { get; init; }

    public required ZnodeUpdateKind Operation { get; init; }

    public required ChangeCause Cause { get; init; }

    /// <summary>The session that requested the change, or that has ended; 0 for none.</summary>
    public required long SessionId { get; init; }

    /// <summary>The client of that session, or the service. Null if the log does not record it.</summary>
    public required Origin? Origin { get; init; }

    /// <summary>The new version of the data or of the ACL; null for a deletion.</summary>
    public required int? Version { get; init; }

    /// <summary>The ACL that the change has set, without digest hashes; null if it has set none.</summary>
    public required Acl[]? Acl { get; init; }

    public required PastData Before { get; init; }

    public required PastData After { get; init; }

    /// <summary>For the deletion of a znode whose descendants were deleted in earlier transactions, the zxid of the first of
    /// these; otherwise null.</summary>
    public long? DeletionStart { get; init; }

    /// <summary>The changes for which this one stands on a grouped page; null on other pages.</summary>
    public ChangeGroup? Group { get; init; }
}

internal enum ChangeCause
{
    /// <summary>A single write of a client or of the service, which deletes unused containers and expired znodes.</summary>
    Write,

    /// <summary>A part of a multi or of the deletion of a subtree.</summary>
    Multi,

    /// <summary>The session of an ephemeral znode was closed or has expired.</summary>
    SessionEnd,
}

/// <summary>The data of a znode before or after a change.</summary>
/// <param name="Status">Whether the data is known, or why not.</param>
/// <param name="Bytes">The data if it is known; null for null data.</param>
internal readonly record struct PastData(PastDataStatus Status, byte[]? Bytes = null);

internal enum PastDataStatus
{
    Known,

    /// <summary>The znode did not exist.</summary>
    NoZnode,

    /// <summary>The data was written before the oldest entry of the log.</summary>
    OutsideLog,

    /// <summary>The call has reached its limit. <see cref="ChangeHistory.ReadChangeAsync"/> searches further.</summary>
    NotSearched,

    /// <summary>The ACL of that time is outside the log, so only the superuser may read the data.</summary>
    Withheld,
}

using Coordination.Inspection.Restoring;

namespace Coordination.WebConsole.Servers;

/// <summary>Reads past changes from the log.</summary>
internal interface IHistorySource
{
    /// <summary>Returns the changes of the request's znode that the visitor may read, newest first.</summary>
    Task<HistoryPage> ReadAsync(ConsoleRequest request, HistorySearch search);

    /// <summary>Returns a change of the request's znode, and searches further than a page for its earlier data.</summary>
    /// <returns>Null if the log no longer contains it.</returns>
    Task<HistoryEntry?> FindAsync(ConsoleRequest request, string id);

    /// <summary>Reads the ACL and the type that a znode had at a zxid, as <c>undo</c> does. The znode must have changed
    /// since.</summary>
    Task<EarlierTree> ReadAccessAsync(ConsoleRequest request, string path, long zxid);
}

/// <summary>A part of the history.</summary>
/// <param name="Changes">The changes, newest first.</param>
/// <param name="Next">The cursor for older changes; null if there are none.</param>
/// <param name="ReachesBackTo">The time of the oldest entry of the log; null if it is empty.</param>
public sealed record HistoryPage(IReadOnlyList<HistoryEntry> Changes, string? Next, DateTimeOffset? ReachesBackTo);

/// <summary>A change of a znode.</summary>
public sealed record HistoryEntry(string Id, long Zxid, DateTimeOffset Time, ZnodeChangeKind Kind, string Path)
{
    /// <summary>The session; 0 if the server has made the change.</summary>
    public long Session { get; init; }

    /// <summary>Why the server has made the change: sessionEnd or server. Null for the request of a client.</summary>
    public string? Cause { get; init; }

    public IReadOnlyList<string> Identities { get; init; } = [];

    /// <summary>The address of the client; null if the log has not recorded it.</summary>
    public string? Address { get; init; }

    /// <summary>The name that the client has given itself, which proves nothing; null for none.</summary>
    public string? ClientName { get; init; }

    /// <summary>The data before the change; null if the znode did not exist, or if it is unknown.</summary>
    public byte[]? Before { get; init; }

    /// <summary>Whether the empty data before the change was null.</summary>
    public bool WasNull { get; init; }

    /// <summary>The data after the change; null if the znode was deleted, or if it is unknown.</summary>
    public byte[]? After { get; init; }

    /// <summary>Why data is unknown: outsideLog, notSearched or withheld. Null if it is known.</summary>
    public string? MissingData { get; init; }

    /// <summary>The ACL of the znode at that time, without the hashes of passwords; null if it is unknown.</summary>
    public IReadOnlyList<Acl>? Acl { get; init; }

    /// <summary>The zxid at which the deletion of the descendants began, if that was an earlier transaction.</summary>
    public long? DeletionStart { get; init; }

    /// <summary>The changes for which this one stands on a grouped page; null on other pages.</summary>
    public HistoryGroup? Group { get; init; }
}

/// <summary>The changes of a path on one page.</summary>
/// <param name="Pattern">The path, with * for the generated parts of its name.</param>
/// <param name="Count">The number of changes.</param>
/// <param name="Since">The time of the oldest one.</param>
/// <param name="Descendants">How many descendants were deleted with the newest change.</param>
public sealed record HistoryGroup(string Pattern, int Count, DateTimeOffset Since, int Descendants);

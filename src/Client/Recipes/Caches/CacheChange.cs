namespace Coordination.Client.Recipes;

/// <summary>The znodes that a <see cref="ZnodeCache"/> contains.</summary>
public enum CacheScope
{
    /// <summary>A single znode.</summary>
    Node,

    /// <summary>A znode and its children.</summary>
    Children,

    /// <summary>A znode and all its descendants.</summary>
    Tree,
}

/// <summary>A change of a cached znode.</summary>
/// <param name="Path">The path of the znode.</param>
/// <param name="Before">The znode before the change; null if it did not exist, or was unreadable.</param>
/// <param name="Now">The znode after the change; null if it was deleted, or <see cref="IsUnreadable"/>.</param>
public readonly record struct CacheChange(string Path, Znode? Before, Znode? Now)
{
    /// <summary>Whether <see cref="Now"/> is null because the client may not read the znode or one of its ancestors. Another change
    /// follows when the znode is readable again, or is known to be deleted.</summary>
    public bool IsUnreadable { get; init; }

    internal bool WasUnreadable { get; init; }

    // The data is compared, too, because a server on a copy of its files can issue a zxid again.
    internal bool IsEmpty => Before is { } before && Now is { } now
        ? before.Stat.Mzxid == now.Stat.Mzxid && before.Stat.Czxid == now.Stat.Czxid
            && before.Data.Span.SequenceEqual(now.Data.Span)
        : Before is null && Now is null && WasUnreadable == IsUnreadable;
}

/// <summary>How a snapshot differs from the previous one. Each path has at most one change.</summary>
/// <remarks>It lacks the snapshot itself. Updates wait for slow handlers, and a snapshot that was read again shares no memory with
/// the previous one.</remarks>
/// <param name="Unreadable">The <see cref="CacheSnapshot.Unreadable"/> of the snapshot.</param>
/// <param name="Changes">The changes.</param>
internal sealed record CacheUpdate(IReadOnlySet<string> Unreadable, IReadOnlyList<CacheChange> Changes);

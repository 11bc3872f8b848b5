namespace Coordination.Client.Recipes;

/// <summary>What the owner of a <see cref="CacheFollower"/> does with its snapshots.</summary>
internal sealed record CacheOptions
{
    /// <summary>Updates the owner's view before any caller or handler learns of the snapshot. It delays the cache, so it must not
    /// call a handler. An exception for the first snapshot fails the start.</summary>
    internal Action<CacheUpdate, CacheLog>? Published { get; init; }

    /// <summary>Returns the calls of the application's handlers for an update; null if there are none.</summary>
    internal Func<CacheUpdate, IEnumerable<HandlerCall>>? Calls { get; init; }

    /// <summary>Whether the owner knows nothing unless it may read the root. The start then fails, and a running cache is stale.
    /// </summary>
    internal bool NeedsRoot { get; init; }

    /// <summary>Whether the start waits for a server beyond the client's <c>RequestTimeout</c>.</summary>
    internal bool WaitsForServer { get; init; }

    /// <summary>Receives the reasons why the cache is not updated, for an owner that also reports unreadable znodes
    /// itself.</summary>
    internal Action<string>? Report { get; init; }

    /// <summary>Whether the change of a znode must be published together with its unreadable siblings. A stream always reports
    /// them, but a watch does not.</summary>
    internal Func<string, bool> RereadsSiblingsOf { get; init; } = static _ => false;
}

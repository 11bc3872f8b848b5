using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Coordination.Client.Recipes;

/// <summary>Follows an election without taking part in it.</summary>
/// <remarks>Works for candidates with <see cref="LeaderLatch"/>, <see cref="LeaderSelector"/>, and their equivalents in Curator.
/// It follows the rules of <see cref="ZnodeCache"/>. While the connection is lost, it returns the last known leader, and
/// <see cref="IsStale"/> is true.</remarks>
[SuppressMessage("ApiDesign", "RS0026", Justification = ZnodeCache.Overloads)]
[SuppressMessage("ApiDesign", "RS0027", Justification = ZnodeCache.Overloads)]
public sealed class LeaderObserver : IAsyncDisposable
{
    private readonly CacheFollower _cache;
    private volatile KnownLeader? _leader;

    private LeaderObserver(ICoordinationClient client, string path, Func<string?, Task>? changed)
    {
        var candidates = new Candidates(path);
        _cache = new CacheFollower(client, path, CacheScope.Children, new CacheOptions
        {
            NeedsRoot = true,
            Published = (update, _) => _leader = candidates.Apply(update),
            Calls = changed is null ? null : CallsOf(changed, path),
        });
    }

    /// <summary>The id of the leader; null if there is none, and empty if it <see cref="IsUnreadable"/>.</summary>
    public string? Leader => IdOf(_leader);

    /// <summary>Whether the id of the leader is unknown, because the client may not read its znode or that of the
    /// election.</summary>
    public bool IsUnreadable => _leader is { Id: null };

    /// <summary>Whether the leader may have changed, because the connection was lost or the election has become
    /// unreadable.</summary>
    public bool IsStale => _cache.IsStale;

    /// <summary>Creates an observer, and waits until the leader is known.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode of the election.</param>
    /// <param name="changed">Called with each new <see cref="Leader"/>; null for no handler.</param>
    /// <param name="cancellationToken">Cancels the wait, and disposes the observer.</param>
    /// <exception cref="AccessDeniedException">The client may not read the znode of the election.</exception>
    public static Task<LeaderObserver> StartAsync(
        ICoordinationClient client, string path, Action<string?>? changed = null, CancellationToken cancellationToken = default) =>
        StartAsync(client, path, HandlerQueue.Wrap(changed), cancellationToken);

    /// <inheritdoc cref="StartAsync(ICoordinationClient, string, Action{string}, CancellationToken)"/>
    [OverloadResolutionPriority(1)]
    public static async Task<LeaderObserver> StartAsync(
        ICoordinationClient client, string path, Func<string?, Task>? changed, CancellationToken cancellationToken = default)
    {
        var observer = new LeaderObserver(client, path, changed);
        await observer._cache.StartAsync(cancellationToken).ConfigureAwait(false);
        return observer;
    }

    /// <summary>Waits until <see cref="Leader"/> reflects the client's earlier writes, like
    /// <see cref="ZnodeCache.WaitForOwnWritesAsync"/>.</summary>
    public Task WaitForOwnWritesAsync(CancellationToken cancellationToken = default) =>
        _cache.WaitForOwnWritesAsync(cancellationToken);

    /// <summary>Stops following the election.</summary>
    public ValueTask DisposeAsync() => _cache.DisposeAsync();

    private static string? IdOf(KnownLeader? leader) => leader is null ? null : leader.Id ?? "";

    // The handler can be behind the cache, so it has its own candidates.
    private static Func<CacheUpdate, IEnumerable<HandlerCall>> CallsOf(Func<string?, Task> changed, string path)
    {
        var candidates = new Candidates(path);
        KnownLeader? announced = null;
        return update =>
        {
            var leader = candidates.Apply(update);
            if (leader == announced)
                return [];
            announced = leader;
            return [new HandlerCall(path, () => changed(IdOf(leader)))];
        };
    }
}

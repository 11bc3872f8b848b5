using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Coordination.Client.Recipes;

/// <summary>A distributed value that is read from memory and changed with compare-and-set.</summary>
/// <remarks>Compatible with Curator's <c>SharedValue</c>: the value is the data of a znode. It follows the rules of
/// <see cref="ZnodeCache"/>. It keeps the last known value while the connection is lost, and while the znode
/// <see cref="IsUnreadable"/>.</remarks>
[SuppressMessage("ApiDesign", "RS0026", Justification = ZnodeCache.Overloads)]
[SuppressMessage("ApiDesign", "RS0027", Justification = ZnodeCache.Overloads)]
public sealed class CachedValue : IAsyncDisposable
{
    // The cache needs one read, unless the connection is lost.
    private static readonly TimeSpan s_maxCatchUp = TimeSpan.FromSeconds(1);

    private readonly AtomicValue _value;
    private readonly CacheFollower _cache;
    private volatile CacheSnapshot _lastReadable = CacheSnapshot.Empty;
    // The last write of TrySetAsync, until the cache has read the znode again. That read wins even if it is older, because the
    // servers have then lost the write.
    private StrongBox<Znode>? _written;

    private CachedValue(ICoordinationClient client, string path, Func<Znode?, Task>? changed)
    {
        _value = new AtomicValue(client, path);
        _cache = new CacheFollower(client, path, CacheScope.Node, new CacheOptions
        {
            NeedsRoot = true,
            Published = (update, _) => _lastReadable = update.Unreadable.Count == 0 ? _cache!.Snapshot : _lastReadable,
            Calls = changed is null ? null : update => update.Changes.Where(static change => !change.IsUnreadable)
                .Select(change => new HandlerCall(path, () => changed(change.Now))),
        });
    }

    /// <summary>The last known value; null if there is none. It includes the writes of <see cref="TrySetAsync"/>.</summary>
    public Znode? Current
    {
        get
        {
            var written = Volatile.Read(ref _written);
            var cached = _lastReadable.Find(_cache.Path);
            return written is null || cached?.Stat.Mzxid >= written.Value.Stat.Mzxid ? cached : written.Value;
        }
    }

    /// <summary>Whether the client may no longer read the znode.</summary>
    public bool IsUnreadable => _cache.Snapshot.Unreadable.Count > 0;

    /// <summary>Whether the value may have changed, because the connection was lost or it <see cref="IsUnreadable"/>.</summary>
    public bool IsStale => _cache.IsStale;

    /// <summary>Creates the object, and waits until the value is known.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode. It need not exist; the first write creates it with its parents.</param>
    /// <param name="changed">Called with each new value, or null if the znode was deleted. Null for no handler.</param>
    /// <param name="cancellationToken">Cancels the wait, and disposes the object.</param>
    /// <exception cref="AccessDeniedException">The client may not read the znode.</exception>
    public static Task<CachedValue> StartAsync(
        ICoordinationClient client, string path, Action<Znode?>? changed = null, CancellationToken cancellationToken = default) =>
        StartAsync(client, path, HandlerQueue.Wrap(changed), cancellationToken);

    /// <inheritdoc cref="StartAsync(ICoordinationClient, string, Action{Znode?}, CancellationToken)"/>
    [OverloadResolutionPriority(1)]
    public static async Task<CachedValue> StartAsync(
        ICoordinationClient client, string path, Func<Znode?, Task>? changed, CancellationToken cancellationToken = default)
    {
        var value = new CachedValue(client, path, changed);
        await value._cache.StartAsync(cancellationToken).ConfigureAwait(false);
        return value;
    }

    /// <summary>Sets the value if <see cref="Current"/> is up to date.</summary>
    /// <returns>Whether it was set. If not, <see cref="Current"/> will be updated soon.</returns>
    /// <exception cref="ConnectionLossException">The value may have been set; see
    /// <see cref="ConnectionLossException.Outcome"/>.</exception>
    public async ValueTask<bool> TrySetAsync(ReadOnlyMemory<byte> value, CancellationToken cancellationToken = default)
    {
        if (await _value.TryWriteAsync(value, Current, cancellationToken).ConfigureAwait(false) is not { } stat)
            return false;
        await KeepUntilCachedAsync(new(new Znode(value.ToArray(), stat))).WaitAsync(s_maxCatchUp, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return true;
    }

    /// <summary>Changes the value, and repeats that until no other client changes it concurrently.</summary>
    /// <param name="change">Computes the new value from the current one, which is empty if it was never set. May be called several
    /// times.</param>
    /// <param name="cancellationToken">Cancels the attempts.</param>
    /// <returns>The new value. <see cref="Current"/> contains it after <see cref="WaitForOwnWritesAsync"/>.</returns>
    /// <exception cref="ConnectionLossException">The value may have been changed; see
    /// <see cref="ConnectionLossException.Outcome"/>.</exception>
    public ValueTask<ReadOnlyMemory<byte>> UpdateAsync(
        Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> change, CancellationToken cancellationToken = default) =>
        _value.UpdateAsync(change, cancellationToken);

    /// <summary>Waits until <see cref="Current"/> reflects the client's earlier writes, like
    /// <see cref="ZnodeCache.WaitForOwnWritesAsync"/>.</summary>
    public Task WaitForOwnWritesAsync(CancellationToken cancellationToken = default) =>
        _cache.WaitForOwnWritesAsync(cancellationToken);

    /// <summary>Stops following changes. The last known value remains available.</summary>
    public ValueTask DisposeAsync() => _cache.DisposeAsync();

    private async Task KeepUntilCachedAsync(StrongBox<Znode> written)
    {
        Volatile.Write(ref _written, written);
        Task caughtUp = _cache.WaitForOwnWritesAsync(CancellationToken.None);
        await caughtUp.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (caughtUp.IsCompletedSuccessfully)
            Interlocked.CompareExchange(ref _written, null, written);
    }
}

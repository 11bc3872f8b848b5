namespace Coordination.Client.Recipes;

/// <summary>A distributed value that is read from memory and changed with compare-and-set.</summary>
/// <remarks>Compatible with Curator's <c>SharedValue</c>: the value is the data of a znode. While the connection is lost, the last
/// known value is returned, and <see cref="IsStale"/> is true. Requires ZooKeeper 3.6.</remarks>
public sealed class CachedValue : IAsyncDisposable
{
    private readonly AtomicValue _value;
    private readonly Action<Znode?>? _changed;
    private readonly Lock _gate = new();
    private ZnodeCache? _cache;
    private Znode? _known;
    // Whether _known was set before the cache's current or last reload began.
    private bool _precedesReload;

    private CachedValue(ICoordinationClient client, string path, Action<Znode?>? changed)
    {
        _value = new AtomicValue(client, path);
        _changed = changed;
    }

    /// <summary>The last known value; null if there is none. It includes the writes of <see cref="TrySetAsync"/>.</summary>
    public Znode? Current
    {
        get
        {
            lock (_gate)
                return _known;
        }
    }

    /// <summary>Whether the value may have changed, because the connection was lost.</summary>
    public bool IsStale => _cache?.IsStale ?? true;

    /// <summary>Creates the object, and waits until the value is known.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode. It need not exist; the first write creates it with its parents.</param>
    /// <param name="changed">Called with each new value, or null if the znode was deleted. It must return quickly. Null for no
    /// handler.</param>
    /// <param name="cancellationToken">Cancels the wait, and disposes the object.</param>
    public static async Task<CachedValue> StartAsync(
        ICoordinationClient client, string path, Action<Znode?>? changed = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        var value = new CachedValue(client, path, changed);
        value._cache = await ZnodeCache.StartAsync(client, path, CacheScope.Node, value.OnChange, cancellationToken)
            .ConfigureAwait(false);
        value._cache.Reloading += value.OnReloading;
        value._cache.Reloaded += value.OnReloaded;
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
        Update(new Znode(value.ToArray(), stat));
        return true;
    }

    /// <summary>Changes the value, and repeats that until no other client changes it concurrently.</summary>
    /// <param name="change">Computes the new value from the current one, which is empty if it was never set. May be called several
    /// times.</param>
    /// <param name="cancellationToken">Cancels the attempts.</param>
    /// <returns>The new value. <see cref="Current"/> will contain it soon.</returns>
    /// <exception cref="ConnectionLossException">The value may have been changed; see
    /// <see cref="ConnectionLossException.Outcome"/>.</exception>
    public ValueTask<ReadOnlyMemory<byte>> UpdateAsync(
        Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> change, CancellationToken cancellationToken = default) =>
        _value.UpdateAsync(change, cancellationToken);

    /// <summary>Stops following changes. The last known value remains available.</summary>
    public ValueTask DisposeAsync() => _cache?.DisposeAsync() ?? ValueTask.CompletedTask;

    private void OnChange(CacheChange change)
    {
        if (change.Now is { } znode)
        {
            Update(znode);
            return;
        }
        lock (_gate)
            _known = null;
        _changed?.Invoke(null);
    }

    // The cache may report a value that is older than the last write.
    private void Update(in Znode znode)
    {
        lock (_gate)
        {
            if (_known is { } known && known.Stat.Mzxid >= znode.Stat.Mzxid)
                return;
            _known = znode;
            _precedesReload = false;
        }
        _changed?.Invoke(znode);
    }

    private void OnReloading()
    {
        lock (_gate)
            _precedesReload = true;
    }

    // A read includes all earlier writes. So if it shows an older value than the known one, the servers have lost a write.
    private void OnReloaded()
    {
        Znode? read = _cache!.TryGet(out var znode) ? znode : null;
        lock (_gate)
        {
            if (!_precedesReload || ZnodeCache.AreSame(_known, read))
                return;
            _known = read;
        }
        _changed?.Invoke(read);
    }
}

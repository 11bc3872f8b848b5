using System.Text.Json;

namespace Coordination.Client.Recipes;

/// <summary>A <see cref="VersionedConfiguration{T}"/> in memory, which follows its changes.</summary>
/// <typeparam name="T">The configuration.</typeparam>
/// <remarks>It follows the rules of <see cref="ZnodeCache"/>. It keeps the last valid configuration while the connection is lost,
/// and while the znode <see cref="IsUnreadable"/>.</remarks>
public sealed class CachedConfiguration<T> : IAsyncDisposable
    where T : class
{
    private readonly CacheFollower _cache;
    private readonly Func<Znode?, (T? Value, int Version)> _parse;
    private volatile View? _view;

    internal CachedConfiguration(
        ICoordinationClient client, string path, Func<Znode?, (T? Value, int Version)> parse, Func<T?, Task>? changed)
    {
        _parse = parse;
        _cache = new CacheFollower(client, path, CacheScope.Node, new CacheOptions
        {
            NeedsRoot = true,
            Published = Apply,
            Calls = changed is null ? null : update => CallsOf(update, changed),
        });
    }

    /// <summary>The last valid configuration and its version; null and -1 if it is not set. All callers share the configuration, so
    /// do not modify it.</summary>
    public (T? Value, int Version) Current => _view!.Current;

    /// <summary>Whether the client may not read the znode, or cannot parse its data. That includes empty data and JSON's
    /// <c>null</c> after a value. The cause is logged.</summary>
    public bool IsUnreadable => _view!.IsUnreadable;

    /// <summary>Whether <see cref="Current"/> may be outdated, because the connection was lost or it <see cref="IsUnreadable"/>.
    /// </summary>
    public bool IsStale => _cache.IsStale || IsUnreadable;

    /// <summary>Waits until <see cref="Current"/> reflects the client's earlier writes, like
    /// <see cref="ZnodeCache.WaitForOwnWritesAsync"/>.</summary>
    public Task WaitForOwnWritesAsync(CancellationToken cancellationToken = default) =>
        _cache.WaitForOwnWritesAsync(cancellationToken);

    /// <summary>Stops following changes. The last valid configuration remains available.</summary>
    public ValueTask DisposeAsync() => _cache.DisposeAsync();

    internal Task StartAsync(CancellationToken cancellationToken) => _cache.StartAsync(cancellationToken);

    private static bool IsBlank(Znode? znode, View? view) => znode is not null && view is { Current.Value: null };

    private void Apply(CacheUpdate update, CacheLog log)
    {
        if (update.Unreadable.Count > 0)
        {
            _view = _view! with { IsUnreadable = true };
            return;
        }
        var znode = _cache.Snapshot.Find(_cache.Path);
        var view = Parse(znode, out var failure);
        if (failure is not null && _view is null)
            throw new JsonException($"cannot parse the data of {_cache.Path}: {failure.Message}", failure);
        // A script writes no bytes if its variable is unset. Only a deletion removes the value.
        bool losesValue = _view?.Current.Value is not null && IsBlank(znode, view);
        if (failure is null && !losesValue)
        {
            _view = view;
            return;
        }
        log.Invalid(_cache.Path, failure?.Message ?? "it is empty or null. To remove the value, delete the znode");
        _view = _view! with { IsUnreadable = true };
    }

    // The handler can be behind the cache, so it gets its own object.
    private IEnumerable<HandlerCall> CallsOf(CacheUpdate update, Func<T?, Task> changed)
    {
        if (update.Changes is [{ IsUnreadable: false } change] && Parse(change.Now, out _) is { } view
            && !IsBlank(change.Now, view))
        {
            yield return new HandlerCall(change.Path, () => changed(view.Current.Value));
        }
    }

    private View? Parse(Znode? znode, out Exception? failure)
    {
        try
        {
            failure = null;
            return new View(_parse(znode), IsUnreadable: false);
        }
        // The type's constructor and converters can throw anything.
        catch (Exception exception)
        {
            failure = exception;
            return null;
        }
    }

    private sealed record View((T? Value, int Version) Current, bool IsUnreadable);
}

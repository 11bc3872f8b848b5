using System.Collections.Immutable;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client.Recipes;

/// <summary>The instances of a service. While the connection is lost, the last known ones are returned.</summary>
/// <typeparam name="T">The metadata of an instance.</typeparam>
/// <remarks>It follows the rules of <see cref="ZnodeCache"/>.</remarks>
public sealed class ServiceInstances<T> : IAsyncDisposable
    where T : class
{
    private readonly CacheFollower _cache;
    private readonly JsonTypeInfo<T> _type;
    private volatile View _view = new(ImmutableDictionary<string, T>.Empty, CacheSnapshot.NoNames);

    internal ServiceInstances(ICoordinationClient client, string path, JsonTypeInfo<T> type, Func<CacheChange, Task>? changed)
    {
        _type = type;
        _cache = new CacheFollower(
            client, path, CacheScope.Children,
            new CacheOptions { NeedsRoot = true, Published = Apply, Calls = MemberChanges.CallsOf(changed, path) });
    }

    /// <summary>Whether the instances may have changed, because the connection was lost or the service has become unreadable.
    /// </summary>
    public bool IsStale => _cache.IsStale;

    /// <summary>The metadata of the instances by id, without the <see cref="Unreadable"/> ones. The result never changes. All
    /// callers share the metadata, so do not modify it.</summary>
    public IReadOnlyDictionary<string, T> Known => _view.Known;

    /// <summary>The ids of the registered instances whose metadata the client may not read, or cannot parse.</summary>
    public IReadOnlySet<string> Unreadable => _view.Unreadable;

    /// <summary>Waits until <see cref="Known"/> reflects the client's earlier writes, such as a registration, like
    /// <see cref="ZnodeCache.WaitForOwnWritesAsync"/>. It does not wait for <see cref="ServiceRegistration{T}.Update"/>.</summary>
    public Task WaitForOwnWritesAsync(CancellationToken cancellationToken = default) =>
        _cache.WaitForOwnWritesAsync(cancellationToken);

    /// <summary>Stops following the service.</summary>
    public ValueTask DisposeAsync() => _cache.DisposeAsync();

    internal Task StartAsync(CancellationToken cancellationToken) => _cache.StartAsync(cancellationToken);

    private void Apply(CacheUpdate update, CacheLog log)
    {
        var (known, unreadable) = _view;
        foreach (var (id, change) in MemberChanges.Of(update, _cache.Path))
        {
            var (metadata, problem) = change.Now is { } znode ? Parse(znode) : default;
            bool isReported = unreadable.Contains(id) && !change.WasUnreadable;
            if (problem is not null && !isReported)
                log.Invalid(change.Path, problem);
            known = metadata is null ? known.Remove(id) : known.SetItem(id, metadata);
            unreadable = change.IsUnreadable || problem is not null ? unreadable.Add(id) : unreadable.Remove(id);
        }
        _view = new View(known, unreadable);
    }

    private (T? Metadata, string? Problem) Parse(Znode znode)
    {
        try
        {
            return znode.FromJson(_type) is { } metadata ? (metadata, null) : (null, "the JSON is null");
        }
        // The type's constructor and converters can throw anything.
        catch (Exception failure)
        {
            return (null, failure.Message);
        }
    }

    private sealed record View(ImmutableDictionary<string, T> Known, ImmutableSortedSet<string> Unreadable);
}

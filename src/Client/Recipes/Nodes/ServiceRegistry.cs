using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client.Recipes;

/// <summary>Registers and finds the instances of services.</summary>
/// <typeparam name="T">The metadata of an instance, which is stored as JSON.</typeparam>
/// <remarks>An instance is an ephemeral znode with its id as the name, below the znode of its service:
/// <c>/services/worker/worker-7</c>.</remarks>
[SuppressMessage("ApiDesign", "RS0026", Justification = ZnodeCache.Overloads)]
[SuppressMessage("ApiDesign", "RS0027", Justification = ZnodeCache.Overloads)]
public sealed class ServiceRegistry<T>
    where T : class
{
    private readonly ICoordinationClient _client;
    private readonly string _path;
    private readonly JsonTypeInfo<T> _type;

    /// <summary>Creates the object without sending a request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode of the registry; created as a container if it does not exist.</param>
    /// <param name="type">The type's metadata from source generation.</param>
    public ServiceRegistry(ICoordinationClient client, string path, JsonTypeInfo<T> type)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(type);
        _client = client;
        _path = ChrootPath.ToServer(string.Empty, path);
        _type = type;
    }

    /// <summary>Registers an instance until the result is disposed, across ended sessions.</summary>
    /// <param name="service">The name of the service.</param>
    /// <param name="id">The id of the instance.</param>
    /// <param name="metadata">The metadata of the instance.</param>
    /// <param name="cancellationToken">Cancels the wait, and removes the instance.</param>
    public async Task<ServiceRegistration<T>> RegisterAsync(
        string service, string id, T metadata, CancellationToken cancellationToken = default)
    {
        var node = new PersistentNode(
            _client, $"{_path}/{service}/{id}", JsonSerializer.SerializeToUtf8Bytes(metadata, _type));
        try
        {
            await node.CreatedAsync(cancellationToken).ConfigureAwait(false);
            return new ServiceRegistration<T>(node, _type);
        }
        catch
        {
            await node.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Follows the instances of a service.</summary>
    /// <param name="service">The name of the service.</param>
    /// <param name="changed">Called when an instance is added, removed, changed or unreadable; null for no handler.</param>
    /// <param name="cancellationToken">Cancels the wait for the first instances.</param>
    /// <exception cref="AccessDeniedException">The client may not read the znode of the service.</exception>
    public Task<ServiceInstances<T>> FollowAsync(
        string service, Action<CacheChange>? changed = null, CancellationToken cancellationToken = default) =>
        FollowAsync(service, HandlerQueue.Wrap(changed), cancellationToken);

    /// <inheritdoc cref="FollowAsync(string, Action{CacheChange}, CancellationToken)"/>
    [OverloadResolutionPriority(1)]
    public async Task<ServiceInstances<T>> FollowAsync(
        string service, Func<CacheChange, Task>? changed, CancellationToken cancellationToken = default)
    {
        var instances = new ServiceInstances<T>(_client, $"{_path}/{service}", _type, changed);
        await instances.StartAsync(cancellationToken).ConfigureAwait(false);
        return instances;
    }
}

/// <summary>A registered instance. Disposing it removes the instance.</summary>
/// <typeparam name="T">The metadata of the instance.</typeparam>
public sealed class ServiceRegistration<T> : IAsyncDisposable
    where T : class
{
    private readonly PersistentNode _node;
    private readonly JsonTypeInfo<T> _type;

    internal ServiceRegistration(PersistentNode node, JsonTypeInfo<T> type)
    {
        _node = node;
        _type = type;
    }

    /// <summary>Changes the metadata in the background.</summary>
    public void Update(T metadata) => _node.SetData(JsonSerializer.SerializeToUtf8Bytes(metadata, _type));

    /// <summary>Removes the instance.</summary>
    public ValueTask DisposeAsync() => _node.DisposeAsync();
}

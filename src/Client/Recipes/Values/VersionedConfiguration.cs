using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client.Recipes;

/// <summary>A distributed configuration object with compare-and-set.</summary>
/// <typeparam name="T">The configuration, which is stored as JSON in a znode.</typeparam>
/// <remarks>A write keeps the stored properties that the type does not declare, also in nested objects, so that an older program
/// does not delete the settings of a newer one. It never restores a declared property, a dictionary entry or an array element. A
/// changed element of an array keeps such properties if it stays at its place and keeps at least one of its values. A type with a
/// custom converter is written as the converter writes it.</remarks>
[SuppressMessage("ApiDesign", "RS0026", Justification = ZnodeCache.Overloads)]
[SuppressMessage("ApiDesign", "RS0027", Justification = ZnodeCache.Overloads)]
public sealed class VersionedConfiguration<T>
    where T : class
{
    private const int NotSet = -1;

    private readonly ICoordinationClient _client;
    private readonly AtomicValue _value;
    private readonly JsonTypeInfo<T> _type;

    /// <summary>Creates the object without sending a request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode; created with its parents by the first write.</param>
    /// <param name="type">The type's metadata from source generation.</param>
    public VersionedConfiguration(ICoordinationClient client, string path, JsonTypeInfo<T> type)
    {
        ArgumentNullException.ThrowIfNull(type);
        _value = new AtomicValue(client, path);
        _client = client;
        _type = type;
    }

    /// <summary>Reads the configuration.</summary>
    /// <returns>The configuration and its version; null and -1 if it was never set.</returns>
    /// <exception cref="JsonException">The data is not valid JSON for the type.</exception>
    public async ValueTask<(T? Value, int Version)> GetAsync(CancellationToken cancellationToken = default) =>
        Parse(await _value.GetAsync(cancellationToken).ConfigureAwait(false));

    /// <summary>Keeps the configuration in memory, and follows its changes.</summary>
    /// <param name="changed">Called with each new valid configuration, including the first one, or with null if it was deleted.
    /// Null for no handler.</param>
    /// <param name="cancellationToken">Cancels the wait for the first configuration.</param>
    /// <exception cref="JsonException">The data is not valid JSON for the type.</exception>
    /// <exception cref="AccessDeniedException">The client may not read the znode.</exception>
    public Task<CachedConfiguration<T>> FollowAsync(Action<T?>? changed = null, CancellationToken cancellationToken = default) =>
        FollowAsync(HandlerQueue.Wrap(changed), cancellationToken);

    /// <inheritdoc cref="FollowAsync(Action{T}, CancellationToken)"/>
    [OverloadResolutionPriority(1)]
    public async Task<CachedConfiguration<T>> FollowAsync(Func<T?, Task>? changed, CancellationToken cancellationToken = default)
    {
        var cached = new CachedConfiguration<T>(_client, _value.Path, Parse, changed);
        await cached.StartAsync(cancellationToken).ConfigureAwait(false);
        return cached;
    }

    /// <summary>Sets the configuration if no client has changed it since it was read. It also replaces invalid data.</summary>
    /// <param name="value">The new configuration.</param>
    /// <param name="version">The version that was read; -1 if the configuration was not set. The version of invalid data is in the
    /// Stat of its znode.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether it was set.</returns>
    /// <exception cref="ConnectionLossException">The configuration may have been set; see
    /// <see cref="ConnectionLossException.Outcome"/>.</exception>
    public async ValueTask<bool> TrySetAsync(T value, int version, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        var read = await _value.GetAsync(cancellationToken).ConfigureAwait(false);
        if ((read?.Version ?? NotSet) != version)
        {
            // The version can come from a client of another server, which is ahead of this one.
            await _client.SyncAsync(_value.Path, cancellationToken).ConfigureAwait(false);
            read = await _value.GetAsync(cancellationToken).ConfigureAwait(false);
        }
        return (read?.Version ?? NotSet) == version
            && await _value.TrySetAsync(JsonMerger.Serialize(value, _type, read.GetValueOrDefault().Data), read, cancellationToken)
                .ConfigureAwait(false);
    }

    /// <summary>Changes the configuration, and repeats that until no other client changes it concurrently.</summary>
    /// <param name="change">Computes the new configuration from the current one, which is null if it was never set. May be called
    /// several times.</param>
    /// <param name="cancellationToken">Cancels the attempts.</param>
    /// <returns>The new configuration.</returns>
    /// <exception cref="JsonException">The data is not valid JSON for the type.</exception>
    /// <exception cref="ConnectionLossException">The configuration may have been changed; see
    /// <see cref="ConnectionLossException.Outcome"/>.</exception>
    public async ValueTask<T> UpdateAsync(Func<T?, T> change, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(change);
        T? changed = null;
        await _value.UpdateAsync(
            old =>
            {
                changed = change(old.IsEmpty ? null : JsonSerializer.Deserialize(old.Span, _type));
                return JsonMerger.Serialize(changed, _type, old);
            },
            cancellationToken).ConfigureAwait(false);
        return changed!;
    }

    private (T? Value, int Version) Parse(Znode? read) =>
        read is { Data.Length: > 0 } znode ? (znode.FromJson(_type), znode.Version) : (null, read?.Version ?? NotSet);
}

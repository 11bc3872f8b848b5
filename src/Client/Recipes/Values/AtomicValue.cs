using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>A distributed value with compare-and-set.</summary>
/// <remarks>Compatible with Curator's <c>DistributedAtomicValue</c> and <c>SharedValue</c>: the value is the data of a znode, and
/// its version detects changes. Coordination applies each change exactly once, even if the connection is lost. On Apache ZooKeeper,
/// a change without a response fails with <see cref="ConnectionLossException"/>.</remarks>
public sealed class AtomicValue
{
    private readonly ICoordinationClient _client;

    /// <summary>Creates the object without sending a request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode; created with its parents by the first write.</param>
    public AtomicValue(ICoordinationClient client, string path)
    {
        ArgumentNullException.ThrowIfNull(client);
        _client = client;
        Path = ChrootPath.ToServer(string.Empty, path);
    }

    /// <summary>The path of the znode.</summary>
    public string Path { get; }

    /// <summary>Reads the value.</summary>
    /// <returns>The value and its version; null if it was never set.</returns>
    public ValueTask<Znode?> GetAsync(CancellationToken cancellationToken = default) =>
        OptionalRead.DataAsync(_client, Path, cancellationToken);

    /// <summary>Sets the value unconditionally.</summary>
    /// <exception cref="ConnectionLossException">The value may have been set; see
    /// <see cref="ConnectionLossException.Outcome"/>.</exception>
    public async ValueTask SetAsync(ReadOnlyMemory<byte> value, CancellationToken cancellationToken = default)
    {
        await EnsureParentAsync(cancellationToken).ConfigureAwait(false);
        await _client.CreateOrSetAsync(Path, value, () => CreateAsync(value, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Sets the value if it has not changed since it was read.</summary>
    /// <param name="value">The new value.</param>
    /// <param name="read">The value that was read; null if there was none.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether it was set.</returns>
    /// <exception cref="ConnectionLossException">The value may have been set; see
    /// <see cref="ConnectionLossException.Outcome"/>.</exception>
    public async ValueTask<bool> TrySetAsync(
        ReadOnlyMemory<byte> value, Znode? read, CancellationToken cancellationToken = default) =>
        await TryWriteAsync(value, read, cancellationToken).ConfigureAwait(false) is not null;

    /// <summary>Sets the value, like <see cref="TrySetAsync"/>.</summary>
    /// <returns>The new Stat; null if the value has changed.</returns>
    internal async ValueTask<Stat?> TryWriteAsync(
        ReadOnlyMemory<byte> value, Znode? read, CancellationToken cancellationToken)
    {
        try
        {
            if (read is { } known)
            {
                return await ConditionalWrite.SetDataAsync(_client, Path, value, known.Version, cancellationToken)
                    .ConfigureAwait(false);
            }
            await EnsureParentAsync(cancellationToken).ConfigureAwait(false);
            return (await CreateAsync(value, cancellationToken).ConfigureAwait(false)).Stat;
        }
        catch (CoordinationException exception) when (exception is BadVersionException or NodeExistsException or NoNodeException
            or WriteRefusedException)
        {
            return null;
        }
    }

    /// <summary>Changes the value, and repeats that until no other client changes it concurrently.</summary>
    /// <param name="change">Computes the new value from the current one, which is empty if it was never set. May be called several
    /// times.</param>
    /// <param name="cancellationToken">Cancels the attempts.</param>
    /// <returns>The new value.</returns>
    /// <exception cref="ConnectionLossException">The value may have been changed; see
    /// <see cref="ConnectionLossException.Outcome"/>.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> UpdateAsync(
        Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> change, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(change);
        for (int attempt = 0; ; attempt++)
        {
            var read = await GetAsync(cancellationToken).ConfigureAwait(false);
            var value = change(read?.Data ?? default);
            if (await TrySetAsync(value, read, cancellationToken).ConfigureAwait(false))
                return value;
            // Random pauses reduce conflicts between many writers.
            var pause = TimeSpan.FromMilliseconds(Random.Shared.Next(1 << Math.Min(attempt, 6)));
            await Task.Delay(pause, _client.TimeProvider, cancellationToken).ConfigureAwait(false);
        }
    }

    private ValueTask EnsureParentAsync(CancellationToken cancellationToken) =>
        RecipeCreate.EnsurePathAsync(_client, RecipeCreate.ParentOf(Path), CreateOptions.Persistent, cancellationToken);

    private ValueTask<CreatedZnode> CreateAsync(ReadOnlyMemory<byte> value, CancellationToken cancellationToken) =>
        RecipeCreate.CreateAsync(_client, Path, value, CreateOptions.Persistent, cancellationToken);
}

using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Coordination.Client.Recipes;
using Coordination.Protocol;

namespace Coordination.Client;

/// <summary>Shortcuts for text, JSON, whole paths and whole trees.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The required parameters differ, so no call is ambiguous.")]
[SuppressMessage("ApiDesign", "RS0027", Justification = "The required parameters differ, so no call is ambiguous.")]
public static class CoordinationClientExtensions
{
    /// <summary>Creates a znode with UTF-8 text.</summary>
    public static ValueTask<CreatedZnode> CreateAsync(
        this ICoordinationClient client, string path, string text, CreateOptions? options = null,
        CancellationToken cancellationToken = default) =>
        client.CreateAsync(path, Encoding.UTF8.GetBytes(text), options, cancellationToken);

    /// <summary>Creates a znode without data.</summary>
    public static ValueTask<CreatedZnode> CreateAsync(
        this ICoordinationClient client, string path, CreateOptions? options = null,
        CancellationToken cancellationToken = default) =>
        client.CreateAsync(path, ReadOnlyMemory<byte>.Empty, options, cancellationToken);

    /// <summary>Creates a znode with a value serialized as JSON.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The path. A counter is appended to it in sequential modes.</param>
    /// <param name="value">The value.</param>
    /// <param name="type">The type's metadata from source generation.</param>
    /// <param name="options">The mode and the ACL; null for a persistent znode with the client's default ACL.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public static ValueTask<CreatedZnode> CreateJsonAsync<T>(
        this ICoordinationClient client, string path, T value, JsonTypeInfo<T> type, CreateOptions? options = null,
        CancellationToken cancellationToken = default) =>
        client.CreateAsync(path, JsonSerializer.SerializeToUtf8Bytes(value, type), options, cancellationToken);

    /// <summary>Sets a znode's data to UTF-8 text.</summary>
    public static ValueTask<Stat> SetDataAsync(
        this ICoordinationClient client, string path, string text, int version = ICoordinationClient.AnyVersion,
        CancellationToken cancellationToken = default) =>
        client.SetDataAsync(path, Encoding.UTF8.GetBytes(text), version, cancellationToken);

    /// <summary>Reads a znode, and deserializes its data from JSON.</summary>
    /// <returns>The value, and the version for a write that depends on it.</returns>
    /// <exception cref="JsonException">The data is not valid JSON for the type.</exception>
    public static async ValueTask<(T? Value, int Version)> GetJsonAsync<T>(
        this ICoordinationClient client, string path, JsonTypeInfo<T> type, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        var znode = await client.GetDataAsync(path, cancellationToken).ConfigureAwait(false);
        return (znode.FromJson(type), znode.Version);
    }

    /// <summary>Sets a znode's data to a value serialized as JSON.</summary>
    public static ValueTask<Stat> SetJsonAsync<T>(
        this ICoordinationClient client, string path, T value, JsonTypeInfo<T> type,
        int version = ICoordinationClient.AnyVersion, CancellationToken cancellationToken = default) =>
        client.SetDataAsync(path, JsonSerializer.SerializeToUtf8Bytes(value, type), version, cancellationToken);

    /// <summary>Sets a znode's data if a lock is still held. The server checks both in one transaction.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode.</param>
    /// <param name="data">The data.</param>
    /// <param name="held">The lock.</param>
    /// <param name="version">The expected version of the znode; -1 for any.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="LockLostException">The lock was not held. Nothing was written.</exception>
    public static async ValueTask<Stat> SetDataAsync(
        this ICoordinationClient client, string path, ReadOnlyMemory<byte> data, LockHandle held,
        int version = ICoordinationClient.AnyVersion, CancellationToken cancellationToken = default)
    {
        try
        {
            var results = await client.BeginTransaction().CheckHeld(held).SetData(path, data, version)
                .CommitAsync(cancellationToken).ConfigureAwait(false);
            return ((SetDataResult)results[1]).Stat;
        }
        catch (TransactionFailedException exception)
        {
            throw exception.Reason;
        }
    }

    /// <summary>Starts a transaction.</summary>
    public static Transaction BeginTransaction(this ICoordinationClient client) => new(client);

    /// <summary>Starts a batch of reads.</summary>
    public static ReadBatch BeginRead(this ICoordinationClient client) => new(client);

    /// <summary>Sets a persistent watch, and returns its events as a stream.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode. It need not exist.</param>
    /// <param name="mode">Whether to watch the znode and its children, or all descendants.</param>
    /// <param name="cancellationToken">Cancels setting the watch.</param>
    public static ValueTask<WatchStream> WatchAsync(
        this ICoordinationClient client, string path, AddWatchMode mode, CancellationToken cancellationToken = default) =>
        WatchStream.OpenAsync(client, path, mode, cancellationToken);

    /// <summary>Creates a znode and its missing parents, including the root of the connection string.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode; <c>/</c> creates only the root.</param>
    /// <param name="options">The mode and the ACL of the created znodes; null for persistent ones with the default ACL. The
    /// root is always persistent.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public static async ValueTask EnsurePathAsync(
        this ICoordinationClient client, string path, CreateOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        // In most cases the znode exists, and no further request is needed.
        if (path != "/" && await client.ExistsAsync(path, cancellationToken).ConfigureAwait(false) is not null)
            return;
        await EnsureRootAsync(client, options, cancellationToken).ConfigureAwait(false);
        if (path == "/")
            return;
        for (int slash = path.IndexOf('/', 1); slash > 0; slash = path.IndexOf('/', slash + 1))
            await EnsureAsync(client, path[..slash], options, cancellationToken).ConfigureAwait(false);
        await EnsureAsync(client, path, options, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Sets a znode's data to UTF-8 text, or creates the znode with it.</summary>
    // The argument default must still mean empty data.
    [OverloadResolutionPriority(-1)]
    public static ValueTask CreateOrSetAsync(
        this ICoordinationClient client, string path, string text, CreateOptions? options = null,
        CancellationToken cancellationToken = default) =>
        client.CreateOrSetAsync(path, Encoding.UTF8.GetBytes(text), options, cancellationToken);

    /// <summary>Sets a znode's data, or creates the znode with it.</summary>
    public static async ValueTask CreateOrSetAsync(
        this ICoordinationClient client, string path, ReadOnlyMemory<byte> data, CreateOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        await client.CreateOrSetAsync(
            path, data, () => client.CreateAsync(path, data, options, cancellationToken), cancellationToken).ConfigureAwait(false);
    }

    internal static async ValueTask CreateOrSetAsync(
        this ICoordinationClient client, string path, ReadOnlyMemory<byte> data, Func<ValueTask<CreatedZnode>> create,
        CancellationToken cancellationToken)
    {
        for (int failures = 0; ; failures++)
        {
            await Retry.DelayAsync(client, failures, cancellationToken).ConfigureAwait(false);
            try
            {
                await client.SetDataAsync(path, data, cancellationToken: cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (NoNodeException)
            {
                // The znode is created below.
            }
            try
            {
                await create().ConfigureAwait(false);
                return;
            }
            catch (NodeExistsException) when (failures < Retry.MaxContradictions)
            {
                // Another client has created the znode.
            }
        }
    }

    /// <summary>Deletes a znode and all its descendants, in many requests, starting with the leaves. Other clients can see a partly
    /// deleted tree, and znodes that they create in the meantime are deleted, too. The tree may have any size;
    /// <see cref="ICoordinationClient.DeleteRecursiveAsync"/> deletes up to 10,000 znodes in one transaction.</summary>
    /// <returns>Whether the znode existed.</returns>
    public static async ValueTask<bool> DeleteTreeAsync(
        this ICoordinationClient client, string path, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return await SubtreeDeletion.DeleteWithoutPlanAsync(client, path, cancellationToken).ConfigureAwait(false);
    }

    private static async ValueTask EnsureRootAsync(
        ICoordinationClient client, CreateOptions? options, CancellationToken cancellationToken)
    {
        // The root must outlive its children, so it is always persistent.
        var kind = options is null ? null : CreateOptions.Persistent with { Acl = options.Acl };
        if (client is CoordinationClient own)
            await own.EnsureRootAsync(kind, cancellationToken).ConfigureAwait(false);
        else if (await client.ExistsAsync("/", cancellationToken).ConfigureAwait(false) is null)
            await IdempotentWrite.CreateAsync(client, "/", kind, cancellationToken).ConfigureAwait(false);
    }

    private static async ValueTask EnsureAsync(
        ICoordinationClient client, string path, CreateOptions? options, CancellationToken cancellationToken)
    {
        try
        {
            await IdempotentWrite.CreateAsync(client, path, options, cancellationToken).ConfigureAwait(false);
        }
        catch (AccessDeniedException) when (options is null)
        {
            // The client may lack the permission to create znodes here, but still use existing ones.
            if (await client.ExistsAsync(path, cancellationToken).ConfigureAwait(false) is null)
                throw;
        }
    }
}

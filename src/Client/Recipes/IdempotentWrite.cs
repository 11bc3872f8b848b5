using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Writes that can be repeated until their outcome is known.</summary>
internal static class IdempotentWrite
{
    /// <summary>Creates a znode, unless it exists.</summary>
    internal static Task CreateAsync(
        ICoordinationClient client, string path, CreateOptions? options, CancellationToken cancellationToken) => RepeatAsync(
        client, async () => await client.CreateAsync(path, ReadOnlyMemory<byte>.Empty, options, cancellationToken).ConfigureAwait(false),
        cancellationToken);

    /// <summary>Creates an ephemeral znode of a recipe in a certain session, unless it exists.</summary>
    internal static Task CreateAsync(
        ICoordinationClient client, string path, ClientSession session, CancellationToken cancellationToken) => RepeatAsync(
        client,
        () => RecipeCreate.CommitAsync(
            client.BeginTransaction().In(session).Create(path, options: CreateOptions.Ephemeral), cancellationToken).AsTask(),
        cancellationToken);

    /// <summary>Deletes a znode with a unique path, if it exists.</summary>
    internal static Task DeleteAsync(ICoordinationClient client, string path, CancellationToken cancellationToken) => RepeatAsync(
        client, async () => await client.DeleteAsync(path, cancellationToken: cancellationToken).ConfigureAwait(false),
        cancellationToken, ErrorCode.NoNode);

    /// <summary>Returns a repeatable step that deletes the znode which it first finds at a path. Another caller may create the path
    /// again after an attempt whose response is lost, so each attempt compares the czxid.</summary>
    internal static Func<CancellationToken, Task> DeletionOf(ICoordinationClient client, string path)
    {
        long? czxid = null;
        return async cancellationToken =>
        {
            await client.SyncAsync(path, cancellationToken).ConfigureAwait(false);
            if (await client.ExistsAsync(path, cancellationToken).ConfigureAwait(false) is not { } stat
                || (czxid ??= stat.Czxid) != stat.Czxid)
            {
                return;
            }
            try
            {
                await client.DeleteAsync(path, cancellationToken: cancellationToken).ConfigureAwait(false);
            }
            catch (NoNodeException)
            {
                // Another caller was faster.
            }
        };
    }

    /// <summary>Repeats a write until a server has confirmed it.</summary>
    /// <exception cref="ConnectionLossException">No connection was available for too long, or it was lost
    /// <see cref="Retry.MaxFailures"/> times.</exception>
    internal static async Task RepeatAsync(
        ICoordinationClient client, Func<Task> write, CancellationToken cancellationToken, ErrorCode isDone = ErrorCode.NodeExists)
    {
        for (int losses = 0; ; losses++)
        {
            await Retry.DelayAsync(client, losses, cancellationToken).ConfigureAwait(false);
            try
            {
                await write().ConfigureAwait(false);
                return;
            }
            catch (CoordinationException exception) when (losses < Retry.MaxFailures
                && (Retry.MayBeApplied(exception) || exception is WriteRefusedException))
            {
                // The next attempt shows whether the write was applied.
            }
            catch (CoordinationException exception) when (exception.Code == isDone)
            {
                return;
            }
        }
    }
}

using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Creates sequential znodes exactly once.</summary>
public static class ProtectedCreate
{
    /// <summary>Creates a sequential znode. If the response is lost, the client finds the znode by a GUID in its name, like
    /// Curator's <c>withProtection</c>.</summary>
    /// <param name="client">The client.</param>
    /// <param name="parent">The path of the parent.</param>
    /// <param name="name">The name between the GUID and the counter.</param>
    /// <param name="data">The data.</param>
    /// <param name="options">The options, with a sequential mode. Without an ACL, the znode gets the ACL of a recipe.</param>
    /// <param name="cancellationToken">Cancels the wait. The znode may be created nevertheless.</param>
    /// <exception cref="NoNodeException">The parent does not exist.</exception>
    /// <exception cref="ConnectionLossException">The connection was lost repeatedly. The znode may have been created.</exception>
    /// <exception cref="SessionExpiredException">The session ended before the outcome was known. A persistent znode may have been
    /// created.</exception>
    public static async ValueTask<CreatedZnode> CreateProtectedAsync(
        this ICoordinationClient client, string parent, string name, ReadOnlyMemory<byte> data, CreateOptions options,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(options);
        if (options.Mode is not (CreateMode.EphemeralSequential or CreateMode.PersistentSequential
            or CreateMode.PersistentSequentialWithTimeToLive))
        {
            throw new ArgumentException($"protection is for sequential znodes, not for {options.Mode}", nameof(options));
        }
        string mark = SequentialName.NewProtectedPrefix();
        string prefix = parent == "/" ? parent : parent + "/";
        for (int losses = 0; ; losses++)
        {
            await Retry.DelayAsync(client, losses, cancellationToken).ConfigureAwait(false);
            try
            {
                return await RecipeCreate.CreateAsync(client, prefix + mark + name, data, options, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (CoordinationException exception) when (losses < Retry.MaxFailures && Retry.IsUnknown(exception))
            {
                // The create was sent on an earlier connection, so it is applied by now or never will be.
                if (await Attempts.PersistAsync(client, SyncAndFindAsync, cancellationToken).ConfigureAwait(false) is { } found)
                    return found;
            }
            catch (ConnectionLossException) when (losses < Retry.MaxFailures)
            {
                // The create was not applied. The next attempt waits for a connection.
                await client.ConnectedAsync(cancellationToken).ConfigureAwait(false);
            }
        }

        async Task<CreatedZnode?> SyncAndFindAsync()
        {
            await client.SyncAsync(parent, cancellationToken).ConfigureAwait(false);
            return await FindAsync(client, parent, mark, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Looks for the child with a protected prefix.</summary>
    internal static async Task<CreatedZnode?> FindAsync(
        ICoordinationClient client, string parent, string mark, CancellationToken cancellationToken)
    {
        var children = await client.GetChildrenAsync(parent, cancellationToken).ConfigureAwait(false);
        if (children.Names.FirstOrDefault(child => child.StartsWith(mark, StringComparison.Ordinal)) is not { } name)
            return null;
        string path = $"{parent.TrimEnd('/')}/{name}";
        return await client.ExistsAsync(path, cancellationToken).ConfigureAwait(false) is { } stat
            ? new CreatedZnode(path, stat) : null;
    }
}

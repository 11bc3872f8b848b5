using System.Runtime.CompilerServices;

namespace Coordination.Client.Recipes;

/// <summary>Reads znodes into a <see cref="SnapshotBuilder"/>. Each read is from another moment.</summary>
/// <param name="client">The client.</param>
/// <param name="root">The path of the cache.</param>
/// <param name="scope">The scope of the cache.</param>
/// <param name="readsPages">Whether the servers send children together with their data.</param>
internal sealed class CacheReader(ICoordinationClient client, string root, CacheScope scope, bool readsPages)
{
    // For all caches of a client together. They all load again after a reconnect, and must leave room for other requests.
    private const int MaxConcurrentReads = 128;

    private static readonly ConditionalWeakTable<ICoordinationClient, SemaphoreSlim> s_roomByClient = [];

    private readonly SemaphoreSlim _room = s_roomByClient.GetValue(client, static _ => new SemaphoreSlim(MaxConcurrentReads));

    /// <summary>Reads some znodes, and the descendants of those that are new to the builder.</summary>
    /// <param name="tree">The builder.</param>
    /// <param name="paths">The znodes, each after its parent.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    internal async Task ReadAsync(SnapshotBuilder tree, IEnumerable<string> paths, CancellationToken cancellationToken)
    {
        var parents = await RunAsync(tree, paths, ReadZnodeAsync, cancellationToken).ConfigureAwait(false);
        while (parents.Count > 0)
        {
            parents = readsPages
                ? await RunAsync(tree, parents, ReadPagesAsync, cancellationToken).ConfigureAwait(false)
                : await ReadChildrenAsync(tree, parents, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Puts a znode into a builder.</summary>
    /// <returns>Whether the builder lacks its children, which must be read.</returns>
    internal bool Put(SnapshotBuilder tree, string path, Znode? znode) => tree.Put(path, znode)
        && znode!.Value.Stat.NumChildren > 0 && (scope == CacheScope.Tree || (scope == CacheScope.Children && path == root));

    // A read that fails in these ways shows what has become of its znode.
    private async Task<List<Found>> TryAsync(
        string path, Func<string, CancellationToken, Task<List<Found>>> read, CancellationToken cancellationToken)
    {
        await _room.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return await read(path, cancellationToken).ConfigureAwait(false);
        }
        catch (NoNodeException)
        {
            return [new(path, Presence.Missing)];
        }
        catch (AccessDeniedException)
        {
            return [new(path, Presence.Known)];
        }
        finally
        {
            _room.Release();
        }
    }

    private async Task<List<string>> ReadChildrenAsync(
        SnapshotBuilder tree, List<string> parents, CancellationToken cancellationToken)
    {
        var children = await RunAsync(tree, parents, ListAsync, cancellationToken).ConfigureAwait(false);
        return await RunAsync(tree, children, ReadZnodeAsync, cancellationToken).ConfigureAwait(false);
    }

    /// <returns>The paths that need the next step: the listed ones, or those whose children are missing.</returns>
    private async Task<List<string>> RunAsync(
        SnapshotBuilder tree, IEnumerable<string> paths, Func<string, CancellationToken, Task<List<Found>>> read,
        CancellationToken cancellationToken)
    {
        var next = new List<string>();
        foreach (string[] some in paths.Chunk(MaxConcurrentReads))
        {
            var results = await Task.WhenAll(some.Select(path => TryAsync(path, read, cancellationToken))).ConfigureAwait(false);
            foreach (var (path, presence, znode) in results.SelectMany(static result => result))
            {
                if (presence == Presence.Missing)
                    tree.Remove(path);
                else if (presence == Presence.Listed || Put(tree, path, znode))
                    next.Add(path);
            }
        }
        return next;
    }

    private async Task<List<Found>> ReadZnodeAsync(string path, CancellationToken cancellationToken) =>
        [new(path, Presence.Known, await client.GetDataAsync(path, cancellationToken).ConfigureAwait(false))];

    private async Task<List<Found>> ListAsync(string parent, CancellationToken cancellationToken)
    {
        var children = await client.GetChildrenAsync(parent, cancellationToken).ConfigureAwait(false);
        return [.. children.Names.Select(name => new Found(SnapshotBuilder.Join(parent, name), Presence.Listed))];
    }

    private async Task<List<Found>> ReadPagesAsync(string parent, CancellationToken cancellationToken)
    {
        var found = new List<Found>();
        var children = client.EnumerateChildrenAsync(parent, cancellationToken: cancellationToken);
        await foreach (var child in children.ConfigureAwait(false))
        {
            if (child.State == ZnodeChildState.DeletedSince)
                continue;
            Znode? znode = child.Stat is { } stat ? new Znode(child.Data.GetValueOrDefault(), stat) : null;
            found.Add(new(SnapshotBuilder.Join(parent, child.Name), Presence.Known, znode));
        }
        return found;
    }

    private enum Presence
    {
        Missing,

        /// <summary>Only the name is known so far.</summary>
        Listed,

        /// <summary>The znode was read, or the client may not read it.</summary>
        Known,
    }

    private readonly record struct Found(string Path, Presence Presence, Znode? Znode = null);
}

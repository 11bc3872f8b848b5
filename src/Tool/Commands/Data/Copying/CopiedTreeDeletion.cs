using Coordination.Client;
using Coordination.Inspection.Copying;
using Coordination.Inspection.Trees;
using Coordination.Protocol;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Data.Copying;

/// <summary>Deletes a tree of which a copy exists, except for znodes that have changed since.</summary>
/// <param name="reader">Reads the tree.</param>
/// <param name="client">Deletes the znodes. Reads wait for earlier writes of their session, so it is another client.</param>
/// <param name="root">The root of the tree.</param>
/// <param name="copied">The <see cref="CopiedTree.VersionOf">versions</see> of the znodes that were copied.</param>
internal sealed class CopiedTreeDeletion(
    ICoordinationClient reader, ICoordinationClient client, string root, PathSet copied)
{
    private readonly Queue<(string Path, Task<ErrorCode> Outcome)> _deletions = new();

    /// <summary>How many znodes it has deleted.</summary>
    public long Count { get; private set; }

    /// <summary>Their paths. A znode that another client has deleted first is not among them.</summary>
    public PathSet Deleted { get; } = new();

    /// <summary>Deletes the znodes that are as they were copied. Returns whether these were all.</summary>
    public async Task<bool> TryDeleteAsync(CancellationToken cancellationToken)
    {
        using var progress = new Progress("old znodes deleted");
        await reader.SyncAsync(root, cancellationToken);
        // The parents of the current znode, which are deleted after all their children.
        var parents = new Stack<TreeZnode>();
        await foreach (var znode in new TreeReader(reader).ReadAsync(root, cancellationToken))
        {
            while (parents.Count > znode.Depth)
                await DeleteAsync(parents.Pop(), cancellationToken);
            parents.Push(znode);
            progress.Add();
        }
        while (parents.TryPop(out var znode))
            await DeleteAsync(znode, cancellationToken);
        // The root comes last, and cannot be deleted before the others.
        bool isRootDeleted = false;
        while (_deletions.Count > 0)
            isRootDeleted = await WaitAsync();
        return isRootDeleted;
    }

    // The server handles the requests in this order, so nothing needs to wait for the children.
    private async Task DeleteAsync(TreeZnode znode, CancellationToken cancellationToken)
    {
        if (_deletions.Count == ReadAhead.MaxInFlight)
            await WaitAsync();
        var outcome = znode.Stat is { } stat && copied.Contains(CopiedTree.VersionOf(znode.Path, stat))
            ? TryDeleteAsync(znode.Path, stat.Version, cancellationToken)
            : Task.FromResult(ErrorCode.BadVersion);
        _deletions.Enqueue((znode.Path, outcome));
    }

    // Returns whether the znode is gone.
    private async Task<bool> WaitAsync()
    {
        var (path, outcome) = _deletions.Dequeue();
        var code = await outcome;
        if (code == ErrorCode.Ok)
        {
            Count++;
            Deleted.Add(path);
        }
        return code is ErrorCode.Ok or ErrorCode.NoNode;
    }

    private async Task<ErrorCode> TryDeleteAsync(string path, int version, CancellationToken cancellationToken)
    {
        try
        {
            await client.DeleteAsync(path, version, cancellationToken);
            return ErrorCode.Ok;
        }
        catch (CoordinationException exception) when (exception is NoNodeException or BadVersionException or NotEmptyException)
        {
            return exception.Code;
        }
    }
}

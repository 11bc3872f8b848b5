using System.Text;
using Coordination.Client;
using Coordination.Inspection.Trees;
using Coordination.Protocol;
using Coordination.Tool.Output;

namespace Coordination.Tool.Trees;

/// <summary>Deletes a znode and everything below it: in one transaction if it is short enough, otherwise in several, children
/// first.</summary>
internal sealed class TreeRemoval(ICoordinationClient client, string root, int version)
{
    /// <summary>The default of ZooKeeper's <c>jute.maxbuffer</c>, less the header and the check of the version.</summary>
    private const int MaxTransactionLength = 1_000_000;

    // The header of the operation, the length of the path, and the version.
    private const int OperationOverhead = 17;
    private const int MaxAttempts = 5;

    private List<string> _paths = [];

    /// <summary>How many znodes there are, the root included.</summary>
    public int Count => _paths.Count;

    /// <summary>Whether all of them go in one transaction.</summary>
    public bool IsAtomic => Chunks().Take(2).Count() < 2;

    /// <summary>Lists what is to be deleted.</summary>
    /// <exception cref="AccessDeniedException">A part of the tree cannot be listed.</exception>
    public async Task CountAsync(CancellationToken cancellationToken)
    {
        using var progress = new Progress("znodes found");
        var paths = new List<string>();
        await foreach (var znode in new TreeReader(client).ReadAsync(root, cancellationToken))
        {
            if (znode.Stat is null)
                throw new AccessDeniedException("getChildren", znode.Path);
            paths.Add(znode.Path);
            progress.Add();
        }
        _paths = paths;
    }

    /// <summary>Deletes them, and what other clients have added since they were counted.</summary>
    public async Task DeleteAsync(CancellationToken cancellationToken)
    {
        using var progress = new Progress("znodes deleted");
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                foreach (var chunk in Chunks())
                {
                    await DeleteAsync(chunk, cancellationToken);
                    progress.Add(chunk.Count);
                }
                return;
            }
            catch (TransactionFailedException exception)
                when (attempt < MaxAttempts && exception.Reason is NoNodeException or NotEmptyException)
            {
                // Another client has created or deleted znodes in the tree. If it has deleted the root, this throws.
                await CountAsync(cancellationToken);
            }
        }
    }

    private async Task DeleteAsync(List<string> paths, CancellationToken cancellationToken)
    {
        var transaction = client.BeginTransaction();
        if (version != ICoordinationClient.AnyVersion && paths[^1] != root)
            transaction.Check(root, version);
        foreach (string path in paths)
            transaction.Delete(path, path == root ? version : ICoordinationClient.AnyVersion);
        try
        {
            await transaction.CommitAsync(cancellationToken);
        }
        catch (CoordinationException exception)
            when (exception is not TransactionFailedException && exception.Code == ErrorCode.BadArguments && paths.Count > 1)
        {
            // The request is too long, because the root of the connection string is a part of each path.
            int half = paths.Count / 2;
            await DeleteAsync(paths[..half], cancellationToken);
            await DeleteAsync(paths[half..], cancellationToken);
        }
    }

    // From the end of the list, where the children are.
    private IEnumerable<List<string>> Chunks()
    {
        var chunk = new List<string>();
        int length = 0;
        for (int i = _paths.Count - 1; i >= 0; i--)
        {
            int added = Encoding.UTF8.GetByteCount(_paths[i]) + OperationOverhead;
            if (length + added > MaxTransactionLength)
            {
                yield return chunk;
                chunk = [];
                length = 0;
            }
            chunk.Add(_paths[i]);
            length += added;
        }
        yield return chunk;
    }
}

using System.Text;
using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Deletes subtrees with ZooKeeper's own operations, for the client, the tool and the console: level by level, or
/// by a plan that a user can confirm first.</summary>
internal static class SubtreeDeletion
{
    /// <summary>The default of ZooKeeper's <c>jute.maxbuffer</c>, less the header and the check of the version.</summary>
    private const int MaxTransactionLength = 1_000_000;

    // The header of the operation, the length of the path, and the version.
    private const int OperationOverhead = 17;

    private const int MaxInFlight = 256;

    /// <summary>Turns a listing with parents first into the steps that delete it, children first.</summary>
    /// <exception cref="AccessDeniedException">A znode has no Stat, so its children are unknown.</exception>
    public static async Task<List<TStep>> PlanAsync<TStep>(
        IAsyncEnumerable<(string Path, Stat? Stat)> listing, Func<string, Stat, TStep> stepOf)
    {
        var steps = new List<TStep>();
        await foreach (var (path, stat) in listing.ConfigureAwait(false))
            steps.Add(stepOf(path, stat ?? throw new AccessDeniedException("getChildren", path)));
        steps.Reverse();
        return steps;
    }

    /// <summary>Divides planned paths into as few transactions as possible.</summary>
    public static IEnumerable<List<string>> Divide(List<string> paths)
    {
        int first = 0, length = 0;
        for (int i = 0; i < paths.Count; i++)
        {
            int added = Encoding.UTF8.GetByteCount(paths[i]) + OperationOverhead;
            if (length + added > MaxTransactionLength)
            {
                yield return paths[first..i];
                (first, length) = (i, 0);
            }
            length += added;
        }
        yield return paths[first..];
    }

    /// <summary>Deletes one part of a plan, if the root of the subtree has a version.</summary>
    public static async Task CommitAsync(
        ICoordinationClient client, List<string> paths, string root, int version, CancellationToken cancellationToken)
    {
        var transaction = client.BeginTransaction();
        if (version != ICoordinationClient.AnyVersion && paths[^1] != root)
            transaction.Check(root, version);
        foreach (string path in paths)
            transaction.Delete(path, path == root ? version : ICoordinationClient.AnyVersion);
        try
        {
            await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (CoordinationException exception)
            when (exception is not TransactionFailedException && exception.Code == ErrorCode.BadArguments && paths.Count > 1)
        {
            // The request is too long, because the root of the connection string is a part of each path.
            int half = paths.Count / 2;
            await CommitAsync(client, paths[..half], root, version, cancellationToken).ConfigureAwait(false);
            await CommitAsync(client, paths[half..], root, version, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Deletes without a plan, so it needs no permission to read the leaves. Returns whether the znode existed.</summary>
    public static async Task<bool> DeleteWithoutPlanAsync(
        ICoordinationClient client, string path, CancellationToken cancellationToken) =>
        await DeleteTogetherAsync(client, [path], cancellationToken).ConfigureAwait(false) > 0;

    /// <summary>Deletes subtrees. The requests for one level are in flight together, so they share round trips and
    /// flushes.</summary>
    /// <returns>How many of their roots this call has deleted.</returns>
    private static async Task<int> DeleteTogetherAsync(
        ICoordinationClient client, string[] paths, CancellationToken cancellationToken)
    {
        int deleted = 0;
        for (int failures = 0; paths.Length > 0;)
        {
            await Retry.DelayAsync(client, failures, cancellationToken).ConfigureAwait(false);
            bool mayHaveChildren = failures < Retry.MaxContradictions;
            var codes = await Task.WhenAll(paths.Select(path => TryDeleteAsync(path, mayHaveChildren))).ConfigureAwait(false);
            deleted += codes.Count(static code => code == ErrorCode.Ok);
            paths = [.. paths.Where((_, index) => codes[index] == ErrorCode.NotEmpty)];
            var lists = await Task.WhenAll(paths.Select(ListAsync)).ConfigureAwait(false);
            foreach (string[] children in lists.SelectMany(static list => list).Chunk(MaxInFlight))
                await DeleteTogetherAsync(client, children, cancellationToken).ConfigureAwait(false);
            // The server that lists the children may lag behind the one that rejected the deletion.
            failures = lists.Any(static list => list.Any()) ? 0 : failures + 1;
        }
        return deleted;

        async Task<ErrorCode> TryDeleteAsync(string path, bool mayHaveChildren)
        {
            try
            {
                await client.DeleteAsync(path, cancellationToken: cancellationToken).ConfigureAwait(false);
                return ErrorCode.Ok;
            }
            catch (CoordinationException exception) when (
                exception is NoNodeException || (exception is NotEmptyException && mayHaveChildren))
            {
                return exception.Code;
            }
        }

        async Task<IEnumerable<string>> ListAsync(string path) =>
            (await OptionalRead.ChildrenAsync(client, path, cancellationToken).ConfigureAwait(false))
            .Select(name => $"{path.TrimEnd('/')}/{name}");
    }
}

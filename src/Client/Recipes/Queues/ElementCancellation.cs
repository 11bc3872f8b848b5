using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Finds an element by its id, and deletes it.</summary>
/// <remarks>No index has the ids. An element that was moved has its id in its name, and the id of any other one follows from its
/// Stat.</remarks>
internal sealed class ElementCancellation(ICoordinationClient client, string queue, Guid id)
{
    private const int MaxConcurrentReads = 128;

    /// <returns>False if the element is not in the queue.</returns>
    internal async Task<bool> RunAsync(CancellationToken cancellationToken)
    {
        var names = await ListAsync(cancellationToken).ConfigureAwait(false);
        if (!names.Exists(HasId) && await FindUnmovedAsync(names, cancellationToken).ConfigureAwait(false) is var (path, czxid))
        {
            // The names start from 0 again if the queue is deleted meanwhile.
            var deletion = client.BeginTransaction().CheckHeld(path, czxid).Delete(path);
            if (await TryCommitAsync(deletion, cancellationToken).ConfigureAwait(false))
                return true;
        }

        // Each failed attempt moves the element, which can happen at any time during the search.
        for (int moves = 0; moves <= Retry.MaxContradictions; moves++)
        {
            names = await ListAsync(cancellationToken).ConfigureAwait(false);
            if (names.Find(HasId) is not { } name)
                return false;
            if (await TryCommitAsync(client.BeginTransaction().Delete($"{queue}/{name}"), cancellationToken).ConfigureAwait(false))
                return true;
        }
        throw new TimeoutException($"the element {id} of {queue} is retried faster than it can be deleted");
    }

    private static async Task<bool> TryCommitAsync(Transaction deletion, CancellationToken cancellationToken)
    {
        try
        {
            await deletion.CommitAsync(cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (TransactionFailedException failure) when (failure.Reason is NoNodeException or LockLostException)
        {
            return false;
        }
    }

    private bool HasId(string name) => ElementName.IdOf(name) == id;

    // The sync includes the puts that other clients have completed before this call.
    private async Task<List<string>> ListAsync(CancellationToken cancellationToken)
    {
        await client.SyncAsync(queue, cancellationToken).ConfigureAwait(false);
        var names = await OptionalRead.ChildrenAsync(client, queue, cancellationToken).ConfigureAwait(false);
        return [.. names.Where(static name => ElementName.IsName(name))];
    }

    private async Task<(string Path, long Czxid)?> FindUnmovedAsync(List<string> names, CancellationToken cancellationToken)
    {
        string[] paths =
        [
            .. names.Where(static name => ElementName.IdOf(name) is null).OrderBy(ElementName.CounterOf)
                .Select(name => $"{queue}/{name}"),
        ];
        // The clock of the servers can go back, so the time only says where to begin.
        int first = await FindByTimeAsync(paths, cancellationToken).ConfigureAwait(false);
        foreach (string[] some in paths.Skip(first).Concat(paths.Take(first)).Chunk(MaxConcurrentReads))
        {
            var stats = await Task.WhenAll(some.Select(path => client.ExistsAsync(path, cancellationToken).AsTask()))
                .ConfigureAwait(false);
            foreach (var (path, stat) in some.Zip(stats))
            {
                if (stat is { } found && ElementId.Of(client, path, found) == id)
                    return (path, found.Czxid);
            }
        }
        return null;
    }

    /// <returns>An index shortly before the first element that was created at the time in the id.</returns>
    private async Task<int> FindByTimeAsync(string[] paths, CancellationToken cancellationToken)
    {
        long time = ElementId.TimeOf(id);
        var (low, high) = (0, paths.Length);
        while (high - low > MaxConcurrentReads / 2)
        {
            int middle = (low + high) / 2;
            Stat? stat = await client.ExistsAsync(paths[middle], cancellationToken).ConfigureAwait(false);
            if (stat?.Ctime >= time)
                high = middle;
            else
                low = middle;
        }
        return low;
    }
}

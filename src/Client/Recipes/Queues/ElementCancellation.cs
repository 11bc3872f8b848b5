using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>A call of <see cref="DistributedQueue.CancelAsync"/>.</summary>
internal sealed class CancelCall(Guid id) : TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    internal Guid Id => id;
}

/// <summary>Finds elements by their ids, and deletes them. Concurrent calls share one search.</summary>
/// <remarks>No index has the ids. An element that was moved has its id in its name, and the id of any other one follows from its
/// Stat.</remarks>
internal sealed class ElementCancellation(ICoordinationClient client, string queue, IReadOnlyList<CancelCall> calls)
{
    private const int MaxConcurrentRequests = 128;

    private readonly ILookup<Guid, CancelCall> _calls = calls.ToLookup(static call => call.Id);

    /// <summary>Completes each call with whether its element was in the queue.</summary>
    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        var open = _calls.Select(static same => same.Key).ToHashSet();
        var names = await ListAsync(cancellationToken).ConfigureAwait(false);
        var found = FindMoved(names, open);
        var unmoved = open.Except(found.Select(static element => element.Id)).ToHashSet();
        found.AddRange(await FindUnmovedAsync(names, unmoved, cancellationToken).ConfigureAwait(false));

        // Each failed attempt moves its element, which can happen at any time during the search.
        for (int moves = 0; moves <= Retry.MaxContradictions; moves++)
        {
            foreach (var some in found.Chunk(MaxConcurrentRequests))
                await Task.WhenAll(some.Select(element => DeleteAsync(element, cancellationToken))).ConfigureAwait(false);
            open.RemoveWhere(IsAnswered);
            if (open.Count == 0)
                return;
            found = FindMoved(await ListAsync(cancellationToken).ConfigureAwait(false), open);
            foreach (var id in open.Except(found.Select(static element => element.Id)))
                Answer(id, wasInQueue: false);
        }
        throw new TimeoutException($"an element of {queue} is retried faster than it can be deleted");
    }

    private bool IsAnswered(Guid id) => _calls[id].All(static call => call.Task.IsCompleted);

    // Of several calls with one id, only one removes the element.
    private void Answer(Guid id, bool wasInQueue)
    {
        foreach (var call in _calls[id])
        {
            if (call.TrySetResult(wasInQueue))
                wasInQueue = false;
        }
    }

    private async Task DeleteAsync(Element element, CancellationToken cancellationToken)
    {
        // Its callers have given up.
        if (IsAnswered(element.Id))
            return;
        var deletion = client.BeginTransaction();
        // The names start from 0 again if the queue is deleted meanwhile.
        if (element.Czxid is { } czxid)
            deletion.CheckHeld(element.Path, czxid);
        try
        {
            await deletion.Delete(element.Path).CommitAsync(cancellationToken).ConfigureAwait(false);
            Answer(element.Id, wasInQueue: true);
        }
        catch (TransactionFailedException failure) when (failure.Reason is NoNodeException or LockLostException)
        {
            // The next list shows whether it was moved.
        }
        catch (CoordinationException failure)
        {
            foreach (var call in _calls[element.Id])
                call.TrySetException(failure);
        }
    }

    // The sync includes the puts that other clients have completed before the calls.
    private async Task<List<string>> ListAsync(CancellationToken cancellationToken)
    {
        await client.SyncAsync(queue, cancellationToken).ConfigureAwait(false);
        var names = await OptionalRead.ChildrenAsync(client, queue, cancellationToken).ConfigureAwait(false);
        return [.. names.Where(static name => ElementName.IsName(name))];
    }

    private List<Element> FindMoved(List<string> names, HashSet<Guid> ids) =>
    [
        .. from name in names
           let id = ElementName.IdOf(name)
           where id is not null && ids.Contains(id.Value)
           select new Element(id.Value, $"{queue}/{name}", Czxid: null),
    ];

    private async Task<List<Element>> FindUnmovedAsync(List<string> names, HashSet<Guid> ids, CancellationToken cancellationToken)
    {
        var found = new List<Element>();
        if (ids.Count == 0)
            return found;
        string[] paths =
        [
            .. names.Where(static name => ElementName.IdOf(name) is null).OrderBy(ElementName.CounterOf)
                .Select(name => $"{queue}/{name}"),
        ];
        // The clock of the servers can go back, so the time only says where to begin.
        int first = await FindByTimeAsync(paths, ids.Min(ElementId.TimeOf), cancellationToken).ConfigureAwait(false);
        foreach (string[] some in paths.Skip(first).Concat(paths.Take(first)).Chunk(MaxConcurrentRequests))
        {
            var stats = await Task.WhenAll(some.Select(path => client.ExistsAsync(path, cancellationToken).AsTask()))
                .ConfigureAwait(false);
            foreach (var (path, stat) in some.Zip(stats))
            {
                if (stat is { } known && ElementId.Of(client, path, known) is var id && ids.Contains(id))
                    found.Add(new Element(id, path, known.Czxid));
            }
            if (found.Count == ids.Count)
                break;
        }
        return found;
    }

    /// <returns>An index shortly before the first element that was created at a time.</returns>
    private async Task<int> FindByTimeAsync(string[] paths, long time, CancellationToken cancellationToken)
    {
        var (low, high) = (0, paths.Length);
        while (high - low > MaxConcurrentRequests / 2)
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

    /// <param name="Id">The id.</param>
    /// <param name="Path">The path of its znode.</param>
    /// <param name="Czxid">Null if the name has the id, so that no other element can get that name.</param>
    private sealed record Element(Guid Id, string Path, long? Czxid);
}

namespace Coordination.Client.Recipes;

/// <summary>The place of a client among those that wait for the same slots. Without it, the client that frees a slot would always
/// be the first to take it again.</summary>
internal sealed class SlotWaiter(ICoordinationClient client, string path)
{
    // Other instances look for znodes of this name.
    private const string Prefix = "turn-";

    private readonly string _name = $"{Prefix}{Guid.NewGuid():n}-";
    // The path of a place that may exist. It lacks its number if the response to the creation was lost.
    private string? _place;
    private bool _isRejected;

    /// <summary>Returns whether one of the free slots is for this client. Otherwise the client gets a place.</summary>
    internal async Task<bool> TryAsync(int free, Action<WatchEvent> watcher, CancellationToken cancellationToken)
    {
        if (_isRejected)
            return free > 0;
        var children = await client.GetChildrenAsync(path, watcher, cancellationToken).ConfigureAwait(false);
        var waiters = SequentialName.Sort(children.Names.Where(static name => name.StartsWith(Prefix, StringComparison.Ordinal)));
        int place = waiters.FindIndex(IsOwn);
        if (place >= 0 || waiters.Count < free)
            return place < free;
        _place = $"{path}/{_name}";
        try
        {
            // A place that the client could not delete would block a slot, so the transaction also needs that permission.
            var transaction = client.BeginTransaction().Create(_place).Delete(_place)
                .Create(_place, options: CreateOptions.EphemeralSequential);
            var results = await RecipeCreate.CommitAsync(transaction, cancellationToken).ConfigureAwait(false);
            _place = ((CreateResult)results[^1]).Path;
            return false;
        }
        catch (TransactionFailedException failure) when (!Retry.IsTransient(failure))
        {
            // An ACL or a quota can allow only the leases. Such a client competes without a place.
            _isRejected = true;
            return free > 0;
        }
    }

    /// <summary>Deletes the place in the background. A place that stays would block a slot, so an error is logged.</summary>
    internal void Leave()
    {
        if (_place is null)
            return;
        var releasing = EphemeralNode.ReleaseAsync(client, _place, DeleteAsync, Timeout.InfiniteTimeSpan, CancellationToken.None);
        EphemeralNode.Abandon(releasing);
    }

    private bool IsOwn(string name) => name.StartsWith(_name, StringComparison.Ordinal);

    // The response to a creation may have been lost.
    private async Task DeleteAsync(CancellationToken cancellationToken)
    {
        await client.SyncAsync(path, cancellationToken).ConfigureAwait(false);
        var children = await client.GetChildrenAsync(path, cancellationToken).ConfigureAwait(false);
        foreach (string name in children.Names.Where(IsOwn))
            await client.DeleteAsync($"{path}/{name}", cancellationToken: cancellationToken).ConfigureAwait(false);
    }
}

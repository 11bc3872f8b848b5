namespace Coordination.Client.Recipes;

/// <summary>The place of a client among those that wait for the same slots. Without it, the client that frees a slot would always
/// be the first to take it again.</summary>
internal sealed class SlotTurn(ICoordinationClient client, string path)
{
    private const string Prefix = "turn-";

    private readonly string _name = $"{Prefix}{Guid.NewGuid():n}-";
    private bool _mayExist;
    private bool _isRejected;

    /// <summary>Returns whether one of the free slots is for this client. Otherwise the client gets a place.</summary>
    internal async Task<bool> TryAsync(int free, Action<WatchEvent> watcher, CancellationToken cancellationToken)
    {
        if (_isRejected)
            return free > 0;
        var children = await client.GetChildrenAsync(path, watcher, cancellationToken).ConfigureAwait(false);
        var turns = SequentialName.Sort(children.Names.Where(static name => name.StartsWith(Prefix, StringComparison.Ordinal)));
        int place = turns.FindIndex(IsOwn);
        if (place >= 0 || turns.Count < free)
            return place < free;
        _mayExist = true;
        try
        {
            // A place that the client could not delete would block a slot, so the transaction also needs that permission.
            await client.BeginTransaction().Create($"{path}/{_name}").Delete($"{path}/{_name}")
                .Create($"{path}/{_name}", options: CreateOptions.EphemeralSequential).CommitAsync(cancellationToken)
                .ConfigureAwait(false);
            return false;
        }
        catch (TransactionFailedException failure) when (!Retry.IsTransient(failure))
        {
            // An ACL or a quota can allow only the leases. Such a client competes without a place.
            _isRejected = true;
            return free > 0;
        }
    }

    /// <summary>Deletes the place in the background.</summary>
    internal void Leave()
    {
        if (_mayExist)
            EphemeralNode.Abandon(Attempts.PersistAsync(client, DeleteAsync, CancellationToken.None));
    }

    private bool IsOwn(string name) => name.StartsWith(_name, StringComparison.Ordinal);

    // The response to a creation may have been lost.
    private async Task DeleteAsync()
    {
        await client.SyncAsync(path).ConfigureAwait(false);
        foreach (string name in (await client.GetChildrenAsync(path).ConfigureAwait(false)).Names.Where(IsOwn))
            await client.DeleteAsync($"{path}/{name}").ConfigureAwait(false);
    }
}

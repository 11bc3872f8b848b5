using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>The ephemeral znode by which one caller owns an element of a queue.</summary>
/// <remarks>In Curator's layout, all claims of an element have the same path, and callers can share a session. So neither the path
/// nor the session identifies a claim. Random data does so until the caller knows the czxid. Curator does not read that
/// data.</remarks>
internal sealed class QueueClaim(DistributedQueue queue, string name, Stat stat)
{
    /// <summary>The check and the deletion of the claim, and of the element, with which a replacement begins.</summary>
    internal const int OwnOperations = 4;

    // The extension claim-first.
    private static readonly CreateOptions _first = new() { Mode = (CreateMode)7000 };

    private readonly ICoordinationClient _client = queue.Client;
    private readonly string _path = $"{queue.ClaimPath}/{name}";

    /// <summary>Whether a deletion was sent without a response, so that the path may belong to another caller.</summary>
    internal bool MayBeDeleted { get; private set; }

    internal string Name => name;

    internal string Path => _path;

    /// <summary>The czxid of the element, when it has been read. Its name does not identify it: if the queue is deleted and created
    /// again, the names start from 0.</summary>
    internal long ElementCzxid { get; set; }

    internal string ElementPath => $"{queue.Path}/{name}";

    internal ClientSession Session { get; } = EphemeralNode.SessionOf(queue.Client, $"{queue.ClaimPath}/{name}", stat);

    internal long FencingToken => stat.Czxid;

    /// <summary>Creates a claim. There is no cancellation token, since an unknown claim would block the element.</summary>
    /// <returns>Null if another caller has one.</returns>
    internal static Task<QueueClaim?> TryCreateAsync(DistributedQueue queue, string name)
    {
        byte[] id = ClaimData.Create(queue.Options.TimeLimit);
        string path = $"{queue.ClaimPath}/{name}";
        return TryCreateAsync(
            queue, id, RecipeCreate.CreateAsync(queue.Client, path, id, CreateOptions.Ephemeral, CancellationToken.None),
            () => new ValueTask<IReadOnlyList<string>>([path]));
    }

    /// <summary>Lets a silo claim the first free element whose name is between two others.</summary>
    /// <returns>Null if there is none.</returns>
    internal static Task<QueueClaim?> TryCreateFirstAsync(DistributedQueue queue, string after, string before)
    {
        // The path of the queue is relative to that of the claims, so it needs no root of the connection string.
        byte[] id = ClaimData.Create(queue.Options.TimeLimit);
        string[] from = queue.ClaimPath.Split('/'), to = queue.Path.Split('/');
        int common = from.AsSpan().CommonPrefixLength(to);
        using var record = new JuteBuffer();
        record.WriteInt(from.Length - common);
        record.WriteString(string.Concat(to[common..].Select(static part => $"/{part}")));
        record.WriteString(after);
        record.WriteString(before);
        record.WriteBuffer(id);
        byte[] data = record.WrittenSpan.ToArray();
        var creating = RecipeCreate.SendAsync(
            queue.Client, queue.ClaimPath, _first, options => queue.Client.CreateAsync(queue.ClaimPath, data, options), default);
        return TryCreateAsync(queue, id, creating, () => queue.Client.GetEphemeralsAsync(queue.ClaimPath));
    }

    /// <summary>Raises the version of the element, which counts its attempts even if the consumer dies.</summary>
    /// <returns>False if the claim is lost, or another client has changed the element.</returns>
    internal async Task<bool> TryCountAttemptAsync(Znode element)
    {
        var transaction = _client.BeginTransaction().In(Session).CheckHeld(_path, FencingToken)
            .CheckHeld(ElementPath, ElementCzxid).SetData(ElementPath, element.Data, element.Version);
        try
        {
            await Attempts.RunAsync(_client, () => transaction.CommitAsync(Session.Ended).AsTask(), Session.Ended)
                .ConfigureAwait(false);
            return true;
        }
        catch (TransactionFailedException failure) when (
            failure.Reason is BadVersionException or NoNodeException or LockLostException)
        {
            // Only the holder of the claim counts, so another version is that of an earlier try without a response.
            return failure.Reason is BadVersionException;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    /// <summary>Returns the element to the queue.</summary>
    internal Task ReleaseAsync() =>
        EphemeralNode.ReleaseAsync(_client, _path, Session, cancellationToken => TryDeleteAsync(null, cancellationToken));

    /// <summary>Makes one attempt to delete the claim, together with the element if further operations are given.</summary>
    /// <param name="along">Adds what replaces the element; null to keep the element.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <param name="plainOperations">How many of the added operations are the caller's, and so inherit no ACL.</param>
    /// <returns>False if the claim does not exist.</returns>
    /// <exception cref="LockLostException">The claim exists, but its element does not.</exception>
    internal async Task<bool> TryDeleteAsync(
        Action<Transaction>? along, CancellationToken cancellationToken, int plainOperations = 0)
    {
        // Apache ZooKeeper cannot make a deletion depend on the czxid, so the client compares it first. After the sync, no earlier
        // attempt can still be applied. Only the end of the session can then free the path, and the transaction is bound to it.
        if (MayBeDeleted)
            await _client.SyncAsync(_path, cancellationToken).ConfigureAwait(false);
        if ((MayBeDeleted || !Session.Extensions.Has(Extension.CheckHeld))
            && (await _client.ExistsAsync(_path, cancellationToken).ConfigureAwait(false))?.Czxid != FencingToken)
        {
            return false;
        }
        if (along is not null && !Session.Extensions.Has(Extension.CheckHeld)
            && !await HasElementAsync(cancellationToken).ConfigureAwait(false))
        {
            throw new LockLostException(ElementPath, ElementCzxid);
        }
        var transaction = _client.BeginTransaction().In(Session).CheckHeld(_path, FencingToken).Delete(_path);
        along?.Invoke(transaction.CheckHeld(ElementPath, ElementCzxid).Delete(ElementPath));
        MayBeDeleted = true;
        try
        {
            await RecipeCreate.CommitAsync(transaction, cancellationToken, OwnOperations + plainOperations).ConfigureAwait(false);
            return true;
        }
        catch (CoordinationException exception) when (!Retry.MayBeApplied(exception))
        {
            MayBeDeleted = false;
            if (exception is TransactionFailedException { Reason: LockLostException lost, Index: < OwnOperations } failure)
                return failure.Index == 0 ? false : throw lost;
            throw;
        }
    }

    internal async Task<bool> HasElementAsync(CancellationToken cancellationToken) =>
        (await _client.ExistsAsync(ElementPath, cancellationToken).ConfigureAwait(false))?.Czxid == ElementCzxid;

    private static async Task<QueueClaim?> TryCreateAsync(
        DistributedQueue queue, byte[] id, ValueTask<CreatedZnode> creating, Func<ValueTask<IReadOnlyList<string>>> listCandidates)
    {
        CreatedZnode created;
        try
        {
            created = await creating.ConfigureAwait(false);
        }
        catch (NodeExistsException)
        {
            return null;
        }
        catch (CoordinationException exception) when (Retry.IsUnknown(exception))
        {
            if (await EphemeralNode.FindAsync(queue.Client, queue.ClaimPath, FindAsync).ConfigureAwait(false) is not { } found)
                throw;
            created = found;
        }
        return new QueueClaim(queue, created.Path[(created.Path.LastIndexOf('/') + 1)..], created.Stat);

        async Task<CreatedZnode?> FindAsync()
        {
            foreach (string path in await listCandidates().ConfigureAwait(false))
            {
                if (await OptionalRead.DataAsync(queue.Client, path, CancellationToken.None).ConfigureAwait(false) is { } znode
                    && znode.Data.Span.SequenceEqual(id))
                {
                    return new CreatedZnode(path, znode.Stat);
                }
            }
            return null;
        }
    }
}

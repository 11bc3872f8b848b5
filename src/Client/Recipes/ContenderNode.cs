using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>The ephemeral sequential znode by which a contender queues for a lock or a lease.</summary>
internal sealed class ContenderNode
{
    private readonly ICoordinationClient _client;
    private string? _marker;
    private int _isLeft;

    private ContenderNode(
        ICoordinationClient client, string parent, string name, Stat stat, ClientSession session, IReadOnlyList<string> names,
        ContenderPlace place)
    {
        _client = client;
        Parent = parent;
        Name = name;
        Stat = stat;
        Session = session;
        Names = names;
        Place = place;
    }

    internal string Parent { get; }

    internal string Name { get; }

    internal string Path => $"{Parent}/{Name}";

    /// <summary>The Stat at its creation. Its czxid grows with each contender, so it serves as the fencing token.</summary>
    internal Stat Stat { get; }

    internal ClientSession Session { get; }

    /// <summary>The names of all znodes in the queue, read just after the creation.</summary>
    internal IReadOnlyList<string> Names { get; }

    internal ContenderPlace Place { get; }

    /// <summary>Represents an ephemeral znode with a unique name that is not part of a queue.</summary>
    internal static ContenderNode Existing(
        ICoordinationClient client, string parent, string name, Stat stat, ClientSession session) =>
        new(client, parent, name, stat, session, [], new ContenderPlace(name, []));

    /// <summary>Creates a znode at the end of the queue.</summary>
    /// <param name="client">The client.</param>
    /// <param name="parent">The znode of the queue; created as a container if it does not exist.</param>
    /// <param name="prefix">The prefix of the names before the counter: <c>lock-</c>.</param>
    /// <param name="data">The data, for other contenders to read.</param>
    /// <param name="cancellationToken">Cancels the wait. If the znode is created nevertheless, it is deleted again.</param>
    /// <param name="existing">An ancestor of the queue that is never created; null if all are.</param>
    /// <param name="read">Sends reads directly after the create, instead of the one that fills <see cref="Names"/>. It is repeated
    /// after a transient error.</param>
    /// <exception cref="NoNodeException">That ancestor does not exist.</exception>
    internal static async Task<ContenderNode> EnterAsync(
        ICoordinationClient client, string parent, string prefix, ReadOnlyMemory<byte> data,
        CancellationToken cancellationToken, string? existing = null, Func<Task>? read = null)
    {
        for (int missing = 0; ; missing++)
        {
            await Retry.DelayAsync(client, missing, cancellationToken).ConfigureAwait(false);
            try
            {
                return await Attempts.RunAsync(client, () => AttemptAsync(missing > 0), cancellationToken).ConfigureAwait(false);
            }
            catch (NoNodeException) when (missing < Retry.MaxMissing)
            {
                // The next attempt creates the parent.
            }
        }

        async Task<ContenderNode> AttemptAsync(bool isParentMissing)
        {
            await client.ConnectedAsync(cancellationToken).ConfigureAwait(false);
            if (isParentMissing)
            {
                var creating = existing is null
                    ? RecipeCreate.EnsurePathAsync(client, parent, CreateOptions.Container, cancellationToken)
                    : RecipeCreate.EnsureBelowAsync(client, existing, parent, CreateOptions.Container, cancellationToken);
                await creating.ConfigureAwait(false);
            }
            return await EphemeralNode.WaitOrReleaseAsync(
                CreateAsync(client, parent, prefix, data, read), static node => node.LeaveAsync(), cancellationToken)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Creates a <see cref="LockDelayMarker"/>, which delays the next holder if the session ends before
    /// <see cref="LeaveAsync"/>.</summary>
    /// <param name="delay">The lock delay.</param>
    /// <param name="isShared">Whether the lock is shared.</param>
    /// <param name="cancellationToken">Cancels the wait, and must be cancelled at the end of the session.</param>
    /// <returns>False if the znode no longer exists.</returns>
    internal async Task<bool> AddMarkerAsync(TimeSpan delay, bool isShared, CancellationToken cancellationToken)
    {
        string marker = $"{Parent}/{LockDelayMarker.For(Name, delay, isShared).Name}";
        Volatile.Write(ref _marker, marker);
        // The check prevents a marker without a holder, which would delay others for no reason.
        var transaction = _client.BeginTransaction().In(Session).Check(Path).Create(marker);
        try
        {
            await Attempts.RunAsync(
                _client, () => RecipeCreate.CommitAsync(transaction, cancellationToken).AsTask(), cancellationToken)
                .ConfigureAwait(false);
            return true;
        }
        catch (TransactionFailedException failure) when (failure.Reason is NodeExistsException or NoNodeException)
        {
            // An existing marker is from an earlier attempt.
            return failure.Reason is NodeExistsException;
        }
    }

    /// <summary>Called when a transaction has deleted the znode, so that <see cref="LeaveAsync"/> sends no request.</summary>
    internal void MarkDeleted() => Volatile.Write(ref _isLeft, 1);

    /// <summary>Deletes the znode and its marker, and repeats that until they are gone.</summary>
    internal Task LeaveAsync()
    {
        if (Interlocked.Exchange(ref _isLeft, 1) != 0)
            return Task.CompletedTask;
        return Volatile.Read(ref _marker) is { } marker
            ? EphemeralNode.ReleaseAsync(_client, Path, Session, cancellationToken => DeleteMarkedAsync(marker, cancellationToken))
            : EphemeralNode.ReleaseAsync(_client, Path, Session);
    }

    private async Task DeleteMarkedAsync(string marker, CancellationToken cancellationToken)
    {
        try
        {
            await _client.BeginTransaction().In(Session).Delete(marker).Delete(Path).CommitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (TransactionFailedException failure) when (failure is { Index: 0, Reason: NoNodeException })
        {
            // The marker was not created, or another client has deleted it.
            await _client.DeleteAsync(Path, cancellationToken: cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Makes one attempt. If it fails, it leaves no znode.</summary>
    private static async Task<ContenderNode> CreateAsync(
        ICoordinationClient client, string parent, string prefix, ReadOnlyMemory<byte> data, Func<Task>? read)
    {
        string protection = SequentialName.NewProtectedPrefix();
        Task<IReadOnlyList<string>>? listing = null;
        CreatedZnode created;
        bool isListed = true;
        try
        {
            created = await RecipeCreate.SendAsync(client, parent, CreateOptions.EphemeralSequential, SendAsync, default)
                .ConfigureAwait(false);
        }
        catch (CoordinationException exception) when (listing is not null && Retry.IsUnknown(exception))
        {
            var finding = EphemeralNode.FindAsync(
                client, parent, () => ProtectedCreate.FindAsync(client, parent, protection, CancellationToken.None));
            if (await finding.ConfigureAwait(false) is not { } found)
                throw;
            (created, isListed) = (found, false);
        }
        var session = EphemeralNode.SessionOf(client, created.Path, created.Stat);
        try
        {
            isListed &= !(listing!.Exception?.InnerException is CoordinationException failure && Retry.IsTransient(failure));
            if (!isListed)
                listing = Attempts.RunAsync(client, ListAsync, CancellationToken.None);
            var names = await listing.ConfigureAwait(false);
            var place = await ContenderPlace.FindAsync(client, parent, created, names).ConfigureAwait(false);
            return new ContenderNode(client, parent, created.Path[(parent.Length + 1)..], created.Stat, session, names, place);
        }
        catch (CoordinationException)
        {
            // Without the permission to list the queue, the client cannot acquire the lock.
            await EphemeralNode.ReleaseAsync(client, created.Path, session).ConfigureAwait(false);
            throw;
        }

        // Requests keep their order, so the list contains the new znode. Sending both at once saves a round trip.
        async ValueTask<CreatedZnode> SendAsync(CreateOptions options)
        {
            var creating = client.CreateAsync($"{parent}/{protection}{prefix}", data, options).AsTask();
            listing = ListAsync();
            await ((Task)listing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return await creating.ConfigureAwait(false);
        }

        async Task<IReadOnlyList<string>> ListAsync()
        {
            if (read is null)
                return (await client.GetChildrenAsync(parent).ConfigureAwait(false)).Names;
            await read().ConfigureAwait(false);
            return [];
        }
    }
}

using Coordination.Client.Transactions;

namespace Coordination.Client.Recipes;

/// <summary>Creates the znodes of recipes. Unless its options have an ACL, a znode gets the client's default ACL, or else the ACL
/// that <see cref="AclChooser"/> derives from its parent.</summary>
internal static class RecipeCreate
{
    /// <exception cref="NoNodeException">The parent does not exist.</exception>
    internal static ValueTask<CreatedZnode> CreateAsync(
        ICoordinationClient client, string path, ReadOnlyMemory<byte> data, CreateOptions options,
        CancellationToken cancellationToken) => SendAsync(
        client, ParentOf(path), options, chosen => client.CreateAsync(path, data, chosen, cancellationToken), cancellationToken);

    /// <summary>Completes the options for a child of a znode, and passes them to a function that sends the request. Calls for the
    /// same parent send in the order of the calls.</summary>
    /// <exception cref="NoNodeException">The parent does not exist.</exception>
    internal static ValueTask<T> SendAsync<T>(
        ICoordinationClient client, string parent, CreateOptions options, Func<CreateOptions, ValueTask<T>> send,
        CancellationToken cancellationToken) => Inherits(client, options)
        ? ParentAcls.Of(client).SendAsync(parent, acl => send(acl.ApplyTo(options)), cancellationToken)
        : send(options);

    /// <summary>Commits a transaction, without changing it.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <param name="first">The index of the recipe's first operation. Earlier ones are plain operations of the caller.</param>
    internal static async ValueTask<IReadOnlyList<TransactionResult>> CommitAsync(
        Transaction transaction, CancellationToken cancellationToken, int first = 0)
    {
        var sources = FindSources(transaction, first);
        if (sources.Count == 0)
            return await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
        var parents = ParentAcls.Of(transaction.Client);
        var acls = new Dictionary<string, ChosenAcl>(StringComparer.Ordinal);
        string[] distinct = [.. sources.Values.Distinct()];
        string source = distinct[0];
        try
        {
            foreach (string other in distinct[1..])
            {
                source = other;
                acls[other] = await parents.ReadAsync(other).WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            source = distinct[0];
            return await parents.SendAsync(source, SendWithAsync, cancellationToken).ConfigureAwait(false);
        }
        catch (NoNodeException)
        {
            // The caller gets the error with which the server would have rejected the transaction.
            int index = sources.Where(pair => pair.Value == source).Min(static pair => pair.Key);
            throw new TransactionFailedException(index, new NoNodeException("create", transaction.Operations[index].Path));
        }

        ValueTask<IReadOnlyList<TransactionResult>> SendWithAsync(ChosenAcl acl)
        {
            acls[source] = acl;
            return transaction.With(transaction.Operations.Select(Complete)).CommitAsync(cancellationToken);
        }

        TransactionOperation Complete(TransactionOperation operation, int index) => sources.TryGetValue(index, out string? parent)
            ? operation with { Options = acls[parent].ApplyTo(operation.Options!) }
            : operation;
    }

    /// <summary>Creates a znode and its missing parents, including the root of the connection string.</summary>
    internal static async ValueTask EnsurePathAsync(
        ICoordinationClient client, string path, CreateOptions options, CancellationToken cancellationToken)
    {
        // In most cases the znode exists, and no further request is needed.
        if (path == "/" || await client.ExistsAsync(path, cancellationToken).ConfigureAwait(false) is null)
            await CreateWithParentsAsync(client, path, options, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Creates the missing znodes of a path below one of its ancestors.</summary>
    /// <exception cref="NoNodeException">The ancestor does not exist.</exception>
    internal static async ValueTask EnsureBelowAsync(
        ICoordinationClient client, string ancestor, string path, CreateOptions options, CancellationToken cancellationToken)
    {
        if (ParentOf(path) != ancestor)
            await EnsureBelowAsync(client, ancestor, ParentOf(path), options, cancellationToken).ConfigureAwait(false);
        await EnsureAsync(client, path, options, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Creates an empty znode, unless it exists.</summary>
    /// <exception cref="NoNodeException">The parent does not exist.</exception>
    internal static async Task EnsureAsync(
        ICoordinationClient client, string path, CreateOptions options, CancellationToken cancellationToken)
    {
        try
        {
            await IdempotentWrite.RepeatAsync(
                client, () => CreateAsync(client, path, default, options, cancellationToken).AsTask(), cancellationToken)
                .ConfigureAwait(false);
        }
        catch (AccessDeniedException)
        {
            // The client may lack the permission to create znodes here, but still use existing ones.
            if (await client.ExistsAsync(path, cancellationToken).ConfigureAwait(false) is null)
                throw;
        }
        // An earlier znode with this path may have had another ACL.
        ParentAcls.Forget(client, path);
    }

    internal static string ParentOf(string path) => path[..Math.Max(1, path.LastIndexOf('/'))];

    private static bool Inherits(ICoordinationClient client, CreateOptions? options) =>
        ReferenceEquals(options?.Acl, AclDefaults.Unset) && !DerivedAcl.HasDefault(client);

    // From the bottom up, because the client may lack the permissions for the znodes above its own.
    private static async Task CreateWithParentsAsync(
        ICoordinationClient client, string path, CreateOptions options, CancellationToken cancellationToken)
    {
        if (path == "/")
        {
            await EnsureRootAsync(client, options, cancellationToken).ConfigureAwait(false);
            return;
        }
        if (await IsMissingAsync(client, ParentOf(path), cancellationToken).ConfigureAwait(false))
            await CreateWithParentsAsync(client, ParentOf(path), options, cancellationToken).ConfigureAwait(false);
        await EnsureAsync(client, path, options, cancellationToken).ConfigureAwait(false);
    }

    private static async Task<bool> IsMissingAsync(ICoordinationClient client, string path, CancellationToken cancellationToken)
    {
        try
        {
            return await client.ExistsAsync(path, cancellationToken).ConfigureAwait(false) is null;
        }
        catch (AccessDeniedException)
        {
            // An ACL can allow a create without a read.
            return false;
        }
    }

    private static ValueTask EnsureRootAsync(
        ICoordinationClient client, CreateOptions options, CancellationToken cancellationToken) =>
        client is CoordinationClient own && Inherits(client, options)
            ? own.EnsureRootAsync(null, cancellationToken, inherits: true)
            : client.EnsurePathAsync("/", options, cancellationToken);

    /// <returns>For the index of each create that needs an ACL, the nearest parent that the transaction does not create.</returns>
    private static Dictionary<int, string> FindSources(Transaction transaction, int first)
    {
        var sources = new Dictionary<int, string>();
        var created = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (index, operation) in transaction.Operations.Index().Skip(first))
        {
            if (!Inherits(transaction.Client, operation.Options))
                continue;
            string parent = ParentOf(operation.Path);
            sources[index] = created[operation.Path] = created.GetValueOrDefault(parent, parent);
        }
        return sources;
    }
}

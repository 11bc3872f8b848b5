using Coordination.Client.Recipes;
using Coordination.Client.Transactions;

namespace Coordination.Client;

/// <summary>Several writes that are applied together or not at all. Each operation sees the effects of the previous ones.</summary>
/// <remarks>Not thread-safe. The same transaction can be committed several times.</remarks>
public sealed class Transaction
{
    private readonly ICoordinationClient? _client;
    private readonly List<TransactionOperation> _operations = [];

    /// <summary>Creates an empty transaction.</summary>
    /// <param name="client">The client that commits it.</param>
    public Transaction(ICoordinationClient client)
    {
        ArgumentNullException.ThrowIfNull(client);
        _client = client;
    }

    /// <summary>Creates a transaction that only collects operations for the completion of an element.</summary>
    internal Transaction()
    {
    }

    /// <summary>The number of operations.</summary>
    public int Count => _operations.Count;

    internal ICoordinationClient Client => _client ?? throw new InvalidOperationException(
        "the transaction of a queue's item is committed by the completion of its element; to add elements, use AddSuccessor");

    internal IReadOnlyList<TransactionOperation> Operations => _operations;

    internal ClientSession? RequiredSession { get; private set; }

    /// <summary>Restricts the transaction to a session: it fails if the session has ended. Use this for writes that depend on an
    /// ephemeral znode of the session, since another client may have created a znode with the same path later.</summary>
    /// <param name="session">The session.</param>
    public Transaction In(ClientSession session)
    {
        ArgumentNullException.ThrowIfNull(session);
        RequiredSession = session;
        return this;
    }

    /// <summary>Adds a check of a znode's version. Requires the permission to read the znode.</summary>
    /// <param name="path">The path of the znode.</param>
    /// <param name="version">The expected version; -1 only requires that the znode exists.</param>
    public Transaction Check(string path, int version = ICoordinationClient.AnyVersion) =>
        Add(new TransactionOperation(TransactionOperation.Check, path, version));

    /// <summary>Adds a check that a lock is still held. If it is not, the transaction fails with a
    /// <see cref="LockLostException"/>.</summary>
    /// <param name="held">The lock or lease.</param>
    public Transaction CheckHeld(LockHandle held)
    {
        ArgumentNullException.ThrowIfNull(held);
        return CheckHeld(held.Path, held.FencingToken);
    }

    /// <summary>Adds a check that a lock is still held, for a process that received the path and the token from the
    /// holder.</summary>
    /// <remarks>Apache ZooKeeper only checks that the path exists. This is equivalent for locks of this library and of Curator,
    /// since their znodes have unique names.</remarks>
    /// <param name="path">The <see cref="LockHandle.Path"/> of the lock.</param>
    /// <param name="fencingToken">The <see cref="LockHandle.FencingToken"/> of the lock.</param>
    public Transaction CheckHeld(string path, long fencingToken) => Add(new TransactionOperation(
        TransactionOperation.Check, path, ICoordinationClient.AnyVersion, FencingToken: fencingToken));

    /// <summary>Adds the creation of a znode. Its result is a <see cref="CreateResult"/>.</summary>
    /// <param name="path">The path. A counter is appended to it in sequential modes.</param>
    /// <param name="data">The data. Do not change it before the transaction is committed.</param>
    /// <param name="options">The mode and the ACL; null for a persistent znode with the client's default ACL.</param>
    public Transaction Create(string path, ReadOnlyMemory<byte> data = default, CreateOptions? options = null)
    {
        options ??= CreateOptions.Persistent;
        options.Validate();
        return Add(new TransactionOperation(
            TransactionOperation.Create, path, ICoordinationClient.AnyVersion, data, options));
    }

    /// <summary>Adds a write of a znode's data. Its result is a <see cref="SetDataResult"/>.</summary>
    /// <param name="path">The path of the znode.</param>
    /// <param name="data">The data. Do not change it before the transaction is committed.</param>
    /// <param name="version">The expected version; -1 for any.</param>
    public Transaction SetData(string path, ReadOnlyMemory<byte> data, int version = ICoordinationClient.AnyVersion) =>
        Add(new TransactionOperation(TransactionOperation.SetData, path, version, data));

    /// <summary>Adds the deletion of a znode.</summary>
    /// <param name="path">The path of the znode.</param>
    /// <param name="version">The expected version; -1 for any.</param>
    public Transaction Delete(string path, int version = ICoordinationClient.AnyVersion) =>
        Add(new TransactionOperation(TransactionOperation.Delete, path, version));

    /// <summary>Applies all operations, or none.</summary>
    /// <returns>The results, in the order of the operations.</returns>
    /// <exception cref="TransactionFailedException">An operation was rejected. None was applied.</exception>
    /// <exception cref="ConnectionLossException">The transaction may have been applied; see
    /// <see cref="ConnectionLossException.Outcome"/>.</exception>
    /// <exception cref="SessionExpiredException">The required session has ended; see
    /// <see cref="SessionExpiredException.Outcome"/>.</exception>
    public ValueTask<IReadOnlyList<TransactionResult>> CommitAsync(CancellationToken cancellationToken = default) =>
        Client.CommitAsync(this, cancellationToken);

    /// <summary>Returns a transaction of the same client and session with other operations.</summary>
    internal Transaction With(IEnumerable<TransactionOperation> operations)
    {
        var copy = new Transaction(Client) { RequiredSession = RequiredSession };
        copy._operations.AddRange(operations);
        return copy;
    }

    internal void AddAll(Transaction other) => _operations.AddRange(other._operations);

    internal void Clear()
    {
        _operations.Clear();
        RequiredSession = null;
    }

    private Transaction Add(TransactionOperation operation)
    {
        ChrootPath.ToServer(string.Empty, operation.Path);
        _operations.Add(operation);
        return this;
    }
}

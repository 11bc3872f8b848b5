namespace Coordination.Client.Recipes;

/// <summary>What the completion of an element writes: the operations of the worker, and the successors.</summary>
/// <remarks>The missing queues of successors are created in the same transaction, so that a failed one leaves nothing.</remarks>
internal sealed class Completion(Transaction operations, IReadOnlyList<(string Path, byte[] Data)> successors)
{
    // In this order, parents precede their children.
    private readonly SortedSet<string> _missingParents = new(StringComparer.Ordinal);
    private int _conflicts;

    /// <summary>The operations of the worker. They come first.</summary>
    internal Transaction Operations => operations;

    internal void AddTo(Transaction transaction)
    {
        transaction.AddAll(operations);
        foreach (string parent in _missingParents)
            transaction.Create(parent, options: CreateOptions.Container);
        foreach (var (path, data) in successors)
            transaction.Create(path, data, CreateOptions.PersistentSequential);
    }

    /// <summary>Takes the failure of an operation after those of the worker.</summary>
    /// <returns>Whether another attempt can succeed.</returns>
    internal bool TryAdapt(TransactionFailedException failure)
    {
        if (failure is { Reason: NoNodeException, Path: { } path })
            return RecipeCreate.ParentOf(path) is not "/" and var parent && _missingParents.Add(parent);
        // Another client has created the parent meanwhile.
        return failure is { Reason: NodeExistsException, Path: { } existing } && _missingParents.Remove(existing)
            && ++_conflicts <= Retry.MaxContradictions;
    }
}

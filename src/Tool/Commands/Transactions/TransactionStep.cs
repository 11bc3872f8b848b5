using Coordination.Client;
using Coordination.Protocol;

namespace Coordination.Tool.Commands.Transactions;

/// <summary>An operation of a transaction.</summary>
/// <param name="Name">The name of the command.</param>
/// <param name="Path">The path as given.</param>
/// <param name="AddTo">Adds it to the transaction. A create gets its ACL.</param>
internal sealed record TransactionStep(string Name, string Path, Action<Transaction, IReadOnlyList<Acl>?> AddTo)
{
    public bool IsCreate => Name == "create";

    /// <summary>The ACL that a create names; null for that of the parent.</summary>
    public IReadOnlyList<Acl>? Acl { get; init; }
}

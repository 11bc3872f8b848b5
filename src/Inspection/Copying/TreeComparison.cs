using System.Runtime.CompilerServices;
using Coordination.Client;
using Coordination.Inspection.Trees;

namespace Coordination.Inspection.Copying;

/// <summary>Finds what has to be written to make a server's znodes equal to copies.</summary>
/// <param name="client">The client.</param>
/// <param name="newRoot">A znode that has to be created even if it exists; null for none.</param>
internal sealed class TreeComparison(ICoordinationClient client, string? newRoot)
{
    private const int MaxBytesAhead = 16 << 20;

    /// <summary>How many znodes were equal.</summary>
    public long Unchanged { get; private set; }

    /// <summary>Whether an ephemeral znode at the path of a copy is an update with its Stat, instead of an error.</summary>
    public bool ReportsEphemerals { get; init; }

    /// <summary>Receives the existing znodes that have another type than their copies, which no write can change.</summary>
    public CopyLosses? Losses { get; init; }

    /// <summary>Compares the znodes in the order of the copies, of which it reads some ahead.</summary>
    /// <exception cref="AccessDeniedException">A znode cannot be compared.</exception>
    public async IAsyncEnumerable<TreeChange> CompareAsync(
        IAsyncEnumerable<ZnodeContent> copies, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var comparisons = new Queue<(int Length, Task<TreeChange?> Change)>();
        long bytes = 0;
        await foreach (var copy in copies.WithCancellation(cancellationToken))
        {
            while (comparisons.Count == ReadAhead.MaxInFlight || (bytes > MaxBytesAhead && comparisons.Count > 0))
            {
                if (await NextAsync() is { } change)
                    yield return change;
            }
            comparisons.Enqueue((copy.Data.Length, CompareAsync(copy, cancellationToken)));
            bytes += copy.Data.Length;
        }
        while (comparisons.Count > 0)
        {
            if (await NextAsync() is { } change)
                yield return change;
        }

        async Task<TreeChange?> NextAsync()
        {
            var (length, comparison) = comparisons.Dequeue();
            bytes -= length;
            var change = await comparison;
            if (change is null)
                Unchanged++;
            return change;
        }
    }

    private async Task<TreeChange?> CompareAsync(ZnodeContent copy, CancellationToken cancellationToken)
    {
        if (copy.Path == newRoot)
            return new TreeChange(ChangeKind.Create, copy.Path, After: copy);
        try
        {
            var znode = await client.GetDataAsync(copy.Path, cancellationToken);
            if (znode.Stat.EphemeralOwner != 0)
            {
                if (ReportsEphemerals)
                    return new TreeChange(ChangeKind.Update, copy.Path, After: copy) { Stat = znode.Stat };
                throw new OperationException(
                    FailureKind.Conflict, $"{copy.Path} is an ephemeral znode of a client, so it cannot be replaced");
            }
            var readingType = copy.HasKnownType && Losses is not null
                ? ZnodeType.ReadAsync(client, copy.Path, cancellationToken) : null;
            var acl = await client.GetAclAsync(copy.Path, cancellationToken);
            if (readingType is not null)
                Losses!.CompareTypes(copy, await readingType);
            bool keepsAcl = copy.KeepsAcl || copy.InheritsAcl;
            var after = copy with { Data = copy.KeepsData ? znode.Data : copy.Data, Acl = keepsAcl ? acl.Entries : copy.Acl };
            var change = new TreeChange(ChangeKind.Update, copy.Path, new ZnodeContent(copy.Path, znode.Data, acl.Entries), after)
            {
                Stat = znode.Stat,
            };
            return change.ChangesData || change.ChangesAcl ? change : null;
        }
        catch (NoNodeException)
        {
            return copy.KeepsData || copy.KeepsAcl
                ? throw new OperationException(FailureKind.Conflict, $"another client has deleted {copy.Path} meanwhile")
                : new TreeChange(ChangeKind.Create, copy.Path, After: copy);
        }
    }
}

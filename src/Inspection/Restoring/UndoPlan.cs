using Coordination.Client;
using Coordination.Inspection.Copying;
using Coordination.Inspection.Trees;
using Coordination.Protocol;
using static System.FormattableString;

namespace Coordination.Inspection.Restoring;

/// <summary>The changes that return a subtree to an earlier state, each with the Stat that its znode has now.</summary>
internal sealed class UndoPlan(ICoordinationClient client, EarlierTree earlier, CancellationToken cancellationToken)
{
    /// <summary>The new znodes that stay, because they have ephemeral or hidden children.</summary>
    public List<string> Kept { get; } = [];

    /// <summary>Creations and updates, parents first, and then deletions, parents first.</summary>
    public List<TreeChange> Changes { get; } = [];

    /// <summary>How many of the compared znodes need no change.</summary>
    public long Unchanged { get; private set; }

    /// <summary>Whether all elements of queues return with their ids.</summary>
    public bool KeepsElementIds { get; private set; }

    public string Summary => Invariant(
        $"create {Count(ChangeKind.Create):N0}, update {Count(ChangeKind.Update):N0}, delete {Count(ChangeKind.Delete):N0}");

    public static async Task<UndoPlan> CreateAsync(
        ICoordinationClient client, EarlierTree earlier, bool keepsNew, CancellationToken cancellationToken)
    {
        var plan = new UndoPlan(client, earlier, cancellationToken);
        plan.KeepsElementIds = await RestoredElements.KeepIdsAsync(client, earlier, cancellationToken);
        await plan.AddWritesAsync();
        if (!keepsNew)
            await plan.AddDeletionsAsync();
        return plan;
    }

    public int Count(ChangeKind kind) => Changes.Count(change => change.Kind == kind);

    private async Task AddWritesAsync()
    {
        var comparison = new TreeComparison(client, newRoot: null) { ReportsEphemerals = true };
        var created = new HashSet<string>();
        var parents = new HashSet<string>();
        var checkedParents = new Dictionary<string, bool>();
        await foreach (var change in comparison.CompareAsync(earlier.Znodes.ToAsyncEnumerable(), cancellationToken))
        {
            if (change.Stat is { EphemeralOwner: not 0 })
            {
                earlier.Gaps.Add("a session has an ephemeral znode at their path", FailureKind.Conflict, change.Path);
                continue;
            }
            if (change.Kind == ChangeKind.Create && Paths.Parent(change.Path) is { } parent)
            {
                // A parent that this command invented would have the wrong data and, worse, an open ACL.
                if (!created.Contains(parent) && !await HasParentAsync(parent, checkedParents))
                {
                    earlier.Gaps.Add("their parents are missing; undo or create these first", FailureKind.NotFound, change.Path);
                    continue;
                }
                created.Add(change.Path);
                parents.Add(parent);
            }
            Changes.Add(change);
        }
        parents.UnionWith(earlier.Absent.Select(Paths.Parent).OfType<string>());
        for (int i = 0; i < Changes.Count; i++)
            Changes[i] = Changes[i] with { After = Changes[i].After! with { HasChildren = parents.Contains(Changes[i].Path) } };
        Unchanged = comparison.Unchanged;
    }

    private async Task<bool> HasParentAsync(string parent, Dictionary<string, bool> known)
    {
        if (!known.TryGetValue(parent, out bool exists))
        {
            // The permission to create children does not need that to read.
            known[parent] = exists = await PermittedReads.OrAsync(
                true, async () => await client.ExistsAsync(parent, cancellationToken) is { EphemeralOwner: 0 });
        }
        return exists;
    }

    // Children first: a znode is deleted only if all of its children are, so ephemeral znodes keep their parents.
    private async Task AddDeletionsAsync()
    {
        var deletions = new List<TreeChange>();
        var deletedChildren = new Dictionary<string, int>();
        await foreach (var (path, found) in ReadAhead.SelectAsync(Enumerable.Reverse(earlier.Absent), ReadStatAsync))
        {
            if (found is not { EphemeralOwner: 0 } stat || Paths.Parent(path) is not { } parent)
                continue;
            if (stat.NumChildren != deletedChildren.GetValueOrDefault(path))
            {
                Kept.Add(path);
                continue;
            }
            deletedChildren[parent] = deletedChildren.GetValueOrDefault(parent) + 1;
            deletions.Add(new TreeChange(ChangeKind.Delete, path) { Stat = stat });
        }
        Changes.AddRange(Enumerable.Reverse(deletions));
    }

    private Task<Stat?> ReadStatAsync(string path) =>
        PermittedReads.OrAsync<Stat?>(null, () => client.ExistsAsync(path, cancellationToken).AsTask());
}

using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Inspection.Copying;
using Coordination.Inspection.Trees;
using Coordination.Protocol;
using static System.FormattableString;

namespace Coordination.Inspection.Restoring;

/// <summary>What a plan does with the changes that need consent.</summary>
internal enum UndoConsent
{
    /// <summary>It leaves them out.</summary>
    None,

    /// <summary>It includes them, and the caller asks the user before it writes.</summary>
    Pending,

    /// <summary>It includes them, and gives every znode its earlier ACL.</summary>
    Given,
}

/// <summary>The changes that return a value, a znode or a subtree to an earlier state, for the tool and the console. Each has the
/// Stat that its znode has now.</summary>
internal sealed class UndoPlan(
    ICoordinationClient client, EarlierTree earlier, RestoreRule rule, UndoConsent consent, CancellationToken cancellationToken)
{
    private readonly HashSet<string> _leftOut = [];

    public RestoreRule Rule => rule;

    /// <summary>The znodes that were perhaps created again, by this plan or by an interrupted one. Their parents must not issue
    /// their numbers again.</summary>
    public IEnumerable<ZnodeContent> Returning =>
        earlier.Znodes.Where(znode => !znode.KeepsData && !znode.KeepsAcl && !_leftOut.Contains(znode.Path));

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
        ICoordinationClient client, EarlierTree earlier, bool keepsNew, UndoConsent consent, CancellationToken cancellationToken)
    {
        var unknown = earlier.Znodes.Find(static znode => znode.HasUnknownAcl);
        var own = unknown is null ? [] : await OwnAcl.ReadAsync(client, unknown.Path, cancellationToken);
        // An old server can admit a client without a login only by admitting all. The write must fail instead.
        var rule = new RestoreRule(earlier.Zxid, consent == UndoConsent.Given, DerivedAcl.IsOpen(own) ? OwnAcl.Authenticated : own);
        var plan = new UndoPlan(client, earlier, rule, consent, cancellationToken);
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
        await foreach (var found in comparison.CompareAsync(earlier.Znodes.ToAsyncEnumerable(), cancellationToken))
        {
            if (Decide(found) is not { } change)
            {
                _leftOut.Add(found.Path);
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
            if (change.ChangesData || change.ChangesAcl)
                Changes.Add(change);
        }
        parents.UnionWith(earlier.Absent.Select(Paths.Parent).OfType<string>());
        for (int i = 0; i < Changes.Count; i++)
            Changes[i] = Changes[i] with { After = Changes[i].After! with { HasChildren = parents.Contains(Changes[i].Path) } };
        Unchanged = comparison.Unchanged;
    }

    /// <returns>Null if the plan leaves the znode out.</returns>
    private TreeChange? Decide(TreeChange found)
    {
        string? gap = found switch
        {
            { Stat.EphemeralOwner: not 0 } => "a session has an ephemeral znode at their path",
            { ChangesData: false, After.HasUnknownAcl: true } => "their earlier ACLs are hidden from you, or older than the log",
            _ => null,
        };
        if (gap is not null)
        {
            earlier.Gaps.Add(gap, FailureKind.Conflict, found.Path);
            return null;
        }
        var change = rule.Decide(found);
        return consent == UndoConsent.None && rule.NeedsConsent(change.Path) ? null : change;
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

using Coordination.Inspection.Copying;
using Coordination.Protocol;

namespace Coordination.Inspection.Restoring;

/// <summary>Chooses the ACL of each restored znode, and finds the changes that need the user's consent.</summary>
/// <remarks>Without consent, a value gets only readers that both its earlier ACL and the latest ACL admit, and a live znode loses
/// no entry. Identities are compared literally, except that world includes all others.</remarks>
/// <param name="zxid">The <see cref="EarlierTree.Zxid"/>.</param>
/// <param name="isExact">Whether a znode gets its earlier ACL even if the latest ACL would need no consent.</param>
/// <param name="ownAcl">The ACL for a deleted znode whose earlier ACL is unknown.</param>
internal sealed class RestoreRule(long zxid, bool isExact, IReadOnlyList<Acl> ownAcl)
{
    private const string UnknownEarlierAcl =
        "the earlier ACL is hidden from you, or older than the log. A live znode keeps its ACL, and a deleted one admits only you";
    private const string UnknownLatestAcl = "the latest ACL is unknown, and may have excluded readers that the earlier ACL admits";
    private const string FurtherReaders = "the earlier ACL admits readers that the latest ACL excludes";
    private const string LostEntries = "the earlier ACL replaces entries of the present ACL, so clients may lose their access";
    private const string CreatedAgain = "a client has created the znode again, and its new data would be lost";
    private const string RiskyParent = "the parent needs consent";

    // The permission admin lets a client make itself a reader.
    private static readonly Permissions[] _reading = [Permissions.Read, Permissions.Read | Permissions.Admin];
    private static readonly Permissions[] _each =
        [Permissions.Read, Permissions.Write, Permissions.Create, Permissions.Delete, Permissions.Admin];

    private readonly Dictionary<string, ChangeKind> _risky = [];

    /// <summary>Why changes need consent.</summary>
    public UndoGaps Risks { get; } = new();

    /// <summary>The znodes that get their latest ACL instead of the earlier one.</summary>
    public List<string> WithLatestAcl { get; } = [];

    public bool NeedsConsent(string path) => _risky.ContainsKey(path);

    /// <summary>Takes the next creation or update, parents first, and returns it with the chosen ACL.</summary>
    public TreeChange Decide(TreeChange change)
    {
        var znode = change.After!;
        var (acl, risk) = ChooseAcl(change);
        string?[] risks = [risk ?? (HasRiskyParent(change) ? RiskyParent : null), ReplacesNewData(change) ? CreatedAgain : null];
        foreach (string reason in risks.OfType<string>())
        {
            Risks.Add(reason, FailureKind.Conflict, change.Path);
            _risky[change.Path] = change.Kind;
        }
        if (risk is null && !ZnodeContent.AreEqual(acl, znode.Acl))
            WithLatestAcl.Add(change.Path);
        return new TreeChange(change.Kind, change.Path, change.Before, znode with { Acl = acl }) { Stat = change.Stat };
    }

    // Whether the limit has each identity to which the ACL grants one of these permissions.
    private static bool Admits(IReadOnlyList<Acl> limit, IReadOnlyList<Acl> acl, Permissions[] permissions) => permissions.All(
        any => HoldersOf(limit, any) is var admitted
            && (admitted.Contains(Identity.Anyone) || admitted.IsSupersetOf(HoldersOf(acl, any))));

    // Servers treat an ACL without entries as open.
    private static HashSet<Identity> HoldersOf(IReadOnlyList<Acl> acl, Permissions any) =>
        acl.Count == 0 ? [Identity.Anyone] : [.. acl.Where(one => (one.Permissions & any) != 0).Select(static one => one.Identity)];

    private (IReadOnlyList<Acl> Acl, string? Risk) ChooseAcl(TreeChange change)
    {
        var earlier = change.After!.Acl;
        if (change.After.HasUnknownAcl)
            return (OwnAcl.WithoutMarked(change.Before?.Acl ?? ownAcl), UnknownEarlierAcl);
        if ((change.Before?.Acl ?? change.After.LastAcl) is not { } stored)
            return (earlier, UnknownLatestAcl);
        var latest = OwnAcl.WithoutMarked(stored);
        if (ZnodeContent.AreEqual(earlier, latest))
            return (earlier, null);

        bool losesEntries = change.Before is not null && latest.Except(earlier).Any();
        string? risk = !Admits(latest, earlier, _reading) ? FurtherReaders : losesEntries ? LostEntries : null;
        // If neither ACL needs consent, the latest ACL applies only if it grants no further permission.
        bool prefersLatest = Admits(earlier, latest, risk is null ? _each : _reading);
        // If only the ACL of the same znode differs, that change is what the user wants to undo.
        bool revertsAcl = isExact || !(change.ChangesData || IsCreatedAgain(change));
        return prefersLatest && !revertsAcl ? (latest, null) : (earlier, risk);
    }

    private bool HasRiskyParent(TreeChange change) =>
        Paths.Parent(change.Path) is { } parent && _risky.TryGetValue(parent, out var kind)
        && (kind == ChangeKind.Create || change.IsRecordOfJob);

    // A job creates its records again with each change, so the job's znode decides for them.
    private bool ReplacesNewData(TreeChange change) =>
        change is { ChangesData: true, Before.Data.IsEmpty: false, IsRecordOfJob: false } && IsCreatedAgain(change);

    private bool IsCreatedAgain(TreeChange change) =>
        change.Stat is { } stat && (stat.Czxid > zxid || (change.After!.Creation is { } creation && creation.Zxid != stat.Czxid));
}

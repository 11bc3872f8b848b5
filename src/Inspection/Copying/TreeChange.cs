using Coordination.Client.Recipes;
using Coordination.Protocol;

namespace Coordination.Inspection.Copying;

internal enum ChangeKind
{
    Create,
    Update,
    Delete,
}

/// <summary>A write that makes a znode equal to a copy.</summary>
/// <param name="Kind">What to do.</param>
/// <param name="Path">The path of the znode.</param>
/// <param name="Before">The current content, for an update.</param>
/// <param name="After">The content of the copy; null for a deletion.</param>
internal sealed record TreeChange(ChangeKind Kind, string Path, ZnodeContent? Before = null, ZnodeContent? After = null)
{
    /// <summary>The Stat that the znode had when it was compared; null if it did not exist.</summary>
    public Stat? Stat { get; init; }

    public bool ChangesData { get; } = After is not null && (Before is null || !Before.Data.Span.SequenceEqual(After.Data.Span)
        || (After.IsCopy && Before.HasNullData != After.HasNullData));

    public bool ChangesAcl { get; } = After is not null && (Before is null || !ZnodeContent.AreEqual(Before.Acl, After.Acl));

    /// <summary>Whether it updates a znode that no client may set. Instances replace it, so that the job's ACL decides.</summary>
    public bool IsRecordOfJob => this is { Before: { } before, Stat.NumChildren: 0, After.HasChildren: false }
        && Paths.Name(Path) is var name
        && (name is JobZnodes.ControlName or JobZnodes.RecordName or JobZnodes.OwnerName || ResultName.IsResult(name))
        && before.Acl.All(static entry => entry.Permissions == Permissions.Read);
}

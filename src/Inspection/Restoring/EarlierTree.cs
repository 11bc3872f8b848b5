using Coordination.Client.Recipes;
using Coordination.Inspection.Copying;

namespace Coordination.Inspection.Restoring;

/// <summary>The state to which <c>undo</c> or a restore in the console returns some znodes.</summary>
internal sealed class EarlierTree
{
    /// <summary>The persistent znodes of that time, parents first. The log supplies only those that were changed since.</summary>
    public List<ZnodeContent> Znodes { get; } = [];

    /// <summary>The paths that had no persistent znode, parents first.</summary>
    public List<string> Absent { get; } = [];

    public UndoGaps Gaps { get; } = new();

    /// <summary>Adds a znode, or a gap if its ACL cannot be written again.</summary>
    public void Add(ZnodeContent znode)
    {
        if (znode.Acl.Any(DerivedAcl.IsMasked))
            AddMasked(znode.Path);
        else
            Znodes.Add(znode with { IsCopy = true });
    }

    public void AddMasked(string path) =>
        Gaps.Add("the password hashes in their ACLs need the permission a, or the superuser", FailureKind.AccessDenied, path);
}

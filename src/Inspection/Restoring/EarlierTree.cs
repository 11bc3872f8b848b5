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

    /// <summary>The last zxid of the state. The zxids of a backup can be those of another service, so it has none.</summary>
    public long Zxid { get; set; } = long.MaxValue;

    public void Add(ZnodeContent znode) =>
        Znodes.Add(znode with { IsCopy = true, HasUnknownAcl = znode.HasUnknownAcl || znode.Acl.Any(DerivedAcl.IsMasked) });
}

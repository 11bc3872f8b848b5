using Coordination.Engine.Requests;
using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.Engine.Validation;

/// <summary>Validates deletes: of one znode, of a whole subtree, and of unused containers and expired znodes.</summary>
internal sealed class DeleteValidator(ValidationContext context)
{
    private readonly InFlightChanges _changes = context.Changes;
    private readonly InFlightQuotas _quotas = context.Quotas;

    public ErrorCode Delete(DeleteOperation delete, Caller caller)
    {
        var error = CheckDelete(delete.Path, delete.Version, caller, out var znode, out var parent);
        if (error != ErrorCode.Ok)
            return error == ErrorCode.BadArguments ? ValidationContext.InvalidPathError(delete.Path) : error;
        if (znode.ChildCount > 0)
            return ErrorCode.NotEmpty;
        if (!context.HasRoomFor(delete.Path.Length))
            return ErrorCode.SystemError;
        Delete(delete.Path, znode, parent);
        return ErrorCode.Ok;
    }

    public ErrorCode DeleteTree(DeleteTreeOperation delete, Caller caller)
    {
        var error = CheckDelete(delete.Path, delete.Version, caller, out _, out _);
        if (error != ErrorCode.Ok)
            return error;
        if (!_changes.TryListTree(delete.Path, DeleteTreeOperation.MaxZnodes, DeleteTreeOperation.MaxPathBytes, out var paths))
            return ErrorCode.LimitExceeded;
        error = CheckDescendants(paths, caller);
        if (error != ErrorCode.Ok)
            return error;
        // In descending order, children precede their parents.
        paths.Sort(static (a, b) => b.AsSpan().SequenceCompareTo(a));
        var mark = context.Batch.BeginMulti();
        foreach (byte[] path in paths)
        {
            _changes.TryGetZnode(path, out var znode);
            _changes.TryGetZnode(ZnodePath.ParentOf(path), out var parent);
            Delete(path, znode, parent);
        }
        context.Batch.EndList(mark, paths.Count);
        return ErrorCode.Ok;
    }

    public ErrorCode RemoveUnused(RemoveUnusedOperation remove)
    {
        if (!_changes.TryGetZnode(remove.Path, out var znode))
            return ErrorCode.NoNode;
        if (znode.ChildCount > 0)
            return ErrorCode.NotEmpty;
        // Any change in flight, even of a child only, means that the znode is in use.
        if (znode.Zxid != 0
            || !ExpiringZnodes.IsUnused(context.State.Tree.Find(remove.Path)!, context.Time, remove.MaxNeverUsed))
        {
            return ErrorCode.BadVersion;
        }
        _changes.TryGetZnode(ZnodePath.ParentOf(remove.Path), out var parent);
        Delete(remove.Path, znode, parent);
        return ErrorCode.Ok;
    }

    /// <summary>Deletes as many of a session's ephemerals as fit into the entry, and at least one.</summary>
    public void DeleteSome(EphemeralList ephemerals)
    {
        var mark = context.Batch.BeginMulti();
        int count = 0;
        foreach (var ephemeral in ephemerals.ListPaths())
        {
            var path = ephemeral.Span;
            if (count > 0 && !context.HasRoomFor(path.Length))
                break;
            _changes.TryGetZnode(path, out var znode);
            _changes.TryGetZnode(ZnodePath.ParentOf(path), out var parent);
            Delete(path, znode, parent);
            count++;
        }
        context.Batch.EndList(mark, count);
    }

    private ErrorCode CheckDelete(
        ReadOnlySpan<byte> path, int version, Caller caller, out PendingZnode znode, out PendingZnode parent)
    {
        znode = parent = default;
        if (!path.Contains((byte)'/') || path.Contains((byte)0) || ZnodePath.IsSpecial(path))
            return ErrorCode.BadArguments;
        if (!_changes.TryGetZnode(ZnodePath.ParentOf(path), out parent))
            return ErrorCode.NoNode;
        if (!context.Allows(parent.Acls, Permissions.Delete, caller))
            return ErrorCode.NoAuth;
        if (!_changes.TryGetZnode(path, out znode))
            return ErrorCode.NoNode;
        if (!context.AllowsQuotaChange(path, caller))
            return ErrorCode.NoAuth;
        return ValidationContext.IsExpected(version, znode.Version) ? ErrorCode.Ok : ErrorCode.BadVersion;
    }

    // The ACL of a parent controls the deletion of its children, so every znode of the subtree that has children is checked.
    private ErrorCode CheckDescendants(List<byte[]> paths, Caller caller)
    {
        foreach (byte[] path in paths)
        {
            if (ZnodePath.IsSpecial(path))
                return ErrorCode.BadArguments;
            if (!context.AllowsQuotaChange(path, caller))
                return ErrorCode.NoAuth;
            if (_changes.TryGetZnode(path, out var znode) && znode.ChildCount > 0
                && !context.Allows(znode.Acls, Permissions.Delete, caller))
            {
                return ErrorCode.NoAuth;
            }
        }
        return ErrorCode.Ok;
    }

    private void Delete(ReadOnlySpan<byte> path, in PendingZnode znode, PendingZnode parent)
    {
        parent.ChildCount--;
        parent.Zxid = context.Zxid;
        _changes.SetZnode(ZnodePath.ParentOf(path), parent);
        if (_quotas.AreAffectedBy(path))
            _quotas.Delete(path, znode.DataLength, context.Zxid);
        _changes.SetZnode(path, PendingZnode.Deleted(context.Zxid));
        context.Batch.WriteDelete(path);
    }
}

using Coordination.Engine.Requests;
using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.Engine.Validation;

/// <summary>Validates setData and setACL, and the version check of a multi.</summary>
internal sealed class SetValidator(ValidationContext context)
{
    private readonly InFlightChanges _changes = context.Changes;
    private readonly InFlightQuotas _quotas = context.Quotas;

    public ErrorCode SetData(SetDataOperation set, Caller caller)
    {
        if (!ZnodePath.IsValid(set.Path))
            return ErrorCode.BadArguments;
        if (!_changes.TryGetZnode(set.Path, out var znode))
            return ErrorCode.NoNode;
        if (!context.Allows(znode.Acls, Permissions.Write, caller) || !context.AllowsQuotaChange(set.Path, caller))
            return ErrorCode.NoAuth;
        int length = set.Data.Length;
        if ((length > znode.DataLength && !context.MayGrow(caller, set.Path, length, 0, znode.EphemeralOwner != 0))
            || !context.HasRoomFor((long)set.Path.Length + length))
        {
            return ErrorCode.SystemError;
        }
        bool affectsQuotas = _quotas.AreAffectedBy(set.Path);
        if (affectsQuotas && !_quotas.Allow(set.Path, 0, length - znode.DataLength))
            return ErrorCode.QuotaExceeded;
        if (!ValidationContext.IsExpected(set.Version, znode.Version))
            return ErrorCode.BadVersion;

        if (affectsQuotas)
            _quotas.SetData(set.Path, znode.DataLength, set.Data.Span, context.Zxid);
        znode.Version = unchecked(znode.Version + 1);
        znode.DataLength = length;
        znode.Zxid = context.Zxid;
        _changes.SetZnode(set.Path, znode);
        context.Batch.WriteSetData(set.Path, set.Data, znode.Version);
        return ErrorCode.Ok;
    }

    public ErrorCode SetAcl(SetAclOperation set, Caller caller)
    {
        if (!ZnodePath.IsValid(set.Path))
            return ErrorCode.BadArguments;
        var aclError = context.Normalize(set.Acls, caller, out var acls);
        if (aclError != ErrorCode.Ok)
            return aclError;
        if (!_changes.TryGetZnode(set.Path, out var znode))
            return ErrorCode.NoNode;
        if (!context.Allows(znode.Acls, Permissions.Admin, caller))
            return ErrorCode.NoAuth;
        if (!ValidationContext.IsExpected(set.Version, znode.Aversion))
            return ErrorCode.BadVersion;
        // A recursive change of the root's ACL must succeed as on ZooKeeper, which lacks these znodes. But all clients need them.
        if (ZnodePath.IsAlwaysReadable(set.Path))
            acls = [Acl.ReadOnly];
        byte[] encodedAcl = AclTable.Encode(acls);
        // Even a shorter ACL takes memory, because other znodes may share the old one.
        if ((encodedAcl.Length > 0 && !context.MayGrow(caller, set.Path, 0, encodedAcl.Length, znode.EphemeralOwner != 0))
            || !context.HasRoomFor((long)set.Path.Length + encodedAcl.Length))
        {
            return ErrorCode.SystemError;
        }

        znode.Aversion = unchecked(znode.Aversion + 1);
        znode.Acls = acls;
        znode.Zxid = context.Zxid;
        _changes.SetZnode(set.Path, znode);
        context.Batch.WriteSetAcl(set.Path, encodedAcl, znode.Aversion);
        return ErrorCode.Ok;
    }

    public ErrorCode Check(CheckOperation check, Caller caller)
    {
        if (!ZnodePath.IsValid(check.Path))
            return ErrorCode.BadArguments;
        if (!_changes.TryGetZnode(check.Path, out var znode))
            return ErrorCode.NoNode;
        if (!context.Allows(znode.Acls, Permissions.Read, caller))
            return ErrorCode.NoAuth;
        // A znode that was deleted and created again is a different one.
        if (check.Czxid is { } czxid && czxid != znode.Czxid)
            return ErrorCode.NoNode;
        return ValidationContext.IsExpected(check.Version, znode.Version) ? ErrorCode.Ok : ErrorCode.BadVersion;
    }
}

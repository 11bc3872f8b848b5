using System.Buffers.Binary;
using Coordination.Engine.Quotas;
using Coordination.Engine.Requests;
using Coordination.Engine.Security;
using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.Engine.Validation;

/// <summary>Validates creates of all kinds: persistent, ephemeral and sequential znodes, containers, and those with a time to
/// live.</summary>
internal sealed class CreateValidator(ValidationContext context)
{
    private readonly InFlightChanges _changes = context.Changes;
    private readonly InFlightQuotas _quotas = context.Quotas;

    /// <inheritdoc cref="WriteValidator.IsTimeToLiveEnabled"/>
    public bool IsTimeToLiveEnabled { get; set; } = true;

    public ErrorCode Create(CreateOperation create, Caller caller)
    {
        var modeError = CheckMode(create);
        if (modeError != ErrorCode.Ok)
            return modeError;
        ReadOnlySpan<byte> path = create.Path;
        bool raisesCounter = CopyExtension.TryRemoveCounter(ref path);
        if (raisesCounter && create.Data.Length != sizeof(int))
            return ErrorCode.BadArguments;
        if (!path.Contains((byte)'/') || path.Contains((byte)0))
            return ValidationContext.InvalidPathError(create.Path);
        var aclError = context.Normalize(create.Acls, caller, out var acls);
        if (aclError != ErrorCode.Ok)
            return aclError;
        var parentPath = ZnodePath.ParentOf(path);
        if (!_changes.TryGetZnode(parentPath, out var parent))
            return ErrorCode.NoNode;
        if (!context.Allows(parent.Acls, Permissions.Create, caller))
            return ErrorCode.NoAuth;
        // A client with both permissions could also raise the counter by creating and deleting children.
        if (raisesCounter && !context.Allows(parent.Acls, Permissions.Delete, caller))
            return ErrorCode.NoAuth;
        if (IsSequential(create))
            path = ZnodePath.WithSequence(path, parent.CreatedChildren);
        if (!ZnodePath.IsValid(path))
            return ErrorCode.BadArguments;
        if (_changes.TryGetZnode(path, out _))
            return ErrorCode.NodeExists;
        // Every client may create znodes in /zookeeper. But Orleans clients connect to the gateways that this one lists.
        if (path.SequenceEqual("/zookeeper/orleans"u8) && !AccessRules.IsSuperuser(caller.Identities))
            return ErrorCode.NoAuth;
        if (IsEphemeral(create) && StoppingMarker.IsCreatedBy(create) && !StoppingMarker.HasProof(caller))
            return ErrorCode.NoAuth;
        if (!context.AllowsQuotaChange(path, caller))
            return ErrorCode.NoAuth;
        if (parent.EphemeralOwner != 0)
            return ErrorCode.NoChildrenForEphemerals;
        int length = create.Data.Length;
        byte[] encodedAcl = AclTable.Encode(acls);
        if (!context.MayGrow(caller, path, length, encodedAcl.Length, IsEphemeral(create)))
            return ErrorCode.SystemError;
        if (caller.SessionId == 0 && IsEphemeral(create))
            return ErrorCode.SessionExpired;

        long owner = OwnerOf(create, caller);
        if (!context.HasRoomFor((long)path.Length + length + encodedAcl.Length)
            || (IsEphemeral(create) && !context.Ephemerals.TryAdd(caller.SessionId, path.Length))
            || (QuotaPath.TryFromLimits(path, out _) && !context.TryAddQuota()))
        {
            return ErrorCode.SystemError;
        }
        if (_quotas.AreAffectedBy(path))
        {
            if (!_quotas.Allow(path, 1, length))
                return ErrorCode.QuotaExceeded;
            _quotas.Create(path, create.Data.Span, context.Zxid);
        }
        parent.CreatedChildren = unchecked(parent.CreatedChildren + 1);
        if (raisesCounter)
            parent.CreatedChildren = Math.Max(parent.CreatedChildren, BinaryPrimitives.ReadInt32BigEndian(create.Data.Span));
        parent.ChildCount++;
        parent.Zxid = context.Zxid;
        _changes.SetZnode(parentPath, parent);
        _changes.SetZnode(
            path, new PendingZnode(true, 0, 0, 0, 0, acls, EphemeralType.SessionOf(owner), length, context.Zxid, context.Zxid));
        context.Batch.WriteCreate(path, create.Data, encodedAcl, owner, parent.CreatedChildren);
        return ErrorCode.Ok;
    }

    // ZooKeeper's validateCreateRequest.
    private ErrorCode CheckMode(CreateOperation create)
    {
        if (create.Flags is < (int)CreateMode.Persistent or > (int)CreateMode.PersistentSequentialWithTimeToLive)
            return ErrorCode.BadArguments;
        if (!HasTimeToLive(create))
            return create.TimeToLive is null ? ErrorCode.Ok : ErrorCode.BadArguments;
        if (!IsTimeToLiveEnabled)
            return ErrorCode.Unimplemented;
        return create.TimeToLive is > 0 and <= EphemeralType.MaxTimeToLive ? ErrorCode.Ok : ErrorCode.BadArguments;
    }

    private static bool IsSequential(CreateOperation create) => (CreateMode)create.Flags
        is CreateMode.PersistentSequential or CreateMode.EphemeralSequential or CreateMode.PersistentSequentialWithTimeToLive;

    // createContainer creates a container even if the mode is ephemeral.
    private static bool IsEphemeral(CreateOperation create) =>
        (CreateMode)create.Flags is CreateMode.Ephemeral or CreateMode.EphemeralSequential && !create.IsContainer;

    private static bool HasTimeToLive(CreateOperation create) => (CreateMode)create.Flags
        is CreateMode.PersistentWithTimeToLive or CreateMode.PersistentSequentialWithTimeToLive;

    private static long OwnerOf(CreateOperation create, Caller caller)
    {
        if (create.IsContainer)
            return EphemeralType.Container;
        if (HasTimeToLive(create))
            return EphemeralType.OfTimeToLive(create.TimeToLive!.Value);
        return IsEphemeral(create) ? caller.SessionId : 0;
    }
}

using Coordination.Engine;
using Coordination.Engine.Security;
using Coordination.Engine.Tree;
using Coordination.Engine.Watches;
using Coordination.Protocol;
using Coordination.Server.Memory;

namespace Coordination.ZooKeeperFrontend.Requests;

/// <summary>Writes the responses to getData, exists, getAcl, getChildren and getChildren2, and sets their watches.</summary>
/// <remarks>The caller holds the replica's lock.</remarks>
internal static class ReadResponse
{
    // Longer lists are written after the replica's lock is released.
    private const int MaxChildrenPerLock = 1024;

    public static bool IsRead(OperationCode operation) => operation is OperationCode.Exists or OperationCode.GetData
        or OperationCode.GetAcl or OperationCode.GetChildren or OperationCode.GetChildren2;

    /// <summary>Answers one read.</summary>
    /// <param name="maxCopiedBytes">The length above which data, an ACL or a list is written without the lock.</param>
    /// <returns>The part of the response that is to be written without the lock; null for none.</returns>
    /// <exception cref="MalformedRecordException">The record cannot be decoded; nothing was written.</exception>
    public static DeferredResponse? WriteFrame(
        JuteBuffer buffer, RequestHeader header, ref JuteReader record, CoordinationState state,
        ReadOnlySpan<Identity> identities, Watcher watcher, int maxCopiedBytes)
    {
        var path = record.ReadUtf8(out bool isNull);
        bool watch = header.Operation != OperationCode.GetAcl && record.ReadBool();
        bool withType = header.Operation == OperationCode.Exists && CopyExtension.TryRemoveType(ref path);
        var node = state.Tree.Find(path);
        var error = isNull ? ErrorCode.MarshallingError : Check(header.Operation, path, node, state, identities);
        if (error == ErrorCode.NoAuth && header.Operation == OperationCode.Exists && watcher.SeesAllStats)
            error = ErrorCode.Ok;
        int start = ResponseFrame.Begin(buffer, header.Xid, state.LastZxid, error);
        DeferredResponse? rest = null;
        if (error == ErrorCode.Ok)
            rest = WriteResult(buffer, header.Operation, node!, state, identities, maxCopiedBytes);
        if (error == ErrorCode.Ok && withType)
            WriteType(buffer, node!.Owner);
        // Only exists can watch a missing znode, for its creation.
        if (watch && (error == ErrorCode.Ok || (error == ErrorCode.NoNode && header.Operation == OperationCode.Exists)))
            state.Watches.Add(KindOf(header.Operation), path, watcher);
        ResponseFrame.End(buffer, start);
        return rest;
    }

    /// <summary>Writes a list of children.</summary>
    /// <returns>False, and writes nothing, if the list is to be written without the replica's lock.</returns>
    public static bool TryWriteChildren(JuteBuffer buffer, Znode node, int maxCopiedBytes)
    {
        if (node.ChildCount > MaxChildrenPerLock || (sizeof(int) * node.ChildCount) + node.Children.NameBytes > maxCopiedBytes)
            return false;
        buffer.WriteInt(node.ChildCount);
        foreach (var child in node.Children)
            buffer.WriteBuffer(child.Name);
        return true;
    }

    public static void WriteData(JuteBuffer buffer, Znode node)
    {
        if (node.HasData)
            buffer.WriteBuffer(node.Data);
        else
            buffer.WriteNullBuffer();
    }

    /// <summary>Checks that a znode exists and that its data may be read.</summary>
    public static ErrorCode CheckRead(Znode? node, CoordinationState state, ReadOnlySpan<Identity> identities) =>
        Check(OperationCode.GetData, default, node, state, identities);

    private static ErrorCode Check(
        OperationCode operation, ReadOnlySpan<byte> path, Znode? node, CoordinationState state,
        ReadOnlySpan<Identity> identities)
    {
        if (operation == OperationCode.Exists && path.Contains((byte)0))
            return ErrorCode.BadArguments;
        if (node is null)
            return ErrorCode.NoNode;
        if (node.AclId == AclTable.OpenId)
            return ErrorCode.Ok;
        var needed = operation == OperationCode.GetAcl ? Permissions.Read | Permissions.Admin : Permissions.Read;
        return AccessRules.Allows(state.Tree.Acls[node.AclId], needed, identities) ? ErrorCode.Ok : ErrorCode.NoAuth;
    }

    private static DeferredResponse? WriteResult(
        JuteBuffer buffer, OperationCode operation, Znode node, CoordinationState state, ReadOnlySpan<Identity> identities,
        int maxCopiedBytes)
    {
        switch (operation)
        {
            case OperationCode.GetData:
                if (node.Data.Length > maxCopiedBytes)
                    return new DataResponse(SharedValue.Of(node), node.Stat);
                WriteData(buffer, node);
                break;
            case OperationCode.GetAcl:
                var acl = state.Tree.Acls.ArrayOf(node.AclId);
                bool maySet = AccessRules.Allows(acl, Permissions.Admin, identities);
                int length = state.Tree.Acls.EncodedOf(node.AclId).Length;
                if (length > maxCopiedBytes)
                    return new AclResponse(acl, length, maySet, node.Stat);
                AclResponse.WriteAcl(buffer, acl, maySet);
                break;
            case OperationCode.GetChildren or OperationCode.GetChildren2:
                if (TryWriteChildren(buffer, node, maxCopiedBytes))
                    break;
                Stat? stat = operation == OperationCode.GetChildren2 ? node.Stat : null;
                return new ChildrenResponse(node.Children.TakeSnapshot(), stat);
        }
        if (operation != OperationCode.GetChildren)
            node.Stat.Write(buffer);
        return null;
    }

    private static void WriteType(JuteBuffer buffer, long owner)
    {
        bool hasTimeToLive = EphemeralType.IsTimeToLive(owner);
        var mode = hasTimeToLive ? CreateMode.PersistentWithTimeToLive
            : owner == EphemeralType.Container ? CreateMode.Container
            : owner == 0 ? CreateMode.Persistent
            : CreateMode.Ephemeral;
        buffer.WriteInt((int)mode);
        buffer.WriteLong(hasTimeToLive ? EphemeralType.TimeToLiveOf(owner) : 0);
    }

    private static WatchKind KindOf(OperationCode operation) =>
        operation is OperationCode.GetChildren or OperationCode.GetChildren2 ? WatchKind.Children : WatchKind.Data;
}

using Coordination.Engine;
using Coordination.Engine.Watches;
using Coordination.Protocol;

namespace Coordination.ZooKeeperFrontend.Requests;

/// <summary>Answers addWatch, checkWatches and removeWatches.</summary>
/// <remarks>The caller holds the replica's lock. As in ZooKeeper, the znode need not exist, and its ACL is checked only when an
/// event is sent.</remarks>
internal static class WatchRequest
{
    public static bool IsWatchRequest(OperationCode operation) =>
        operation is OperationCode.AddWatch or OperationCode.CheckWatches or OperationCode.RemoveWatches;

    /// <summary>Carries out one request.</summary>
    /// <exception cref="MalformedRecordException">The record cannot be decoded; nothing was written.</exception>
    public static void WriteFrame(
        JuteBuffer buffer, RequestHeader header, ref JuteReader record, CoordinationState state, Watcher watcher)
    {
        var path = record.ReadUtf8(out bool isNull);
        int modeOrType = record.ReadInt();
        bool adds = header.Operation == OperationCode.AddWatch;
        var kinds = adds ? KindsOf((AddWatchMode)modeOrType) : KindsOf((WatcherType)modeOrType);
        // ZooKeeper answers an unknown mode or type as it answers a malformed record.
        var error = kinds.IsEmpty || (isNull && header.Operation != OperationCode.RemoveWatches) ? ErrorCode.MarshallingError
            : isNull ? ErrorCode.NoWatcher
            : CarryOut(header.Operation, kinds, path, state.Watches, watcher) ? ErrorCode.Ok
            : ErrorCode.NoWatcher;
        int start = ResponseFrame.Begin(buffer, header.Xid, state.LastZxid, error);
        if (adds && error == ErrorCode.Ok)
            buffer.WriteInt((int)ErrorCode.Ok);
        ResponseFrame.End(buffer, start);
    }

    // Returns whether such a watch exists, or did before its removal.
    private static bool CarryOut(
        OperationCode operation, ReadOnlySpan<WatchKind> kinds, ReadOnlySpan<byte> path, WatchTable watches, Watcher watcher)
    {
        bool any = false;
        foreach (var kind in kinds)
        {
            switch (operation)
            {
                case OperationCode.AddWatch:
                    watches.Add(kind, path, watcher);
                    any = true;
                    break;
                case OperationCode.RemoveWatches:
                    any |= watches.Remove(kind, path, watcher);
                    break;
                default:
                    any |= watches.Contains(kind, path, watcher);
                    break;
            }
        }
        return any;
    }

    private static ReadOnlySpan<WatchKind> KindsOf(AddWatchMode mode) => mode switch
    {
        AddWatchMode.Persistent => [WatchKind.Persistent],
        AddWatchMode.PersistentRecursive => [WatchKind.Recursive],
        _ => [],
    };

    private static ReadOnlySpan<WatchKind> KindsOf(WatcherType type) => type switch
    {
        WatcherType.Children => [WatchKind.Children],
        WatcherType.Data => [WatchKind.Data],
        WatcherType.Any => [WatchKind.Data, WatchKind.Children, WatchKind.Persistent, WatchKind.Recursive],
        WatcherType.Persistent => [WatchKind.Persistent],
        WatcherType.PersistentRecursive => [WatchKind.Recursive],
        _ => [],
    };
}

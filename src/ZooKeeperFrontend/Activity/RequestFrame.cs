using System.Buffers.Binary;
using Coordination.Protocol;

namespace Coordination.ZooKeeperFrontend.Activity;

/// <summary>Finds the path and the watch of a request that is not a write. The frame may be malformed.</summary>
internal static class RequestFrame
{
    private const int HeaderLength = 8;
    private const int MultiHeaderLength = 9;

    /// <summary>The path, for a multiRead the first one; empty if there is none.</summary>
    public static ReadOnlySpan<byte> PathOf(OperationCode operation, ReadOnlySpan<byte> frame)
    {
        int start = operation switch
        {
            OperationCode.GetData or OperationCode.Exists or OperationCode.GetChildren or OperationCode.GetChildren2
                or OperationCode.GetAcl or OperationCode.GetChildrenPage or OperationCode.GetAllChildrenNumber
                or OperationCode.AddWatch or OperationCode.CheckWatches or OperationCode.RemoveWatches
                or OperationCode.Sync => HeaderLength,
            OperationCode.WatchFrom => HeaderLength + sizeof(int),
            OperationCode.MultiRead => HeaderLength + MultiHeaderLength,
            _ => frame.Length,
        };
        if (frame.Length - start < sizeof(int))
            return default;
        int length = BinaryPrimitives.ReadInt32BigEndian(frame[start..]);
        var rest = frame[(start + sizeof(int))..];
        var path = (uint)length <= (uint)rest.Length ? rest[..length] : default;
        CopyExtension.TryRemoveType(ref path);
        return path;
    }

    /// <summary>Whether the request asks for a watch. The flag of a read is its last byte.</summary>
    public static bool HasWatch(OperationCode operation, ReadOnlySpan<byte> frame) =>
        operation is OperationCode.GetData or OperationCode.Exists or OperationCode.GetChildren or OperationCode.GetChildren2
            ? frame is [.., not 0]
            : operation is OperationCode.AddWatch or OperationCode.WatchFrom;
}

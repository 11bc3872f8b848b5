using Coordination.Protocol;
using Coordination.Server;
using Coordination.ZooKeeperFrontend.Requests;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>Decides which requests can be queued between writes, and how much memory each reserves for its response.</summary>
/// <remarks>The size of a response is unknown until the read's place, so each reserves the maximum. Together they use at most half
/// of each limit at which a connection is closed, however slowly the client reads.</remarks>
internal static class ReadReservation
{
    /// <summary>The length above which a queued read takes a snapshot of data, an ACL or a list, instead of copying it.</summary>
    public const int MaxCopiedBytes = 16 * 1024;

    // The snapshot of a list of eight million znodes.
    private const int ListBytes = 512 * 1024;

    /// <summary>The number of bytes that the queued reads of a connection may reserve.</summary>
    public static long Limit(FrontendOptions options) => options.MaxRetainedBytes / 2;

    /// <summary>The number of bytes that a request reserves. The caller holds no lock.</summary>
    /// <returns>Null for a request that stops the connection until the earlier writes are answered.</returns>
    /// <exception cref="MalformedRecordException">The record cannot be decoded.</exception>
    public static long? Of(ReadOnlySpan<byte> frame, Replica replica, FrontendOptions options)
    {
        var record = new JuteReader(frame);
        var operation = RequestHeader.Read(ref record).Operation;
        return OfResponse(operation, ref record, replica, options) + OfCopy(frame.Length, options);
    }

    // Reads the whole record, so that answering it cannot fail. A response of a fixed size reserves nothing: the number of queued
    // reads is limited, too.
    private static long? OfResponse(OperationCode operation, ref JuteReader record, Replica replica, FrontendOptions options)
    {
        long data = Math.Max(options.MaxFrameLength, ListBytes);
        switch (operation)
        {
            // A write is answered like a read if ZooKeeper rejects its record.
            case OperationCode.Ping or OperationCode.Multi or OperationCode.Once:
                return 0;
            case OperationCode.WhoAmI:
                return OfCopy(options.MaxFrameLength, options);
            case OperationCode.Exists or OperationCode.GetData or OperationCode.GetChildren or OperationCode.GetChildren2:
                record.ReadUtf8();
                record.ReadBool();
                return operation == OperationCode.Exists ? 0 : operation == OperationCode.GetData ? data : ListBytes;
            case OperationCode.GetAcl or OperationCode.GetEphemerals:
                record.ReadUtf8();
                return operation == OperationCode.GetAcl ? data : ListBytes;
            case OperationCode.AddWatch or OperationCode.CheckWatches or OperationCode.RemoveWatches:
                record.ReadUtf8();
                record.ReadInt();
                return 0;
            case OperationCode.WatchFrom:
                record.ReadInt();
                record.ReadUtf8();
                record.ReadInt();
                record.ReadLong();
                return 0;
            case OperationCode.GetChildrenPage:
                record.ReadUtf8();
                record.ReadUtf8();
                record.ReadInt();
                record.ReadInt();
                record.ReadLong();
                // The Stats of the children have no snapshot.
                return OfCopy(ChildrenPage.MaxBytes + options.MaxFrameLength, options);
            case OperationCode.MultiRead:
                long bytes = (MultiRead.CountReads(record) ?? 0) * data;
                return bytes <= options.MaxUnsentBytes ? bytes : null;
            case OperationCode.GetAllChildrenNumber:
                // The reservation limits the time for which the counts delay the next entry.
                return IsSmallTree(record.ReadUtf8(), replica) ? data : null;
            default:
                return null;
        }
    }

    // Copies count towards the lower limit of unsent bytes.
    private static long OfCopy(int length, FrontendOptions options) => length * (options.MaxRetainedBytes / options.MaxUnsentBytes);

    // A subtree has no snapshot, and must be counted at the read's place. It can grow until then, but only by writes in flight.
    private static bool IsSmallTree(ReadOnlySpan<byte> path, Replica replica)
    {
        using (replica.Lock.EnterRead())
        {
            var tree = replica.State.Tree;
            return tree.Find(path) is not { } node || node == tree.Root || DescendantCountRead.IsShort(node);
        }
    }
}

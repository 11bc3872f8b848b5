using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server.Fairness;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>A write of a connection, and the reads that are answered right after it.</summary>
internal sealed class ConnectionWrite(
    ConnectionWrites writes, Caller caller, WriteOperation operation, RequestHeader header, long readAt)
    : WriteRequest(caller, operation, header.Xid)
{
    public RequestHeader Header { get; } = header;

    /// <summary>The length of the request, including the field that contains it.</summary>
    public int Length { get; init; }

    /// <summary>The number of bytes that count towards the limit for large requests; 0 for a request that is not large.</summary>
    public int LargeBytes { get; init; }

    /// <summary>Its room in the pipeline.</summary>
    public WriteGrant Grant { get; set; }

    /// <summary>When the request was read, as a timestamp of <see cref="System.Diagnostics.Stopwatch"/>.</summary>
    public long ReadAt { get; } = readAt;

    /// <summary>Guarded by the gate of the connection's outbox, as are the queued reads.</summary>
    public bool IsAnswered { get; set; }

    /// <summary>The reads between this write and the next; null for none.</summary>
    public QueuedReads.Group? Reads { get; set; }

    public override void Complete(in WriteOutcome outcome) => writes.Complete(this, outcome);

    public override void CompleteLate(in WriteOutcome outcome) => writes.Audit(this, outcome);
}

using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories.Recording;

/// <summary>A request with its response.</summary>
/// <param name="connection">The connection that sent the request.</param>
/// <param name="xid">The session's number of the request.</param>
/// <param name="request">The request.</param>
/// <param name="sentAt">At or before sending, in milliseconds of the run.</param>
internal sealed class Operation(ConnectionHistory connection, int xid, Request request, double sentAt)
{
    public ConnectionHistory Connection => connection;

    public SessionHistory Session => connection.Session;

    public int Xid => xid;

    public Request Request => request;

    public double SentAt => sentAt;

    /// <summary>The number of a write that the client may send again; null if it has none.</summary>
    public WriteNumber? Number { get; init; }

    /// <summary>Null if the connection was lost first: the outcome is unknown.</summary>
    public Response? Response { get; private set; }

    /// <summary>At or after the arrival of the response, in milliseconds of the run.</summary>
    public double CompletedAt { get; private set; }

    public bool IsWrite => request is WriteRequest;

    public bool IsAcknowledged =>
        IsWrite && Response is { Outcome: ErrorCode.Ok };

    public bool IsRejected => IsWrite && Response is not null && !IsAcknowledged;

    public void Complete(Response response, double at)
    {
        CompletedAt = at;
        Response = response;
    }

    public override string ToString() =>
        $"session 0x{Session.Id:x} connection {connection.Number} xid {xid}"
        + $"{(Number is { } given ? $" number {given.Number}" : "")} at {sentAt:0} ms: {request} -> "
        + (Response is { } response ? $"{response} at {CompletedAt:0} ms" : "no response");
}

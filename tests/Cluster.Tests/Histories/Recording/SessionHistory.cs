namespace Coordination.Cluster.Tests.Histories.Recording;

/// <summary>The record of one session.</summary>
internal sealed class SessionHistory(long id, TimeSpan timeout)
{
    public long Id => id;

    /// <summary>The timeout that the server granted.</summary>
    public TimeSpan Timeout => timeout;

    /// <summary>In order; a client has one at a time, except while it moves its session.</summary>
    public List<ConnectionHistory> Connections { get; } = [];

    /// <summary>When the server reported the session as expired, in milliseconds of the run; null if it did not.</summary>
    public double? ExpirationReportedAt { get; set; }

    /// <summary>When the client last sent a handshake, a ping or a request, even without a response.</summary>
    public double LastSentAt { get; set; }

    /// <summary>Whether the client left without closing the session.</summary>
    public bool IsAbandoned { get; set; }

    /// <summary>Whether its client has received data that was lost with the database.</summary>
    public bool HasSeenLoss { get; init; }

    public IEnumerable<Operation> Operations => Connections.SelectMany(connection => connection.Operations);

    /// <summary>The times when the server received messages from the client.</summary>
    public IEnumerable<ContactTime> Contacts => Connections.SelectMany(connection => connection.Pings).Concat(
        Operations.Where(operation => operation.Response is not null)
            .Select(operation => new ContactTime(operation.SentAt, operation.CompletedAt)));
}

namespace Coordination.Cluster.Tests.Histories.Clients;

/// <summary>Why a client has no connection.</summary>
internal enum DisconnectReason
{
    /// <summary>The connection was cut; the session continues.</summary>
    Lost,

    /// <summary>The client moves its session to another connection.</summary>
    Moving,

    Closed,

    /// <summary>The client disconnected without closing its session, and does not return.</summary>
    Abandoned,

    /// <summary>The server reported the session as expired.</summary>
    Expired,
}

using Coordination.Grains.Messages;

namespace Coordination.Simulation.Tests.Clusters.Connecting;

/// <summary>The response to a <see cref="ConnectMessage"/>.</summary>
/// <param name="Ticket">The session; null if it has expired.</param>
/// <param name="ReceivedAt">When the silo received the request.</param>
internal sealed record ConnectedMessage(SessionTicket? Ticket, TimeSpan ReceivedAt)
{
    /// <summary>Whether the session is read-only.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Whether the session exists only on its silo and not in the log.</summary>
    public bool IsLocal { get; init; }
}

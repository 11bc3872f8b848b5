using Coordination.Server.Sessions;

namespace Coordination.Server.Tests.Replicas.Sessions;

/// <summary>A connection that counts its notifications.</summary>
internal sealed class Connection : ISessionConnection
{
    public bool HasWritesInFlight { get; set; }

    public int Moved { get; private set; }

    public int Closed { get; private set; }

    public int Ended { get; private set; }

    public void SessionMoved() => Moved++;

    public void ServiceEnded() => Ended++;

    public void SessionClosed() => Closed++;
}

namespace Coordination.Simulation.Tests.Clusters.Connecting;

/// <summary>A client's request for a new session or for its existing one.</summary>
/// <param name="SessionId">The session; 0 for a new one.</param>
/// <param name="Password">The password of the session.</param>
/// <param name="TimeoutMilliseconds">The requested timeout.</param>
/// <param name="LastZxid">The last zxid that the client has seen.</param>
/// <param name="CanBeReadOnly">Whether the client accepts a read-only session.</param>
internal sealed record ConnectMessage(
    long SessionId, byte[] Password, int TimeoutMilliseconds, long LastZxid, bool CanBeReadOnly);

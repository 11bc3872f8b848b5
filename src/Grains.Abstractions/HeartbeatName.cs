using Orleans.Runtime;

namespace Coordination.Grains;

/// <summary>Sends the name of a client with its heartbeats. A silo that takes over a session, as after a restart, accepts them
/// without a new attachment, and would otherwise never learn the name.</summary>
/// <remarks>It is in Orleans' request context for the same reason as <see cref="SessionProof"/>.</remarks>
internal static class HeartbeatName
{
    private const string Key = "coordination.name";

    /// <summary>The name that came with the current call; null if there is none.</summary>
    public static string? Received => RequestContext.Get(Key) as string;

    /// <summary>Sends a name with all later calls of the current async method.</summary>
    public static void Send(string name) => RequestContext.Set(Key, name);
}

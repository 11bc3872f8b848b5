namespace Coordination.Simulation.Tests.Clusters.Connecting;

/// <summary>The kinds of requests.</summary>
internal enum RequestKind
{
    Write,
    GetData,
    Exists,
    GetChildren,
    Sync,
    Ping,
    RenewWatches,
    CloseSession,
}

namespace Coordination.Simulation.Tests.Clusters.Faults;

/// <summary>The kinds of faults.</summary>
internal enum FaultKind
{
    /// <summary>A silo's process crashes and is restarted.</summary>
    CrashSilo,

    /// <summary>A silo's process is paused.</summary>
    PauseSilo,

    /// <summary>A silo cannot reach the database.</summary>
    CutSilo,

    /// <summary>Some calls between a silo and the database are lost.</summary>
    DisturbSilo,

    /// <summary>No silo can reach the database.</summary>
    TakeDatabaseDown,

    /// <summary>The database is slow.</summary>
    SlowDatabase,

    /// <summary>The database is restored to its state at the beginning of the fault, and later writes are lost.</summary>
    RestoreDatabase,

    /// <summary>A connection between a client and a silo breaks.</summary>
    BreakConnection,

    /// <summary>A client is paused.</summary>
    PauseClient,

    /// <summary>A client crashes and is replaced by another.</summary>
    CrashClient,
}

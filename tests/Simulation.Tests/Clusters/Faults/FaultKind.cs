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

    /// <summary>The thread that appends and applies rows is stuck. This kind and the following ones have an effect only if they
    /// last or recur, so only <see cref="MinorityPlan"/> uses them.</summary>
    StallApply,

    /// <summary>The appends of a silo fail, while its other calls succeed.</summary>
    FailAppends,

    /// <summary>The database executes the calls of a silo, but no response arrives.</summary>
    LoseResponses,

    /// <summary>A short outage, after which heartbeats are counted from 0, as after an election in an ensemble.</summary>
    ChangeLeader,

    /// <summary>Calls between a silo and the log grain are lost, repeated or very late. This kind and the following ones have an
    /// effect only with the log grain.</summary>
    DisturbGrainCalls,

    /// <summary>A silo neither reaches others through Orleans nor is reached.</summary>
    BlockSiloPort,

    /// <summary>The log grain is deactivated, and the next call activates it on any silo.</summary>
    MoveGrain,

    /// <summary>The log grain has a second activation.</summary>
    DuplicateGrain,
}

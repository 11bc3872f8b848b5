using Coordination.Engine;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Server.Cluster;
using Coordination.Server.LogGrain;
using Coordination.Simulation.Tests.Clusters.Connecting;
using Coordination.Simulation.Tests.Clusters.Database;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>The parts of a silo that a test can replace by defective ones.</summary>
internal class Mutations
{
    /// <summary>No defects.</summary>
    public static Mutations None { get; } = new();

    /// <summary>Creates the log of a silo.</summary>
    public virtual SimulatedLog MakeLog(SimulatedDatabase database, DatabaseLink link) => new(database, link);

    /// <summary>The rules of the log grain.</summary>
    public TermRules TermRules { get; init; } = new();

    /// <summary>Whether a read waits for earlier writes of its session.</summary>
    public virtual bool AwaitsWrites => true;

    /// <summary>Whether a read waits while an entry that changes its znode is partially applied.</summary>
    public virtual bool AwaitsSettled => true;

    /// <summary>Whether a read-only silo rejects clients that have seen a later zxid.</summary>
    public virtual bool RejectsNewerClients => true;

    /// <summary>Whether a silo loses a watch event.</summary>
    public virtual bool LosesEvent(Random random) => false;

    /// <summary>Whether an observer begins an epoch with its first write.</summary>
    public virtual bool ObserversBeginEpochs => false;

    /// <summary>Returns the number with which a silo submits a write.</summary>
    public virtual OnceNumber NumberOf(ClientRequest request, long session, CoordinationState state) => request.Once;

    /// <summary>Returns the response to a write that an earlier attempt has applied.</summary>
    public virtual string RepeatedResponse(string response, CoordinationState state, WriteRequest write) => response;

    /// <summary>Returns the delta that the checkpoint applies.</summary>
    public virtual CheckpointDelta DeltaOf(CheckpointDelta delta) => delta;

    /// <summary>Returns the role in which a silo monitors the other silos.</summary>
    public virtual SiloRole RoleInEnsemble(SiloRole role) => role;

    /// <summary>Returns the format level that a silo declares.</summary>
    public virtual int DeclaredLevel(int level) => level;

    /// <summary>The number of heartbeats with which a silo begins a term.</summary>
    public virtual int HeartbeatsInNewTerm => 0;

    /// <summary>Returns the lease of a silo.</summary>
    public virtual SiloLease LeaseOf(SiloLease lease) => lease;

    /// <summary>Returns the times that a silo reads from an entry of the table.</summary>
    public virtual SiloTimes TimesOf(SiloTimes stored, SiloTimes own) => stored;

    /// <summary>Returns the clock that measures the silence of clients.</summary>
    public virtual TimeProvider SessionClock(TimeProvider time) => time;

    /// <summary>Returns how long another silo may serve a session after it has moved to this one.</summary>
    public virtual TimeSpan MaxHandover(TimeSpan syncLimit) => syncLimit;
}

using Coordination.Engine.Checkpoint;

namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>The checkpoint lacks the responses to numbered writes.</summary>
internal sealed class CheckpointWithoutResponses : Mutations
{
    public override CheckpointDelta DeltaOf(CheckpointDelta delta) => new()
    {
        Base = delta.Base,
        Target = delta.Target,
        Applied = delta.Applied,
        Znodes = delta.Znodes,
        Sessions = delta.Sessions,
        Counters = delta.Counters,
    };
}

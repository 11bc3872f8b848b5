namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>Reads return the state of a partially applied entry.</summary>
internal sealed class ReadsOfPartialEntries : Mutations
{
    public override bool AwaitsSettled => false;
}

namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>Observers begin epochs like participants.</summary>
internal sealed class ObserverEpochs : Mutations
{
    public override bool ObserversBeginEpochs => true;
}

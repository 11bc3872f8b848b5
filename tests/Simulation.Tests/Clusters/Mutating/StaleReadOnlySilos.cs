namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>Read-only silos accept clients that have seen a later zxid.</summary>
internal sealed class StaleReadOnlySilos : Mutations
{
    public override bool RejectsNewerClients => false;
}

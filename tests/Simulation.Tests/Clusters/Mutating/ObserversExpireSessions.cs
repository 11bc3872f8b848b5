using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>Observers act as participants when they monitor other silos.</summary>
internal sealed class ObserversExpireSessions : Mutations
{
    public override SiloRole RoleInEnsemble(SiloRole role) => SiloRole.Participant;
}

using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>Each silo judges the others by its own lease.</summary>
internal sealed class HiddenLease : Mutations
{
    public override SiloTimes TimesOf(SiloTimes stored, SiloTimes own) => own;
}

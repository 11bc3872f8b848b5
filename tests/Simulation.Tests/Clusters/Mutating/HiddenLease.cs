using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>Each silo judges the others by its own lease.</summary>
internal sealed class HiddenLease : Mutations
{
    public override SiloTimes PublishedTimes(SiloTimes times) => new(Lease: 0, SyncLimit: 0, MaxLogSilence: 0);
}

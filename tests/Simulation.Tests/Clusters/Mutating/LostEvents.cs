namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>Silos lose some watch events.</summary>
internal sealed class LostEvents : Mutations
{
    public override bool LosesEvent(Random random) => random.Next(50) == 0;
}

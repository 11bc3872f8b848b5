namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>Sessions expire much too late after they have moved to another silo.</summary>
internal sealed class LateExpiry : Mutations
{
    public override TimeSpan MaxHandover(TimeSpan syncLimit) => 20 * syncLimit;
}

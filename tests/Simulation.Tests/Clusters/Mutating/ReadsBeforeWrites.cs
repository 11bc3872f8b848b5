namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>Silos respond to reads before earlier writes of the session.</summary>
internal sealed class ReadsBeforeWrites : Mutations
{
    public override bool AwaitsWrites => false;
}

using Coordination.Engine.Log;

namespace Coordination.Simulation.Tests.Clusters.Mutating;

/// <summary>All silos declare the newest format level, whatever they support.</summary>
internal sealed class OverstatedFormatLevel : Mutations
{
    public override int DeclaredLevel(int level) => LogFormat.InitialLevel;
}

using Orleans;
using Orleans.Placement;
using Orleans.Runtime;
using Orleans.Runtime.Placement;

namespace Coordination.Grains.LogAccess;

/// <summary>Places a grain on the silo whose address is the grain's key, and nowhere else.</summary>
[GenerateSerializer]
[Immutable]
[Alias("Coordination.NamedSiloPlacement")]
internal sealed class NamedSiloPlacement : PlacementStrategy;

/// <inheritdoc cref="NamedSiloPlacement"/>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class NamedSiloPlacementAttribute() : PlacementAttribute(new NamedSiloPlacement());

/// <inheritdoc cref="NamedSiloPlacement"/>
internal sealed class NamedSiloDirector : IPlacementDirector
{
    public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
    {
        var silo = SiloAddress.FromParsableString(target.GrainIdentity.Key.ToString());
        // Orleans would repeat the placement after an OrleansException, and the caller's writes would wait meanwhile.
        if (!context.GetCompatibleSilos(target).Contains(silo))
            throw new InvalidOperationException($"the silo {silo} is not active");
        return Task.FromResult(silo);
    }
}

using Orleans;
using Orleans.Runtime;

namespace Coordination.Grains;

/// <summary>Recognizes the grain factory of an application's own cluster, which has none of Coordination's grains.</summary>
internal static class ForeignCluster
{
    /// <summary>Gets a grain, and explains a failure that is caused by the wrong cluster.</summary>
    public static TGrain Explain<TGrain>(IGrainFactory grains, Func<TGrain> getGrain)
    {
        try
        {
            return getGrain();
        }
        catch (ArgumentException)
        {
            ThrowIfForeign(grains);
            throw;
        }
    }

    /// <exception cref="ArgumentException">The factory belongs to another cluster.</exception>
    private static void ThrowIfForeign(IGrainFactory grains)
    {
        // An Orleans client knows no grain class before it has connected. Afterwards it knows Orleans' own, which each silo has.
        if (IsKnown<IManagementGrain>(grains) && !IsKnown<ISequencerGrain>(grains))
        {
            throw new ArgumentException(
                "The grain factory belongs to an Orleans cluster without Coordination's silos, probably the application's own. "
                + "Connect its silos to the client port instead: set ConnectionStrings:Coordination to host:2181, and call "
                + "builder.AddCoordinationClient(\"Coordination\") without UseOrleans. "
                + "The package Coordination.Orleans has locks for grains",
                nameof(grains));
        }
    }

    public static bool IsKnown<TGrain>(IGrainFactory grains)
        where TGrain : IGrainWithIntegerKey
    {
        try
        {
            grains.GetGrain<TGrain>(0);
            return true;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }
}

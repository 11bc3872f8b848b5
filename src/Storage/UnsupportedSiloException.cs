namespace Coordination.Storage;

/// <summary>A silo runs whose version may not serve beside this one.</summary>
internal sealed class UnsupportedSiloException(SiloRecord silo)
    : Exception($"silo {silo.Number} at {silo.Entry.ClientAddress} {Advice}")
{
    /// <summary>The message without its subject.</summary>
    public const string Advice = "runs a version before 0.8.0, beside which this version does not serve. Stop all silos before you "
        + "start this version, or upgrade all of them to 0.8.0 first";
}

namespace Coordination.Deployment.Tests;

/// <summary>Fault tests with many processes and short timeouts. No other test of this project runs beside them.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class ExclusiveCollection
{
    public const string Name = "exclusive";
}

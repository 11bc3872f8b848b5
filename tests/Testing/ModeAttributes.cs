using System.Reflection;
using Xunit.Sdk;

namespace Coordination.Testing;

/// <summary>Runs a theory in several modes. <c>COORDINATION_MODES</c> divides them between two runs.</summary>
[AttributeUsage(AttributeTargets.Method)]
[TraitDiscoverer("Coordination.Testing.ModesTraitDiscoverer", "Coordination.TestSupport")]
public abstract class ModesAttribute(ClusterMode[] modes) : DataAttribute, ITraitAttribute
{
    /// <summary>Whether each run has all modes.</summary>
    public bool Always { get; set; }

    public override IEnumerable<object[]> GetData(MethodInfo testMethod)
    {
        // The name decides, so that each run chooses the same mode, and the tests of a class differ.
        var one = modes[testMethod.Name.Sum(static letter => letter) % modes.Length];
        var chosen = (Always ? null : Environment.GetEnvironmentVariable("COORDINATION_MODES")) switch
        {
            null or "" => modes,
            "one" => [one],
            "others" => modes.Except([one]),
            var value => throw new InvalidOperationException($"COORDINATION_MODES is '{value}', but must be 'one' or 'others'"),
        };
        return chosen.Select(static mode => new object[] { mode });
    }
}

/// <summary>Runs a theory in every <see cref="ClusterMode"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class AllModesAttribute() : ModesAttribute(Enum.GetValues<ClusterMode>());

/// <summary>Runs a theory in the modes that have several silos.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ClusteredModesAttribute() : ModesAttribute([ClusterMode.Postgres, ClusterMode.LogGrain, ClusterMode.Ensemble]);

/// <summary>Gives the trait <c>Modes=divided</c> to the theories that <c>COORDINATION_MODES</c> affects.</summary>
public sealed class ModesTraitDiscoverer : ITraitDiscoverer
{
    public IEnumerable<KeyValuePair<string, string>> GetTraits(IAttributeInfo traitAttribute) =>
        traitAttribute.GetNamedArgument<bool>(nameof(ModesAttribute.Always)) ? [] : [new("Modes", "divided")];
}

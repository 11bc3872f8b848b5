using System.Reflection;
using Xunit.Sdk;

namespace Coordination.Testing;

/// <summary>Runs a theory in several modes. <c>COORDINATION_MODES</c> chooses one of them.</summary>
[AttributeUsage(AttributeTargets.Method)]
[TraitDiscoverer("Coordination.Testing.ModesTraitDiscoverer", "Coordination.TestSupport")]
public abstract class ModesAttribute(ClusterMode[] modes) : DataAttribute, ITraitAttribute
{
    /// <summary>Whether each run has all modes.</summary>
    public bool Always { get; set; }

    public IReadOnlyList<ClusterMode> Modes => modes;

    public override IEnumerable<object[]> GetData(MethodInfo testMethod)
    {
        string? chosen = Always ? null : Environment.GetEnvironmentVariable("COORDINATION_MODES");
        if (string.IsNullOrEmpty(chosen))
            return modes.Select(static mode => new object[] { mode });
        if (!Enum.TryParse(chosen, out ClusterMode one) || !modes.Contains(one))
            throw new InvalidOperationException($"COORDINATION_MODES is '{chosen}', but the test has {string.Join(", ", modes)}");
        return [[one]];
    }
}

/// <summary>Runs a theory in every <see cref="ClusterMode"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class AllModesAttribute() : ModesAttribute(Enum.GetValues<ClusterMode>());

/// <summary>Runs a theory in the modes that have several silos.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ClusteredModesAttribute() : ModesAttribute([ClusterMode.Postgres, ClusterMode.LogGrain, ClusterMode.Ensemble]);

/// <summary>Gives a theory the trait <c>Mode</c> for each mode that <c>COORDINATION_MODES</c> can choose.</summary>
public sealed class ModesTraitDiscoverer : ITraitDiscoverer
{
    public IEnumerable<KeyValuePair<string, string>> GetTraits(IAttributeInfo traitAttribute) =>
        ((IReflectionAttributeInfo)traitAttribute).Attribute is ModesAttribute { Always: false } attribute
            ? attribute.Modes.Select(static mode => KeyValuePair.Create("Mode", mode.ToString()))
            : [];
}

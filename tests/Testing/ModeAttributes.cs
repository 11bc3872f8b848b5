using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace Coordination.Testing;

/// <summary>Runs a theory in several modes. <c>COORDINATION_MODES</c> chooses one of them.</summary>
[AttributeUsage(AttributeTargets.Method)]
public abstract class ModesAttribute(ClusterMode[] modes) : DataAttribute, ITraitAttribute
{
    /// <summary>Whether each run has all modes.</summary>
    public bool Always { get; set; }

    /// <summary>The trait <c>Mode</c>, for each mode that <c>COORDINATION_MODES</c> can choose.</summary>
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() =>
        Always ? [] : [.. modes.Select(static mode => KeyValuePair.Create("Mode", $"{mode}"))];

    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(
        MethodInfo testMethod, DisposalTracker disposalTracker) =>
        new([.. ChooseModes().Select(static mode => new TheoryDataRow(mode))]);

    public override bool SupportsDiscoveryEnumeration() => true;

    private ClusterMode[] ChooseModes()
    {
        string? chosen = Always ? null : Environment.GetEnvironmentVariable("COORDINATION_MODES");
        if (string.IsNullOrEmpty(chosen))
            return modes;
        if (!Enum.TryParse(chosen, out ClusterMode one) || !modes.Contains(one))
            throw new InvalidOperationException($"COORDINATION_MODES is '{chosen}', but the test has {string.Join(", ", modes)}");
        return [one];
    }
}

/// <summary>Runs a theory in every <see cref="ClusterMode"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class AllModesAttribute() : ModesAttribute(Enum.GetValues<ClusterMode>());

/// <summary>Runs a theory in the modes that have several silos.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ClusteredModesAttribute() : ModesAttribute([ClusterMode.Postgres, ClusterMode.LogGrain, ClusterMode.Ensemble]);

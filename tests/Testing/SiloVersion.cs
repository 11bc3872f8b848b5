using System.Diagnostics;

namespace Coordination.Testing;

/// <summary>The version of a <see cref="SiloProcess"/>.</summary>
/// <param name="Assembly">The assembly; null for the silo that was built with the tests.</param>
/// <param name="Arguments">Additional arguments.</param>
public sealed record SiloVersion(string? Assembly, IReadOnlyList<string> Arguments)
{
    private const string OlderVariable = "COORDINATION_OLDER_SILO";

    /// <summary>The silo that was built with the tests.</summary>
    public static SiloVersion Current { get; } = new(null, []);

    /// <summary>The same, with the option that keeps the way back to the latest release.</summary>
    public static SiloVersion Reversible { get; } = new(null, ["--format-level", "6"]);

    /// <summary>The silo that COORDINATION_OLDER_SILO names. By default, the current version with the first format level.</summary>
    public static SiloVersion Older { get; } = Environment.GetEnvironmentVariable(OlderVariable) is { Length: > 0 } assembly
        ? new SiloVersion(assembly, [])
        : new SiloVersion(null, ["--format-level", "1"]);
}

/// <summary>The program that a <see cref="SiloProcess"/> runs.</summary>
/// <remarks>COORDINATION_TEST_COMMAND names another program with the same arguments. With tests/Testing/zookeeper.sh, the tests run
/// against Apache ZooKeeper.</remarks>
public static class SiloExecutable
{
    /// <summary>The program that replaces the silo; null if the silo is tested.</summary>
    public static string? StandIn { get; } =
        Environment.GetEnvironmentVariable("COORDINATION_TEST_COMMAND") is { Length: > 0 } command ? command : null;

    /// <summary>Creates the start info, without arguments.</summary>
    /// <param name="assembly">The assembly of the silo; null for the one that was built with the tests.</param>
    public static ProcessStartInfo StartInfo(string? assembly = null)
    {
        if (StandIn is not null)
            return new ProcessStartInfo(StandIn);
        return assembly is null ? BuiltProgram.StartInfo("src/Silo", "Coordination.Silo") : BuiltProgram.StartInfo(assembly);
    }
}

using System.Diagnostics;

namespace Coordination.Testing;

/// <summary>The version of a <see cref="SiloProcess"/>.</summary>
/// <param name="Assembly">The assembly; null for the silo that was built with the tests.</param>
/// <param name="Arguments">Additional arguments.</param>
public sealed record SiloVersion(string? Assembly, IReadOnlyList<string> Arguments)
{
    /// <summary>The silo that was built with the tests.</summary>
    public static SiloVersion Current { get; } = new(null, []);

    /// <summary>The same, limited to the first format level.</summary>
    public static SiloVersion AtFirstLevel { get; } = new(null, ["--format-level", "1"]);

    /// <summary>Returns this version with further arguments.</summary>
    public SiloVersion With(params string[] arguments) => this with { Arguments = [.. Arguments, .. arguments] };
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

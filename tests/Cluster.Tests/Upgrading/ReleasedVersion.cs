using System.Collections.Concurrent;
using System.Diagnostics;
using static Coordination.Cluster.Tests.Upgrading.ReleasedBuild;

namespace Coordination.Cluster.Tests.Upgrading;

/// <summary>The programs of a released version.</summary>
/// <remarks>Their first use on a machine takes minutes, so tests of any but the latest belong to the part <c>upgrades</c> of the
/// level <c>release</c>.</remarks>
internal sealed class ReleasedVersion
{
    private const string LatestCommit = "2a6ad46cc9c1caa68b5e5ee648f9df2bbb9b79bd";
    private const string UnsupportedCommit = "e62092d6e531501a34c9f60475eb32c51480dc3b";
    private const string ClientAssembly = "Coordination.Cluster.OrleansClient";

    // A build that has failed is not repeated for each test.
    private static readonly ConcurrentDictionary<string, Lazy<Task<string>>> s_builds = [];

    private readonly string _folder;

    private ReleasedVersion(string folder) => _folder = folder;

    internal string SiloAssembly => Path.Combine(_folder, SiloProject, "Coordination.Silo.dll");

    /// <summary>Its silo, or the one that COORDINATION_OLDER_SILO names.</summary>
    internal SiloVersion Silo =>
        new(Environment.GetEnvironmentVariable("COORDINATION_OLDER_SILO") is { Length: > 0 } other ? other : SiloAssembly, []);

    /// <summary>The silo for <see cref="ClusterMode.Postgres"/>.</summary>
    internal SiloVersion SiloThatTakesTurns => Silo.With("--forward-writes", "false");

    /// <summary>A cluster of its silos, with the default lease. They send no heartbeats for seconds while they start, so on a busy
    /// machine they are declared dead within the short lease of other tests.</summary>
    internal ClusterOptions Cluster => new() { Version = Silo, Lease = ClusterOptions.Default.Lease };

    /// <summary>Its command-line tool.</summary>
    internal ProcessStartInfo Tool => BuiltProgram.StartInfo(Path.Combine(_folder, ToolProject, "coordination.dll"));

    /// <summary>Today's client program.</summary>
    internal static ProcessStartInfo CurrentClient => BuiltProgram.StartInfo(ClientProject, ClientAssembly);

    /// <summary>The same program, compiled against the released libraries.</summary>
    internal ProcessStartInfo Client => BuiltProgram.StartInfo(Path.Combine(_folder, ClientProject, $"{ClientAssembly}.dll"));

    /// <summary>0.8.0, which runs beside today's version.</summary>
    internal static Task<ReleasedVersion> LatestAsync() => OfAsync(LatestCommit, SiloProject, ToolProject, ClientProject);

    /// <summary>The silo of 0.7.0, which must be stopped before today's version serves.</summary>
    internal static Task<ReleasedVersion> UnsupportedAsync() => OfAsync(UnsupportedCommit, SiloProject);

    private static async Task<ReleasedVersion> OfAsync(string commit, params string[] projects) =>
        new(await s_builds.GetOrAdd(commit, new Lazy<Task<string>>(() => Task.Run(() => GetAsync(commit, projects)))).Value);
}

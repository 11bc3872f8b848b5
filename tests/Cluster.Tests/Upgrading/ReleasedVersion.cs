using System.Collections.Concurrent;
using System.Diagnostics;
using static Coordination.Cluster.Tests.Upgrading.ReleasedBuild;

namespace Coordination.Cluster.Tests.Upgrading;

/// <summary>The programs of a released version.</summary>
/// <remarks>Their first use on a machine takes minutes, so tests of any but the latest belong to the part <c>upgrades</c> of the
/// level <c>release</c>.</remarks>
internal sealed class ReleasedVersion
{
    private const string FirstCommit = "a621908b58e1fee9bb1c55563b838a6e8db406fc";
    private const string SecondCommit = "d91c693bffebe813f030023f66e717216a14f874";
    private const string ThirdCommit = "bb7997ad8a32d2c5c975bc44a62d7af7d7626577";
    private const string FourthCommit = "ad3b60aba651535e19b10daf0c814fd4995530a6";
    private const string FifthCommit = "d4f0b3ed806f512358c4bed265549cbd7e0d0039";
    private const string SixthCommit = "fda70cc3f6f53a72b98b8143f640c5d4af97a43e";
    private const string LatestCommit = "5578a7aa0382badbbc89ee7204b9d03408729906";
    private const string ToolProject = "src/Tool";
    private const string ClientAssembly = "Coordination.Cluster.OrleansClient";

    // A build that has failed is not repeated for each test.
    private static readonly ConcurrentDictionary<string, Lazy<Task<string>>> s_builds = [];

    private readonly string _folder;

    private ReleasedVersion(string folder) => _folder = folder;

    internal string SiloAssembly => Path.Combine(_folder, SiloProject, "Coordination.Silo.dll");

    /// <summary>Its silo, or the one that COORDINATION_OLDER_SILO names.</summary>
    internal SiloVersion Silo =>
        new(Environment.GetEnvironmentVariable("COORDINATION_OLDER_SILO") is { Length: > 0 } other ? other : SiloAssembly, []);

    /// <summary>The silo for <see cref="ClusterMode.Postgres"/>, from 0.3.0 on. A new cluster of 0.4.0 would forward.</summary>
    internal SiloVersion SiloThatTakesTurns => Silo.With("--forward-writes", "false");

    /// <summary>A cluster of its silos, with the default lease. They send no heartbeats for seconds while they start, so on a busy
    /// machine they are declared dead within the short lease of other tests.</summary>
    internal ClusterOptions Cluster => new() { Version = Silo, Lease = ClusterOptions.Default.Lease };

    /// <summary>Today's client program.</summary>
    internal static ProcessStartInfo CurrentClient => BuiltProgram.StartInfo(ClientProject, ClientAssembly);

    /// <summary>The same program, compiled against the released libraries.</summary>
    internal ProcessStartInfo Client => BuiltProgram.StartInfo(Path.Combine(_folder, ClientProject, $"{ClientAssembly}.dll"));

    /// <summary>0.1.0 at a621908. It has no ensembles.</summary>
    internal static Task<ReleasedVersion> FirstAsync() => OfAsync(FirstCommit, SiloProject, ClientProject);

    /// <summary>The silo of 0.1.0 at d91c693. It has no <c>top</c> and no format level 6.</summary>
    internal static Task<ReleasedVersion> SecondAsync() => OfAsync(SecondCommit, SiloProject);

    /// <summary>0.2.0. It has no <c>--forward-writes</c>.</summary>
    internal static Task<ReleasedVersion> ThirdAsync() => OfAsync(ThirdCommit, SiloProject, ClientProject);

    /// <summary>0.3.0. It has no format level 7 and no record of ticks.</summary>
    internal static Task<ReleasedVersion> FourthAsync() => OfAsync(FourthCommit, SiloProject, ClientProject);

    /// <summary>0.4.0. It has no value files.</summary>
    internal static Task<ReleasedVersion> FifthAsync() => OfAsync(FifthCommit, SiloProject, ClientProject);

    /// <summary>0.5.0.</summary>
    internal static Task<ReleasedVersion> SixthAsync() => OfAsync(SixthCommit, SiloProject, ClientProject);

    /// <summary>0.6.0. It publishes no lease.</summary>
    internal static Task<ReleasedVersion> LatestAsync() => OfAsync(LatestCommit, SiloProject, ClientProject);

    /// <summary>The assembly of the tool of 0.4.0, which is a build of its own.</summary>
    internal static async Task<string> FifthToolAsync() =>
        Path.Combine(await GetAsync(FifthCommit, ToolProject), ToolProject, "coordination.dll");

    private static async Task<ReleasedVersion> OfAsync(string commit, params string[] projects) =>
        new(await s_builds.GetOrAdd(commit, new Lazy<Task<string>>(() => Task.Run(() => GetAsync(commit, projects)))).Value);
}

using System.Net;
using static Coordination.Testing.SiloLauncher;

namespace Coordination.Testing;

/// <summary>Silo processes that replicate their log without a database. The silo with the index 0 is server 1.</summary>
public sealed class EnsembleCluster : ITestCluster
{
    private readonly TemporaryDirectory _directory = new();
    private readonly SiloLauncher _launcher;
    private readonly List<string> _lines = [];

    /// <summary>Chooses the addresses, but starts no silo.</summary>
    public EnsembleCluster(ClusterOptions? options = null)
    {
        Options = options ?? new ClusterOptions();
        _launcher = new SiloLauncher(Options with { Environment = EnvironmentOf });
        File.WriteAllText(SecretFile, "the secret of this test's ensemble\n");
        for (int silo = 0; silo < Options.Silos; silo++)
            AddAddress();
    }

    public ClusterMode Mode => ClusterMode.Ensemble;

    public ClusterOptions Options { get; }

    public IReadOnlyList<SiloProcess> Silos => _launcher.Silos;

    public IReadOnlyList<IPEndPoint> Gateways => _launcher.Gateways;

    public IReadOnlyList<IPEndPoint> SiloPorts => _launcher.SiloPorts;

    /// <summary>The ports at which the servers replicate the log.</summary>
    public IEnumerable<int> PeerPorts => _lines.Select(static line => IPEndPoint.Parse(line.Split('=')[1]).Port);

    public string SecretFile => PathOf("secret");

    /// <summary>Adds to <see cref="ClusterOptions.Environment"/>, for variables that name the folders of this ensemble.</summary>
    public Func<int, IReadOnlyDictionary<string, string>>? Environment { get; set; }

    /// <summary>The options with which the tool changes the servers. It needs none on their machine.</summary>
    public IReadOnlyList<string> Login { get; set; } = [];

    /// <inheritdoc cref="TestCluster.StartAsync"/>
    public static async Task<EnsembleCluster> StartAsync(ClusterOptions? options = null)
    {
        var ensemble = new EnsembleCluster(options);
        await ensemble.StartAllAsync();
        return ensemble;
    }

    /// <inheritdoc cref="TestCluster.StartAsync"/>
    public Task StartAllAsync() => this.StartSilosAsync(Options.Silos, () => Launch());

    /// <summary>The server with an index, as <c>ID=HOST:PORT</c>.</summary>
    public string LineOf(int silo) => _lines[silo];

    public string FolderOf(int silo) => PathOf($"data{silo}");

    /// <summary>The path for a file or folder that is deleted after the silos have ended.</summary>
    public string PathOf(string name) => _directory.Combine(name);

    /// <remarks>The project of the test has to build src/Tool.</remarks>
    public async Task<SiloProcess> AddSiloAsync()
    {
        var leader = Silos[await this.FindLeaderAsync()];
        var silo = Launch();
        await silo.ExpectOutputAsync("Add it with 'coordination ensemble add'");
        var added = await ToolRun.RunAsync(leader.HostAndPort, ["ensemble", "add", LineOf(Silos.Count - 1), .. Login]);
        Assert.True(added.ExitCode == 0, added.Error);
        await silo.WaitUntilReadyAsync();
        return silo;
    }

    /// <summary>Starts the next silo without waiting for it. One after the initial ones lists itself, too.</summary>
    /// <param name="suffix">What follows its own address in the list, such as <c>:observer</c>.</param>
    public SiloProcess Launch(string suffix = "")
    {
        int index = Silos.Count;
        if (index == _lines.Count)
            AddAddress();
        string[] election =
            Options.ElectionTimeout is { } timeout ? ["--election-timeout", Text((int)timeout.TotalMilliseconds)] : [];
        bool isTrial = _lines.Count >= 3 && IPAddress.IsLoopback(Options.Place(0).SiloAddress);
        string[] founding = index == 0 && !isTrial ? ["--no-founding", "false"] : [];
        return _launcher.Launch(
            [
                "--ensemble", string.Join(',', _lines.Select((line, each) => each == index ? line + suffix : line)),
                "--server-id", Text(index + 1), "--ensemble-secret-file", SecretFile, .. election, .. founding,
            ],
            FolderOf(index));
    }

    public async ValueTask DisposeAsync()
    {
        await _launcher.DisposeAsync();
        _directory.Dispose();
    }

    private IReadOnlyDictionary<string, string> EnvironmentOf(int silo) =>
        Environment is null ? Options.Environment(silo) : Options.Environment(silo).Concat(Environment(silo)).ToDictionary();

    private void AddAddress()
    {
        var address = new IPEndPoint(Options.Place(_lines.Count).SiloAddress, FreePort.Take());
        _launcher.Hardware.DelayLinksTo(address);
        _lines.Add($"{_lines.Count + 1}={address}");
    }
}

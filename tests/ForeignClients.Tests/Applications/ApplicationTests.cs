using System.Diagnostics;

namespace Coordination.ForeignClients.Tests.Applications;

/// <summary>Real applications work on an ensemble with default settings, while their own leader and ours are killed.</summary>
/// <remarks>COORDINATION_APPLICATIONS names the folder with the packages pyspark and apache-flink-libraries.</remarks>
[Trait("Length", "release")]
[Trait("Part", "applications")]
public sealed class ApplicationTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string FolderVariable = "COORDINATION_APPLICATIONS";

    private readonly EnsembleCluster _ensemble = new(ClusterOptions.Default);

    [Theory]
    [InlineData("spark_cluster.py")]
    [InlineData("flink_cluster.py")]
    public async Task Job_has_the_right_result_after_both_leaders_are_killed(string script)
    {
        SkipException.ThrowIf(Environment.GetEnvironmentVariable(FolderVariable) is null, $"{FolderVariable} is not set");
        await _ensemble.StartAllAsync();

        await RunAsync(script, string.Join(',', _ensemble.EndPoints), move: null);
    }

    [Fact]
    public async Task Patroni_is_moved_from_ZooKeeper_and_loses_no_row_when_both_leaders_are_killed()
    {
        if (!File.Exists("/usr/bin/patroni"))
            throw new MissingProgramException("patroni", "patroni");
        await using var zooKeeper = await SiloProcess.StartAsync(new SiloOptions { Command = ApacheZooKeeper.Command });
        // The addresses of a load balancer.
        await using TcpProxy first = new(zooKeeper.ClientEndPoint), second = new(zooKeeper.ClientEndPoint),
            third = new(zooKeeper.ClientEndPoint);
        TcpProxy[] addresses = [first, second, third];

        await RunAsync("patroni_cluster.py", string.Join(',', addresses.Select(static proxy => proxy.EndPoint)), MoveAsync);

        // The checklist of docs/migrate/moving.md.
        async Task MoveAsync()
        {
            await zooKeeper.TerminateAsync(Wait.Timeout);
            foreach (string step in (string[])["import", "verify"])
            {
                var run = await ToolRun.RunAsync(
                    zooKeeper.HostAndPort, "migrate", step, zooKeeper.DataDirectory, "--data-dir", _ensemble.FolderOf(0));
                Assert.True(run.ExitCode == 0, run.Text + run.Error);
            }
            var starting = _ensemble.StartAllAsync();
            foreach (var (proxy, silo) in addresses.Zip(_ensemble.EndPoints))
                proxy.Redirect(silo);
            await starting;
        }
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _ensemble.DisposeAsync().AsTask();

    private async Task RunAsync(string script, string servers, Func<Task>? move)
    {
        using var folder = new TemporaryDirectory();
        string path = Path.Combine(RepositoryRoot.Path, "tests", "ForeignClients.Tests", "Applications", script);
        var ports = Enumerable.Range(0, 5).Select(static _ => $"{FreePort.Take()}");
        var program = new ProcessStartInfo("/usr/bin/python3", ["-B", path, servers, folder.Path, .. ports]);

        string written = await ClientProgram.RunAsync(program, "python3", TimeSpan.FromMinutes(20), async line =>
        {
            if (line is not ("kill" or "move"))
                return null;
            await (line == "move" ? move!() : KillLeaderAsync());
            return "done";
        });

        output.WriteLine(written);
        Assert.Contains("holds\n", written);
    }

    private async Task KillLeaderAsync()
    {
        var leader = _ensemble.Silos[await _ensemble.FindLeaderAsync()];
        await leader.KillAsync();
        await leader.StartAgainAsync();
    }
}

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

        // The import of docs/migrate/moving.md.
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

    [Fact]
    public async Task Patroni_keeps_its_sessions_while_the_servers_are_replaced_one_at_a_time()
    {
        if (!File.Exists("/usr/bin/patroni"))
            throw new MissingProgramException("patroni", "patroni");
        string lines = string.Join(
            '\n', Enumerable.Range(1, 3).Select(static id => $"server.{id}=127.0.0.1:{FreePort.Take()}:{FreePort.Take()}"));
        await using SiloProcess first = Launch(1), second = Launch(2), third = Launch(3);
        SiloProcess[] servers = [first, second, third];
        await Task.WhenAll(servers.Select(static server => server.WaitUntilReadyAsync()));

        await RunAsync(
            "patroni_cluster.py", string.Join(',', servers.Select(static server => server.HostAndPort)), ReplaceAsync, KillAsync);

        SiloProcess Launch(int id) => SiloProcess.Launch(
            new SiloOptions { Command = ApacheZooKeeper.Command, Arguments = ["--server-id", $"{id}", "--ensemble", lines] });

        async Task ReplaceAsync()
        {
            foreach (var server in servers)
            {
                await server.TerminateAsync(Wait.Timeout);
                server.LaunchSiloInPlace();
                await (server == first ? server.ExpectOutputAsync("the switch needs") : server.WaitUntilReadyAsync());
            }
        }

        async Task KillAsync()
        {
            await first.KillAsync();
            await first.StartAgainAsync();
        }
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _ensemble.DisposeAsync();

    private async Task RunAsync(string script, string servers, Func<Task>? move, Func<Task>? kill = null)
    {
        using var folder = new TemporaryDirectory();
        string path = Path.Combine(RepositoryRoot.Path, "tests", "ForeignClients.Tests", "Applications", script);
        var ports = Enumerable.Range(0, 5).Select(static _ => $"{FreePort.Take()}");
        var program = new ProcessStartInfo("/usr/bin/python3", ["-B", path, servers, folder.Path, .. ports]);

        string written = await ClientProgram.RunAsync(program, "python3", TimeSpan.FromMinutes(20), async line =>
        {
            if (line is not ("kill" or "move"))
                return null;
            await (line == "move" ? move!() : (kill ?? KillLeaderAsync)());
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

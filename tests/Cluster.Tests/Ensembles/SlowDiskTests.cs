using System.Globalization;
using System.Net;
using Coordination.Cluster.Tests.Disks;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>Disks that are slow or hang.</summary>
[Trait("Length", "release")]
[Trait("Part", "disks")]
public sealed class SlowDiskTests
{
    [Fact]
    public async Task Slow_disks_in_distant_regions_only_make_the_ensemble_slow()
    {
        // The default timeouts, of which a flush exceeds the one for elections.
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts with
        {
            ElectionTimeout = null,
            Lease = ClusterOptions.Default.Lease,
            FlushDelay = TimeSpan.FromMilliseconds(500),
            RoundTrip = TimeSpan.FromMilliseconds(100),
        });
        await ensemble.HealthyRolesAsync(0);
        int leader = await ensemble.FindLeaderAsync();
        int follower = (leader + 1) % 3;
        await using var client = await ensemble.ConnectAsync(
            follower, new ConnectParameters { SessionTimeout = TimeSpan.FromSeconds(30) });
        await WriteAsync(version: 0);
        await ensemble.Silos[leader].KillAsync();
        await WriteAsync(version: 3);

        await ensemble.Silos[follower].ExpectOutputAsync($"Slow disk: a flush in {ensemble.FolderOf(follower)} takes");
        var figures = await SiloCommands.MonitorAsync(ensemble.Silos[await ensemble.FindLeaderAsync()].ClientEndPoint);
        Assert.InRange(Number("ensemble_last_flush_ms"), 500, double.MaxValue);
        Assert.InRange(Number("max_election_time"), 500, double.MaxValue);
        Assert.InRange(Number("commit_count"), 3, Number("proposal_count"));
        Assert.InRange(Number("leader_uptime"), 1500, double.MaxValue);
        Assert.Equal(1, Number("ensemble_missing_voters"));

        double Number(string name) => double.Parse(figures[$"zk_{name}"], CultureInfo.InvariantCulture);

        async Task WriteAsync(int version)
        {
            for (int next = version; next < version + 3; next++)
                Assert.Equal(ErrorCode.Ok, (await Wait.ForAsync(client.SetDataAsync("/", [1], next))).Error);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Server_whose_disk_hangs_fails_the_status_and_is_not_ready(bool isLeader)
    {
        int[] ports = [FreePort.Take(), FreePort.Take(), FreePort.Take()];
        var options = ClusterOptions.LongTimeouts with
        {
            Arguments = silo => ["--http-port", $"{ports[silo]}", .. SiloOptions.AnonymousConsole],
        };
        await using var ensemble = new EnsembleCluster(options);
        var folders = new FlushedFolders(ensemble);
        await ensemble.StartAllAsync();
        int stalled = (await ensemble.FindLeaderAsync() + (isLeader ? 0 : 1)) % 3;
        int other = (stalled + 1) % 3;
        await ensemble.HealthyRolesAsync(other);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        // No client writes, and the disk timeout has not passed.
        folders.Stall(stalled);
        Assert.Matches($"server {stalled + 1} (does not confirm|is stalled)", await ensemble.OperateAsync(other, 1, "status"));

        string cause = $"a flush in {ensemble.FolderOf(stalled)} has not ended after";
        await ensemble.Silos[stalled].ExpectOutputAsync($"Stalled disk: {cause}");
        await ExpectReadinessAsync(HttpStatusCode.ServiceUnavailable, cause);
        await Wait.UntilAsync(
            async () => await ensemble.TryFindLeaderAsync(silo => silo != stalled) is not null, () => ensemble.Output);
        Assert.Contains($"the disk of server {stalled + 1} is stalled", await ensemble.OperateAsync(other, 1, "status"));
        var (exitCode, output) = await EnsembleChecks.RunToolAsync("status", "--servers", string.Join(',', ensemble.EndPoints));
        Assert.Equal(1, exitCode);
        Assert.Contains($"the disk of {ensemble.Silos[stalled].HostAndPort} is stalled", output);
        Assert.Contains("is stalled", await http.GetStringAsync($"http://127.0.0.1:{ports[stalled]}/api/v1/cluster"));

        folders.Resume(stalled);
        await ensemble.HealthyRolesAsync(other);
        await ExpectReadinessAsync(HttpStatusCode.OK, "ready");

        Task ExpectReadinessAsync(HttpStatusCode status, string text) => Wait.UntilAsync(
            async () =>
            {
                using var response = await http.GetAsync($"http://127.0.0.1:{ports[stalled]}/healthz/ready");
                return response.StatusCode == status
                    && (await response.Content.ReadAsStringAsync()).Contains(text, StringComparison.Ordinal);
            },
            () => ensemble.Output);
    }
}

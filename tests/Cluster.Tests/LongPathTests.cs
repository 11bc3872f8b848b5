using System.Globalization;
using System.Security.Cryptography;
using Coordination.Cluster.Tests.Upgrading;

namespace Coordination.Cluster.Tests;

/// <summary>Paths that are longer than PostgreSQL can index.</summary>
public sealed class LongPathTests
{
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);

    // Random, since PostgreSQL compresses index entries.
    private static readonly string s_path = "/" + Convert.ToHexString(RandomNumberGenerator.GetBytes(4000));

    [Fact]
    [Trait("Length", "long")]
    public async Task Checkpoint_continues_after_a_long_path_once_the_format_level_is_raised()
    {
        var released = (await ReleasedVersion.LatestAsync()).SiloThatTakesTurns.With("--format-level", "3");
        int httpPort = FreePort.Take();
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions
        {
            Silos = 1,
            Version = released,
            Arguments = _ => ["--http-port", httpPort.ToString(CultureInfo.InvariantCulture)],
        });
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{httpPort}/") };
        var silo = cluster.Silos[0];
        await using (var client = await cluster.ConnectAsync(0))
        {
            Assert.True((await client.CreateAsync(s_path, [1])).IsOk);
            Assert.True((await client.CreateAsync(s_path + "/child", [2])).IsOk);
        }

        // Beside a silo of the previous version, the checkpoint cannot continue, and the silo reports it.
        await StartAgainAsync(new SiloVersion(null, ["--format-level", "3"]));
        await ExpectHealthAsync("degraded: checkpoint has been failing for ");
        Assert.Contains("when all silos of the cluster support, and allow, the format level 4", await http.GetStringAsync("healthz"), StringComparison.Ordinal);
        Assert.Contains("background_task_failure_info{task=\"checkpoint\",cause=\"", await http.GetStringAsync("metrics"), StringComparison.Ordinal);
        Assert.NotEqual(0, await ReadLagAsync());

        // That level has kept the way back open.
        await StartAgainAsync(released);
        await using (var client = await cluster.ConnectAsync(0))
            Assert.True((await client.ExistsAsync(s_path + "/child")).IsOk);

        await StartAgainAsync(SiloVersion.Current);
        await Wait.UntilAsync(
            async () => await ReadLagAsync() == 0, s_maxWait, () => "the checkpoint does not reach the end of the log");
        await ExpectHealthAsync("ready\n");

        await silo.TerminateAsync(s_maxWait);
        silo.Version = released;
        silo.LaunchAgain();
        Assert.Equal(1, await silo.WaitForExitAsync(s_maxWait));
        Assert.Contains("the log has format level 5, which is above --format-level 3", silo.StandardError, StringComparison.Ordinal);

        silo.Version = SiloVersion.Current;
        await silo.StartAgainAsync();
        await using var reader = await cluster.ConnectAsync(0);
        Assert.True((await reader.ExistsAsync(s_path + "/child")).IsOk);

        async Task StartAgainAsync(SiloVersion version)
        {
            await silo.TerminateAsync(s_maxWait);
            silo.Version = version;
            await silo.StartAgainAsync();
        }

        Task ExpectHealthAsync(string expected) => Wait.UntilAsync(
            async () => (await (await http.GetAsync("healthz")).Content.ReadAsStringAsync()).StartsWith(expected, StringComparison.Ordinal), s_maxWait,
            () => $"the health is not {expected}");

        Task<long> ReadLagAsync() => DatabaseQuery.QueryAsync<long>(
            cluster.Database,
            $"SELECT max(log.position) - max(state.position) FROM {cluster.Name}.log, {cluster.Name}.checkpoint_state AS state");
    }
}

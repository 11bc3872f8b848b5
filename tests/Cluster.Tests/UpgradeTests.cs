using System.Text.Json.Nodes;
using Coordination.Client;
using Coordination.Cluster.Tests.Load;
using Coordination.Cluster.Tests.Upgrading;

namespace Coordination.Cluster.Tests;

/// <summary>Silos of a released version and of today's in one cluster, with clients of both.</summary>
[Trait("Length", "long")]
public sealed class UpgradeTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_maxStop = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_sessionTimeout = TimeSpan.FromSeconds(10);

    [Theory]
    [InlineData("0.1.0")]
    [InlineData("0.2.0")]
    public async Task Rolling_upgrade_and_downgrade_keep_sessions_and_writes(string version)
    {
        var released = await (version == "0.1.0" ? ReleasedVersion.FirstAsync() : ReleasedVersion.ThirdAsync());
        await using var cluster = await PostgresCluster.StartAsync(released.Cluster);
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { ClientsPerSilo = 1 });
        await using var client = await CoordinationClient.ConnectAsync(new CoordinationClientOptions
        {
            ConnectionString = string.Join(',', cluster.EndPoints),
            SessionTimeout = s_sessionTimeout,
        });
        var session = await client.ConnectedAsync();
        await client.CreateAsync("/session", "", CreateOptions.Ephemeral);
        await using var releasedWriter = OrleansWriter.Start(released.Client, cluster, s_sessionTimeout, "released");
        await using var currentWriter = OrleansWriter.Start(ReleasedVersion.CurrentClient, cluster, s_sessionTimeout, "current");

        // A later format level cannot come into force while silo 2 is of the released version, so all can go back to it.
        (int Silo, SiloVersion Version)[] steps =
        [
            (0, SiloVersion.Current), (1, SiloVersion.Current),
            (1, released.Silo), (0, released.Silo),
            (0, SiloVersion.Current), (1, SiloVersion.Current), (2, SiloVersion.Current),
        ];
        foreach (var (number, next) in steps)
        {
            await WaitUntilAllWriteAsync();
            var silo = cluster.Silos[number];
            Assert.Equal(0, await silo.TerminateAsync(s_maxStop));
            silo.Version = next;
            await silo.StartAgainAsync();
        }

        await WaitUntilAllWriteAsync();
        await releasedWriter.StopAsync();
        await currentWriter.StopAsync();
        output.WriteLine(await load.VerifyAsync());

        Task WaitUntilAllWriteAsync() => Task.WhenAll(
            load.WaitUntilAllWriteAsync(), releasedWriter.WaitUntilAllWriteAsync(), currentWriter.WaitUntilAllWriteAsync(),
            CheckEphemeralAsync());

        async Task CheckEphemeralAsync()
        {
            long? owner = (await client.ExistsAsync("/session"))?.EphemeralOwner;
            Assert.True(owner == session.Id, "the ephemeral of a client that kept its session is gone");
        }
    }

    [Fact]
    public async Task Consoles_of_two_versions_receive_the_reports_of_each_other()
    {
        int[] ports = [FreePort.Take(), FreePort.Take()];
        await using var cluster = await PostgresCluster.StartAsync(ClusterOptions.LongTimeouts with
        {
            Silos = 2,
            Version = (await ReleasedVersion.SecondAsync()).Silo,
            Arguments = number => ["--http-port", $"{ports[number]}"],
        });
        Assert.Equal(0, await cluster.Silos[0].TerminateAsync(s_maxStop));
        cluster.Silos[0].Version = SiloVersion.Current;
        await cluster.Silos[0].StartAgainAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        for (int silo = 0; silo < 2; silo++)
        {
            // Only the silo of a session knows the address of its client.
            await using var client = await cluster.ConnectAsync(1 - silo);
            string url = $"http://127.0.0.1:{ports[silo]}/api/v1/sessions";
            await Wait.UntilAsync(
                async () => JsonNode.Parse(await http.GetStringAsync(url))!["sessions"]!.AsArray().Any(
                    session => $"{session!["id"]}" == $"0x{client.SessionId:x}" && session["address"] is not null),
                $"silo {silo} shows the client of the other");
        }
        var top = await ToolRun.RunAsync(cluster.Silos[0].HostAndPort, ["top", "-o", "json"]);
        Assert.True(top.ExitCode == 0, top.Error);
        Assert.Contains("Only 1 of 2 silos are included", top.Text);
        top = await ToolRun.RunAsync(cluster.Silos[1].HostAndPort, ["top"]);
        Assert.NotEqual(0, top.ExitCode);
        Assert.Contains("version", top.Error);
        var status = await ToolRun.RunAsync(cluster.Silos[0].HostAndPort, ["status", "--all"]);
        Assert.True(status.ExitCode == 0, status.Error);
        Assert.Contains(cluster.Silos[1].HostAndPort, status.Text);
    }

    [Theory]
    [AllModes]
    public async Task Upgrade_from_the_second_release_and_back_keeps_sessions_and_writes(ClusterMode mode)
    {
        var released = (await ReleasedVersion.SecondAsync()).Silo;
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts with { Version = released });
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { SessionTimeout = TimeSpan.FromSeconds(20) });
        // The way back is open until the last silo is upgraded.
        foreach (var silo in cluster.Silos.SkipLast(1).Take(1))
        {
            await ReplaceAsync(silo, SiloVersion.Current, load);
            await ReplaceAsync(silo, released, load);
        }
        foreach (var silo in cluster.Silos)
            await ReplaceAsync(silo, SiloVersion.Current, load);
        if (cluster is EnsembleCluster ensemble)
            await ensemble.WaitUntilForwardingAsync();
        output.WriteLine(await load.VerifyAsync());
    }

    [Theory]
    [ClusteredModes]
    public async Task Upgrade_from_the_third_release_and_back_keeps_sessions_writes_and_reports(ClusterMode mode)
    {
        var released = (await ReleasedVersion.ThirdAsync()).Silo;
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts with { Version = released });
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { SessionTimeout = TimeSpan.FromSeconds(20) });
        await ReplaceAsync(cluster.Silos[0], SiloVersion.Current, load);
        // One silo of each version collects the reports of the others.
        foreach (var silo in cluster.Silos.Take(2))
        {
            await ExpectAsync(silo, ["top", "-o", "json"], static text => !text.Contains("silos are included"));
            await ExpectAsync(silo, ["status", "--all"], text => cluster.Silos.All(other => text.Contains(other.HostAndPort)));
        }
        foreach (var silo in cluster.Silos.Skip(1))
            await ReplaceAsync(silo, SiloVersion.Current, load);
        // Both versions support the same format levels, so the way back stays open.
        await ReplaceAsync(cluster.Silos[0], released, load);
        output.WriteLine(await load.VerifyAsync());

        // A silo that has just started can be missing from a report.
        static async Task ExpectAsync(SiloProcess silo, string[] command, Func<string, bool> isComplete)
        {
            ToolRun? run = null;
            await Wait.UntilAsync(
                async () => (run = await ToolRun.RunAsync(silo.HostAndPort, command)).ExitCode == 0 && isComplete(run.Text),
                () => $"{command[0]} on {silo.HostAndPort} fails or lacks a silo: {run?.Text}{run?.Error}");
        }
    }

    internal static async Task ReplaceAsync(SiloProcess silo, SiloVersion version, WriteLoad load)
    {
        Assert.Equal(0, await silo.TerminateAsync(s_maxStop));
        silo.Version = version;
        await silo.StartAgainAsync();
        await load.WaitUntilAllWriteAsync();
    }
}

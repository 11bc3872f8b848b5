using System.Net;
using Coordination.Cluster.Tests.Ensembles;
using Coordination.Cluster.Tests.Load;
using Coordination.Cluster.Tests.Upgrading;
using static Coordination.Cluster.Tests.UpgradeTests;

namespace Coordination.Cluster.Tests;

/// <summary>Like <see cref="UpgradeTests"/>, from the releases before the latest.</summary>
[Trait("Length", "release")]
[Trait("Part", "upgrades")]
public sealed class OlderUpgradeTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("0.1.0")]
    [InlineData("0.2.0")]
    public async Task Rolling_upgrade_and_downgrade_keep_sessions_and_writes(string version)
    {
        var released = await (version == "0.1.0" ? ReleasedVersion.FirstAsync() : ReleasedVersion.ThirdAsync());
        output.WriteLine(await RollWithOrleansClientsAsync(released, ClusterMode.Postgres));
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
        Assert.Equal(0, await cluster.Silos[0].TerminateAsync(Wait.Timeout));
        cluster.Silos[0].Version = SiloVersion.Current;
        await cluster.Silos[0].StartAgainAsync();
        await VersionReports.ExpectSessionsAsync(cluster, ports);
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
    [InlineData(ClusterMode.Standalone)]
    [InlineData(ClusterMode.Postgres)]
    [InlineData(ClusterMode.Ensemble)]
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
    [InlineData(ClusterMode.Postgres)]
    [InlineData(ClusterMode.Ensemble)]
    public async Task Upgrade_from_the_third_release_and_back_keeps_sessions_writes_and_reports(ClusterMode mode)
    {
        var released = (await ReleasedVersion.ThirdAsync()).Silo;
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts with { Version = released });
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { SessionTimeout = TimeSpan.FromSeconds(20) });
        await ReplaceAsync(cluster.Silos[0], SiloVersion.Current, load);
        await VersionReports.ExpectToolAsync(cluster);
        foreach (var silo in cluster.Silos.Skip(1))
            await ReplaceAsync(silo, SiloVersion.Reversible, load);
        await ReplaceAsync(cluster.Silos[0], released, load);
        output.WriteLine(await load.VerifyAsync());
    }

    [Fact]
    public async Task Third_release_is_upgraded_to_the_log_grain_and_can_return()
    {
        var released = (await ReleasedVersion.ThirdAsync()).Silo;
        var forwarding = SiloVersion.Reversible.With("--forward-writes", "true");
        await using var cluster = await PostgresCluster.StartAsync(ClusterOptions.LongTimeouts with { Version = released });
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { SessionTimeout = TimeSpan.FromSeconds(20) });
        foreach (var silo in cluster.Silos)
            await ReplaceAsync(silo, forwarding, load);
        await LogGrainTerms.FindWriterAsync(cluster.Silos);
        // The released silos replay the rows of terms, and one of them updates the checkpoint.
        foreach (var silo in cluster.Silos)
            await ReplaceAsync(silo, released, load);
        await load.VerifyAsync();
    }

    [Fact]
    public async Task Fourth_release_with_the_log_grain_is_upgraded_and_can_return() =>
        output.WriteLine(await RollWithOrleansClientsAsync(await ReleasedVersion.FourthAsync(), ClusterMode.LogGrain));

    [Fact]
    public async Task Standalone_silo_of_the_fourth_release_is_upgraded_and_can_return() =>
        output.WriteLine(await UpgradeStandaloneAndBackAsync((await ReleasedVersion.FourthAsync()).Silo, SiloVersion.Reversible));

    [Theory]
    [InlineData(ClusterMode.Postgres)]
    [InlineData(ClusterMode.Ensemble)]
    public async Task Upgrade_from_the_fourth_release_and_back_keeps_subscribers_and_reports(ClusterMode mode) =>
        output.WriteLine(await UpgradeAndBackAsync(mode, await ReleasedVersion.FourthAsync(), SiloVersion.Reversible));

    [Fact]
    public async Task Standalone_silo_of_the_fifth_release_is_upgraded_and_can_return() =>
        output.WriteLine(await UpgradeStandaloneAndBackAsync((await ReleasedVersion.FifthAsync()).Silo, SiloVersion.Current));

    [Theory]
    [InlineData(ClusterMode.Postgres)]
    [InlineData(ClusterMode.Ensemble)]
    public async Task Upgrade_from_the_fifth_release_and_back_keeps_subscribers_and_reports(ClusterMode mode) =>
        output.WriteLine(await UpgradeAndBackAsync(mode, await ReleasedVersion.FifthAsync(), SiloVersion.Current));

    [Fact]
    public async Task Standalone_silo_of_the_sixth_release_is_upgraded_and_can_return() =>
        output.WriteLine(await UpgradeStandaloneAndBackAsync((await ReleasedVersion.SixthAsync()).Silo, SiloVersion.Current));

    [Theory]
    [InlineData(ClusterMode.Postgres)]
    [InlineData(ClusterMode.Ensemble)]
    public async Task Upgrade_from_the_sixth_release_and_back_keeps_subscribers_and_reports(ClusterMode mode) =>
        output.WriteLine(await UpgradeAndBackAsync(mode, await ReleasedVersion.SixthAsync(), SiloVersion.Current));

    [Theory]
    [InlineData(ClusterMode.Standalone, "has format 2 of a newer version")]
    [InlineData(ClusterMode.Ensemble, "has format 2 of a newer version")]
    [InlineData(ClusterMode.LogGrain, "the log has format level 7")]
    public async Task Upgrade_begins_digests_which_the_fourth_release_rejects_without_harm(ClusterMode mode, string error)
    {
        var released = (await ReleasedVersion.FourthAsync()).Silo;
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts with { Version = released });
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { SessionTimeout = TimeSpan.FromSeconds(40) });
        foreach (var each in cluster.Silos)
            await ReplaceAsync(each, SiloVersion.Current, load);
        await LargeRows.WriteUntilDigestedAsync(cluster);

        var silo = cluster.Silos[0];
        await silo.KillAsync();
        silo.Version = released;
        silo.LaunchAgain();

        Assert.NotEqual(0, await silo.WaitForExitAsync(Wait.Timeout));
        Assert.Contains(error, silo.StandardError);
        silo.Version = SiloVersion.Current;
        await silo.StartAgainAsync();
        Assert.DoesNotContain("damaged", silo.Output);
        output.WriteLine(await load.VerifyAsync());
    }

    [Fact]
    public async Task Leader_of_the_second_release_replaces_a_damaged_or_lost_folder_as_advised()
    {
        const string Damaged = "If they serve clients with an earlier version", Lost = "A leader of an earlier version needs";
        var released = (await ReleasedVersion.SecondAsync()).Silo;
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts with { Version = released });
        var silo = ensemble.Silos[2];
        await ensemble.CreateAsync(0, "/kept");
        await silo.KillAsync();
        silo.Version = SiloVersion.Current;
        await silo.StartAgainAsync();
        await silo.KillAsync();
        File.WriteAllText(Path.Combine(silo.DataDirectory, "checkpoint.db"), "no database");
        var http = new IPEndPoint(IPAddress.Loopback, FreePort.Take());
        silo.Version = SiloVersion.Current.With("--http-port", $"{http.Port}");
        silo.LaunchAgain();
        await silo.ExpectOutputAsync("Answering only health checks");
        string message = "";
        await Wait.UntilAsync(
            async () => (message = await HealthPages.GetAsync(http, "/healthz/ready")).Contains(Damaged), () => message);

        await silo.KillAsync();
        Directory.Move(silo.DataDirectory, ensemble.PathOf("aside"));
        silo.LaunchAgain();
        await silo.ExpectOutputAsync("had another data folder");
        await ensemble.ReplaceAsAdvisedAsync(0, message, Damaged);
        Assert.Contains("kept", await silo.ListAsync());

        await silo.KillAsync();
        Directory.Delete(silo.DataDirectory, recursive: true);
        silo.Version = SiloVersion.Current.With("--auto-replace", "true");
        silo.LaunchAgain();
        await silo.ExpectOutputAsync(Lost);

        await ensemble.ReplaceAsAdvisedAsync(0, silo.Output, Lost);
        Assert.Contains("kept", await silo.ListAsync());
    }

    [Fact]
    public async Task Leader_explains_why_an_empty_server_of_the_fourth_release_cannot_join()
    {
        var released = (await ReleasedVersion.FourthAsync()).Silo;
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts);
        var silo = ensemble.Silos[2];
        await LargeRows.WriteUntilDigestedAsync(ensemble);
        await silo.KillAsync();
        Directory.Delete(silo.DataDirectory, recursive: true);
        silo.Version = released;
        silo.LaunchAgain();
        await silo.ExpectOutputAsync("had another data folder");

        var replacing = ensemble.OperateAsync(0, 0, "replace", "3");

        await Wait.UntilAsync(() => ensemble.Output.Contains("format level 7: upgrade it"), () => ensemble.Output);
        await silo.KillAsync();
        silo.Version = SiloVersion.Current;
        await silo.StartAgainAsync();
        await replacing;
        await ensemble.HealthyRolesAsync(0);
    }
}

using Coordination.Cluster.Tests.Load;
using Npgsql;

namespace Coordination.Cluster.Tests;

/// <summary>Silos of two versions in one cluster, which must not write entries that the older one cannot read.</summary>
[Trait("Length", "long")]
public sealed class FormatLevelTests(ITestOutputHelper output)
{
    private const string Raised = "Raised the format level of the log to 5, which all silos support";

    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);
    // The row of the older silo has no heartbeats. With a shorter lease, the others would declare it dead.
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(40);
    private static readonly Guid s_older = Guid.NewGuid();
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);
    // Supports only the first format level.
    private static readonly SiloVersion s_olderVersion = new(null, ["--format-level", "1"]);

    [Fact]
    public async Task Level_is_raised_when_the_last_older_silo_has_left()
    {
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions { Silos = 2, Lease = s_lease });
        foreach (var silo in cluster.Silos)
            await silo.TerminateAsync(TimeSpan.FromSeconds(30));
        // A cluster with the first level, and a silo that supports no later one.
        await ExecuteAsync(cluster, "UPDATE checkpoint_state SET format_level = 1");
        await ExecuteAsync(
            cluster,
            "INSERT INTO silo (identity, number, heartbeat, client_address, is_observer, format_level) "
            + $"VALUES ('{s_older}', 9, 0, '127.0.0.1:1', true, 1)");
        await cluster.Silos[0].StartAgainAsync();
        await using var client = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[0]);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.Equal(ErrorCode.Ok, (await client.CreateAsync("/of-both", null)).Error);
        Assert.DoesNotContain(Raised, cluster.Silos[0].Output, StringComparison.Ordinal);

        await ExecuteAsync(cluster, $"DELETE FROM silo WHERE identity = '{s_older}'");
        await Wait.UntilAsync(
            () => cluster.Silos[0].Output.Contains(Raised, StringComparison.Ordinal), s_maxWait, () => "the level is not raised");
        // A silo that starts now reads the level from the log.
        await cluster.Silos[1].StartAgainAsync();
        await using var other = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[1]);
        await other.SyncAsync("/");
        Assert.Equal(ErrorCode.Ok, (await other.ExistsAsync("/of-both")).Error);
    }

    [Theory]
    [InlineData(7)]
    [InlineData(6)]
    public async Task Ensemble_bootstraps_at_the_lowest_level_of_its_servers(int level)
    {
        await using var ensemble = await EnsembleCluster.StartAsync(
            ClusterOptions.LongTimeouts with { Arguments = silo => silo == 2 ? ["--format-level", $"{level}"] : [] });
        Assert.DoesNotContain("Raised the format level", ensemble.Output);

        var founder = ensemble.Silos[0];
        await founder.KillAsync();
        founder.Version = SiloVersion.Current.With("--format-level", "5");
        founder.LaunchAgain();

        Assert.Equal(1, await founder.WaitForExitAsync(s_maxWait));
        Assert.Contains($"the log has format level {level}, which is above --format-level 5", founder.StandardError);
    }

    [Fact]
    public async Task Silo_does_not_start_with_an_unsupported_level()
    {
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions { Silos = 1 });
        await cluster.Silos[0].TerminateAsync(TimeSpan.FromSeconds(30));
        await ExecuteAsync(cluster, "UPDATE checkpoint_state SET format_level = 8");
        cluster.Silos[0].LaunchAgain();
        Assert.Equal(1, await cluster.Silos[0].WaitForExitAsync(s_maxWait));
        string line = Assert.Single(cluster.Silos[0].StandardError.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.Contains("the log has format level 8; this version supports levels up to 7", line, StringComparison.Ordinal);
        Assert.Equal(0, await DatabaseQuery.CountSilosAsync(cluster));
    }

    [Fact]
    public async Task Silos_of_two_versions_serve_together_during_an_upgrade()
    {
        await using var cluster = await PostgresCluster.StartAsync(ClusterOptions.LongTimeouts with { Version = s_olderVersion });
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { SessionTimeout = s_timeout });
        foreach (var silo in cluster.Silos)
        {
            Assert.DoesNotContain(cluster.Silos, other => other.Output.Contains(Raised, StringComparison.Ordinal));
            await silo.TerminateAsync(s_maxWait);
            silo.Version = SiloVersion.Current;
            await silo.StartAgainAsync();
            await load.WaitUntilAllWriteAsync();
        }
        await Wait.UntilAsync(
            () => cluster.Silos.Any(silo => silo.Output.Contains(Raised, StringComparison.Ordinal)), s_maxWait,
            () => "the level is not raised");
        output.WriteLine(await load.VerifyAsync());
    }

    [Fact]
    public async Task Older_silo_can_return_until_all_silos_are_upgraded()
    {
        await using var cluster = await PostgresCluster.StartAsync(
            new ClusterOptions { Version = s_olderVersion, Silos = 2 });
        await using var client = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[1]);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.True((await client.CreateAsync("/of-the-older", null)).IsOk);
        // An upgrade and a downgrade of one silo, as in a trial of a new version.
        foreach (var version in (SiloVersion[])[SiloVersion.Current, s_olderVersion, SiloVersion.Current])
        {
            await cluster.Silos[0].TerminateAsync(s_maxWait);
            cluster.Silos[0].Version = version;
            await cluster.Silos[0].StartAgainAsync();
            await using var there = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[0]);
            await there.SyncAsync("/");
            Assert.True((await there.ExistsAsync("/of-the-older")).IsOk);
        }
        await cluster.Silos[1].TerminateAsync(s_maxWait);
        await Wait.UntilAsync(
            () => cluster.Silos[0].Output.Contains(Raised, StringComparison.Ordinal), s_maxWait,
            () => "the level is not raised");
        cluster.Silos[1].LaunchAgain();
        Assert.Equal(1, await cluster.Silos[1].WaitForExitAsync(s_maxWait));
        Assert.Contains(
            "the log has format level 5, which is above --format-level 1", cluster.Silos[1].StandardError,
            StringComparison.Ordinal);
    }

    private static async Task ExecuteAsync(PostgresCluster cluster, string text)
    {
        var settings = new NpgsqlConnectionStringBuilder(cluster.Database.ConnectionString) { SearchPath = cluster.Name };
        await using var connection = new NpgsqlConnection(settings.ConnectionString);
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(text, connection);
        await command.ExecuteNonQueryAsync();
    }
}

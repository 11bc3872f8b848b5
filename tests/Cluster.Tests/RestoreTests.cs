using System.Text;

namespace Coordination.Cluster.Tests;

/// <summary>The database is restored without some acknowledged writes, which the silos have already applied.</summary>
[Trait("Length", "long")]
public sealed class RestoreTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Silos_detect_a_restored_database()
    {
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions { Lease = s_lease });
        await CreateAsync(cluster, "/kept");
        await cluster.Database.StopAsync();
        cluster.Database.Keep();
        await cluster.Database.StartAgainAsync();
        await cluster.WaitUntilReadyAsync();
        await CreateAsync(cluster, "/lost");
        using var stopping = new CancellationTokenSource();
        var readers = cluster.Silos.Select(silo => new LostZnodeReader(silo.ClientEndPoint, "/lost", stopping.Token)).ToList();
        await Task.WhenAll(readers.Select(reader => reader.HasRead.WaitAsync(s_maxWait)));

        await cluster.Database.StopAsync();
        cluster.Database.Restore();
        // After the lease, no silo serves clients until it has checked the log.
        await Task.Delay(s_lease);
        long restored = Environment.TickCount64;
        await cluster.Database.StartAgainAsync();
        await ExpectAllEndAndRestartAsync(cluster);
        await stopping.CancelAsync();
        foreach (var reader in readers)
        {
            long late = await reader.LastSeen.WaitAsync(s_maxWait) - restored;
            Assert.True(late <= 0, $"what was lost was shown to who asked {late} ms after the restore");
        }
        await VerifyAsync(cluster);
    }

    [Fact]
    public async Task Paused_silo_detects_a_restored_database()
    {
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions { Silos = 2, Lease = s_lease });
        await CreateAsync(cluster, "/kept");
        await cluster.Database.StopAsync();
        cluster.Database.Keep();
        await cluster.Database.StartAgainAsync();
        await cluster.WaitUntilReadyAsync();
        await CreateAsync(cluster, "/lost");

        // When the paused silo continues, the log is longer than what it has applied.
        cluster.Silos[0].Pause();
        await cluster.Database.StopAsync();
        cluster.Database.Restore();
        await cluster.Database.StartAgainAsync();
        Assert.Equal(1, await cluster.Silos[1].WaitForExitAsync(s_maxWait));
        await cluster.Silos[1].StartAgainAsync();
        await using (var client = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[1]))
        {
            for (int i = 0; i < 100; i++)
                Assert.True((await client.CreateAsync($"/other-{i}", null)).IsOk);
        }
        cluster.Silos[0].Continue();
        Assert.Equal(1, await cluster.Silos[0].WaitForExitAsync(s_maxWait));
        await cluster.Silos[0].StartAgainAsync();
        await VerifyAsync(cluster);
    }

    [Fact]
    public async Task Silos_detect_a_standby_without_the_last_rows()
    {
        PostgresServer? standby = null;
        try
        {
            // Disposed by the cluster.
            var database = await PostgresServer.StartAsync();
            standby = await PostgresServer.StartStandbyAsync(database);
            await using var cluster = await PostgresCluster.StartAsync(
                new ClusterOptions
                {
                    Lease = s_lease,
                    ConnectionString = (_, _) => $"Host=127.0.0.1:{database.Port},127.0.0.1:{standby.Port};"
                        + "Username=coordination;Database=postgres;Target Session Attributes=primary",
                },
                database);
            await CreateAsync(cluster, "/kept");
            await standby.CatchUpWithAsync(database);
            await standby.StopFollowingAsync();
            await CreateAsync(cluster, "/lost");
            await database.KillAsync();
            await standby.PromoteAsync();
            await ExpectAllEndAndRestartAsync(cluster);
            await VerifyAsync(cluster);
        }
        finally
        {
            if (standby is not null)
                await standby.DisposeAsync();
        }
    }

    private static async Task CreateAsync(PostgresCluster cluster, string path)
    {
        await using var client = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[0]);
        Assert.True((await client.CreateAsync(path, Encoding.ASCII.GetBytes(path))).IsOk);
        foreach (var endPoint in cluster.EndPoints)
        {
            await using var reader = await RawZooKeeperClient.ConnectAsync(endPoint);
            await reader.SyncAsync("/");
            Assert.True((await reader.ExistsAsync(path)).IsOk);
        }
    }

    private async Task ExpectAllEndAndRestartAsync(PostgresCluster cluster)
    {
        foreach (var silo in cluster.Silos)
        {
            Assert.Equal(1, await silo.WaitForExitAsync(s_maxWait));
            Assert.Contains("LogHistoryChangedException", silo.Output, StringComparison.Ordinal);
            output.WriteLine($"{silo.HostAndPort} has ended");
            await silo.StartAgainAsync();
        }
    }

    private static async Task VerifyAsync(PostgresCluster cluster)
    {
        foreach (var endPoint in cluster.EndPoints)
        {
            await using var client = await RawZooKeeperClient.ConnectAsync(endPoint);
            var kept = await client.GetDataAsync("/kept");
            Assert.True(
                kept.IsOk && kept.Value.Data.AsSpan().SequenceEqual("/kept"u8), $"{endPoint} has not got what was kept");
            Assert.True(
                (await client.ExistsAsync("/lost")).Error == ErrorCode.NoNode, $"{endPoint} shows what was lost");
            Assert.True((await client.CreateAsync("/after-", null, CreateMode.PersistentSequential)).IsOk);
        }
    }
}

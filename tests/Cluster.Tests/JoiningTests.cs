using System.Diagnostics;
using Coordination.Cluster.Tests.Load;
using Npgsql;

namespace Coordination.Cluster.Tests;

/// <summary>Silos join and leave under load.</summary>
[Trait("Length", "long")]
public sealed class JoiningTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_longLease = TimeSpan.FromSeconds(60);

    /// <summary>Like pg_dump, the test holds a read lock on all tables.</summary>
    [Fact]
    public async Task Silo_joins_during_a_backup()
    {
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions { Silos = 1 });
        string tables = await DatabaseQuery.QueryAsync<string>(
            cluster.Database,
            $"SELECT string_agg(format('%I.%I', schemaname, tablename), ', ') FROM pg_tables WHERE schemaname = '{cluster.Name}'");
        await using var backup = new NpgsqlConnection(cluster.Database.ConnectionString);
        await backup.OpenAsync();
        await using var transaction = await backup.BeginTransactionAsync();
        await using (var reading = new NpgsqlCommand($"LOCK TABLE {tables} IN ACCESS SHARE MODE", backup))
            await reading.ExecuteNonQueryAsync();
        var second = await cluster.AddSiloAsync();
        await using var writer = await RawZooKeeperClient.ConnectAsync(second.ClientEndPoint);
        Assert.True((await writer.CreateAsync("/during-a-backup", null)).IsOk);
        await using var reader = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[0]);
        await reader.SyncAsync("/");
        Assert.True((await reader.ExistsAsync("/during-a-backup")).IsOk);
    }

    [Theory]
    [ClusteredModes]
    public Task Silos_join_and_leave_under_load(ClusterMode mode) => Timing.RepeatOnceAsync(async () =>
    {
        // Longer than the test, so that no lease expires.
        await using var cluster = await TestCluster.StartAsync(mode, new ClusterOptions { Silos = 2, Lease = s_longLease });
        var addresses = cluster.EndPoints.ToList();
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { ClientsPerSilo = 3, Servers = addresses });
        addresses.Add((await cluster.AddSiloAsync()).ClientEndPoint);
        await load.WaitUntilAllWriteAsync();
        await ExpectSilosAsync(cluster, 3);

        // A client that ends together with its silo.
        await using var dead = await cluster.ConnectAsync(0, new ConnectParameters { SessionTimeout = s_timeout });
        long lastAsked = Stopwatch.GetTimestamp();
        await dead.CreateAsync("/dead", null, CreateMode.Ephemeral);
        Assert.Equal(0, await cluster.Silos[0].TerminateAsync(Wait.Timeout));
        if (cluster is PostgresCluster shared)
            Assert.Equal(2, await DatabaseQuery.CountSilosAsync(shared));
        await load.WaitUntilAllWriteAsync();

        // The other silos own its sessions as soon as it has left.
        await using var client = await cluster.ConnectAsync(2);
        await client.SyncAsync("/");
        await Wait.UntilAsync(async () => (await client.ExistsAsync("/dead")).Error == ErrorCode.NoNode);
        var gone = Stopwatch.GetElapsedTime(lastAsked);
        Assert.True(gone >= s_timeout, $"an ephemeral was deleted {gone} after its client's last request");

        await cluster.Silos[0].StartAgainAsync();
        Assert.Equal(0, await cluster.Silos[1].TerminateAsync(Wait.Timeout));
        output.WriteLine(await load.VerifyAsync([cluster.Silos[0], cluster.Silos[2]]));
        Timing.ExpectAtMost(gone, s_longLease / 2);
    });

    /// <summary>The first byte of a session id depends on the number of its silo, and there can be more silos than
    /// values.</summary>
    [Fact]
    public async Task Session_ids_are_unique_with_more_silos_than_first_bytes()
    {
        const int firstBytes = 254;
        // The inserted silos send no heartbeats, and must keep their numbers until the last one has started.
        await using var cluster = await PostgresCluster.StartAsync(
            new ClusterOptions { Silos = 1, Lease = TimeSpan.FromMinutes(3) });
        Assert.Equal(firstBytes - 1, await DatabaseQuery.QueryAsync<long>(
            cluster.Database,
            $"""
            WITH entered AS (
              INSERT INTO "{cluster.Name}".silo
                (identity, number, heartbeat, client_address, lease_ms, sync_limit_ms, max_log_silence_ms, options)
              SELECT gen_random_uuid(), n, 0, '127.0.0.1:' || 2000 + n, lease_ms, sync_limit_ms, max_log_silence_ms, options
              FROM "{cluster.Name}".silo, generate_series(2, {firstBytes}) AS n
              RETURNING number)
            SELECT count(*) FROM entered
            """));
        var last = await cluster.AddSiloAsync();
        await using var atFirst = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[0]);
        await using var atLast = await RawZooKeeperClient.ConnectAsync(last.ClientEndPoint);
        Assert.Equal(1, atFirst.SessionId >> 56);
        Assert.Equal(1, atLast.SessionId >> 56);
        Assert.NotEqual(atFirst.SessionId, atLast.SessionId);
        Assert.Equal(ErrorCode.Ok, (await atLast.CreateAsync("/last", null, CreateMode.Ephemeral)).Error);
        await atFirst.SyncAsync("/");
        Assert.Equal(atLast.SessionId, (await atFirst.ExistsAsync("/last")).Value.EphemeralOwner);
    }

    // A server that joins an ensemble votes once it has caught up.
    private static Task ExpectSilosAsync(ITestCluster cluster, int count) => Wait.UntilAsync(
        async () => cluster is PostgresCluster shared
            ? await DatabaseQuery.CountSilosAsync(shared) == count
            : (await SiloCommands.MonitorAsync(cluster.EndPoints[await cluster.FindLeaderAsync()]))["zk_quorum_size"] == $"{count}",
        $"{count} silos");
}

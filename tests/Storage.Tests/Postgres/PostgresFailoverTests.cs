using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

/// <summary>A primary that stops responding, without closing a connection, while its standby is promoted.</summary>
[Trait("Length", "long")]
public sealed class PostgresFailoverTests
{
    private static readonly TimeSpan s_maxOutage = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Promoted_standby_is_used_when_the_primary_hangs(bool isStandbyFirst) => Timing.RepeatOnceAsync(async () =>
    {
        await using var primary = await PostgresServer.StartAsync();
        await using var standby = await PostgresServer.StartStandbyAsync(primary);
        int[] ports = isStandbyFirst ? [standby.Port, primary.Port] : [primary.Port, standby.Port];
        await ExpectShortOutageAsync(
            primary, standby,
            $"Host=127.0.0.1:{ports[0]},127.0.0.1:{ports[1]};Username=coordination;Database=postgres;"
                + "Target Session Attributes=primary",
            () => { });
    });

    [Fact]
    public Task Pooled_connections_that_hang_are_replaced_behind_one_address() => Timing.RepeatOnceAsync(async () =>
    {
        await using var primary = await PostgresServer.StartAsync();
        await using var standby = await PostgresServer.StartStandbyAsync(primary);
        await using var proxy = new TcpProxy(new IPEndPoint(IPAddress.Loopback, primary.Port));
        await ExpectShortOutageAsync(
            primary, standby, $"Host=127.0.0.1;Port={proxy.EndPoint.Port};Username=coordination;Database=postgres",
            () => proxy.Redirect(new IPEndPoint(IPAddress.Loopback, standby.Port)));
    });

    [Fact]
    public Task Heartbeat_that_times_out_after_a_search_keeps_its_result() => Timing.RepeatOnceAsync(async () =>
    {
        await using var primary = await PostgresServer.StartAsync();
        // Each search connects to it twice: for a login that gets no response, and to find out that it is reachable.
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        await using var database = await PostgresDatabase.OpenAsync(
            $"Host={frozen.LocalEndpoint},127.0.0.1:{primary.Port};Username=coordination;Database=postgres;SSL Mode=Disable",
            "cluster", Genesis.State, Genesis.Znodes(), default);
        var silo = new SiloEntry(Guid.NewGuid(), "127.0.0.1:2181", SiloRole.Participant, LogFormat.InitialLevel);
        await database.Silos.RegisterAsync(silo, default);
        CountNewSearches();

        await TimeOutAsync();
        Assert.Equal(0, CountNewSearches());
        await TimeOutAsync();
        Assert.Equal(1, CountNewSearches());
        Assert.True(await database.Silos.SendHeartbeatAsync(silo.Identity, default));
        Assert.Equal(0, CountNewSearches());

        async Task TimeOutAsync()
        {
            await using var holder = new NpgsqlConnection(primary.ConnectionString + ";Pooling=false");
            await holder.OpenAsync();
            await using (var hold = new NpgsqlCommand("BEGIN; LOCK cluster.silo", holder))
                await hold.ExecuteNonQueryAsync();
            await using var waits = new NpgsqlCommand("SELECT EXISTS (SELECT FROM pg_locks WHERE NOT granted)", holder);
            using var timeout = new CancellationTokenSource();
            var heartbeat = database.Silos.SendHeartbeatAsync(silo.Identity, timeout.Token);
            await Wait.UntilAsync(async () => heartbeat.IsCompleted || await waits.ExecuteScalarAsync() is true);
            await timeout.CancelAsync();
            var failure = await Record.ExceptionAsync(() => heartbeat);
            if (failure is LogUnavailableException)
                throw new TimingException($"the heartbeat has failed before its cancellation: {failure.Message}");
            Assert.IsAssignableFrom<OperationCanceledException>(failure);
        }

        int CountNewSearches()
        {
            int count = 0;
            for (; frozen.Pending(); count++)
                frozen.AcceptSocket().Dispose();
            return count / 2;
        }
    });

    private static async Task ExpectShortOutageAsync(
        PostgresServer primary, PostgresServer standby, string connectionString, Action redirect)
    {
        await using var database = await PostgresDatabase.OpenAsync(
            connectionString, "cluster", Genesis.State, Genesis.Znodes(), default);
        var silo = new SiloEntry(Guid.NewGuid(), "127.0.0.1:2181", SiloRole.Participant, LogFormat.InitialLevel);
        await database.Silos.RegisterAsync(silo, default);
        var tail = await database.Log.AppendAsync(default, "one");
        // Several connections of the pool, which are all idle when the primary freezes.
        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => database.Log.ReadTailAsync(default).AsTask()));
        Assert.Equal(tail, await database.Commits.WaitForCommitAsync(1, 1, default));
        await standby.CatchUpWithAsync(primary);

        primary.Pause();
        await standby.PromoteAsync();
        redirect();
        var promoted = Stopwatch.StartNew();
        var row = LogRows.After(tail, "two");
        var outages = await Task.WhenAll(
            // The row that skips epochs takes its place.
            UntilDoneAsync("append", async () => Assert.False(await database.Log.AppendAsync(row, tail))),
            UntilDoneAsync("read of the tail", async () => await database.Log.ReadTailAsync(default)),
            UntilDoneAsync(
                "wait for a commit", async () => Assert.Equal(tail, await database.Commits.WaitForCommitAsync(1, 1, default))),
            UntilDoneAsync("heartbeat", async () => Assert.True(await database.Silos.SendHeartbeatAsync(silo.Identity, default))));
        await database.Log.AppendAsync(await database.Log.ReadTailAsync(default), "two");
        Assert.Equal(["one", "two"], (await database.Log.ReadAllAsync()).Where(static kept => kept.Position != 2).Texts());
        foreach (var (operation, length) in outages)
            Timing.ExpectAtMost(length, s_maxOutage, operation);

        async Task<(string Operation, TimeSpan Length)> UntilDoneAsync(string operation, Func<Task> run)
        {
            while (true)
            {
                try
                {
                    await Task.Run(run).WaitAsync(s_timeout);
                    return (operation, promoted.Elapsed);
                }
                catch (Exception failure) when (failure is LogUnavailableException or LogOutcomeUnknownException)
                {
                    await Task.Delay(50);
                }
            }
        }
    }
}

using System.Diagnostics;
using System.Net;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

/// <summary>A primary that stops responding, without closing a connection, while its standby is promoted.</summary>
[Trait("Length", "long")]
public sealed class PostgresFailoverTests : IAsyncLifetime
{
    private static readonly TimeSpan s_maxOutage = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    private PostgresServer _primary = null!;
    private PostgresServer _standby = null!;

    public async Task InitializeAsync()
    {
        _primary = await PostgresServer.StartAsync();
        _standby = await PostgresServer.StartStandbyAsync(_primary);
    }

    public async Task DisposeAsync()
    {
        await _primary.DisposeAsync();
        await _standby.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Promoted_standby_is_used_when_the_primary_hangs(bool isStandbyFirst)
    {
        int[] ports = isStandbyFirst ? [_standby.Port, _primary.Port] : [_primary.Port, _standby.Port];
        await ExpectShortOutageAsync(
            $"Host=127.0.0.1:{ports[0]},127.0.0.1:{ports[1]};Username=coordination;Database=postgres;"
                + "Target Session Attributes=primary",
            () => { });
    }

    [Fact]
    public async Task Pooled_connections_that_hang_are_replaced_behind_one_address()
    {
        await using var proxy = new TcpProxy(new IPEndPoint(IPAddress.Loopback, _primary.Port));
        await ExpectShortOutageAsync(
            $"Host=127.0.0.1;Port={proxy.EndPoint.Port};Username=coordination;Database=postgres",
            () => proxy.Redirect(new IPEndPoint(IPAddress.Loopback, _standby.Port)));
    }

    private async Task ExpectShortOutageAsync(string connectionString, Action redirect)
    {
        await using var database = await PostgresDatabase.OpenAsync(
            connectionString, "cluster", Genesis.State, Genesis.Znodes(), default);
        var silo = new SiloEntry(Guid.NewGuid(), "127.0.0.1:2181", SiloRole.Participant, LogFormat.CurrentLevel);
        await database.Silos.RegisterAsync(silo, default);
        var tail = await database.Log.AppendAsync(default, "one");
        // Several connections of the pool, which are all idle when the primary freezes.
        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => database.Log.ReadTailAsync(default).AsTask()));
        await WaitForReplayAsync();

        _primary.Pause();
        await _standby.PromoteAsync();
        redirect();
        var promoted = Stopwatch.StartNew();
        var row = LogRows.After(tail, "two");
        var outages = await Task.WhenAll(
            UntilDoneAsync("append", async () => Assert.True(await database.Log.AppendAsync(row, tail))),
            UntilDoneAsync("read of the tail", async () => await database.Log.ReadTailAsync(default)),
            UntilDoneAsync("heartbeat", async () => Assert.True(await database.Silos.SendHeartbeatAsync(silo.Identity, default))));
        Assert.All(outages, outage => Assert.True(outage.Length < s_maxOutage, $"{outage}"));
        Assert.Equal(["one", "two"], (await database.Log.ReadAllAsync()).Texts());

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

    private async Task WaitForReplayAsync()
    {
        string written = await QueryAsync<string>(_primary, "SELECT pg_current_wal_lsn()::text");
        using var timeout = new CancellationTokenSource(s_timeout);
        while (!await QueryAsync<bool>(_standby, $"SELECT pg_last_wal_replay_lsn() >= '{written}'"))
            await Task.Delay(10, timeout.Token);
    }

    private static async Task<T> QueryAsync<T>(PostgresServer server, string text)
    {
        await using var connection = new NpgsqlConnection(server.ConnectionString + ";Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(text, connection);
        return (T)(await command.ExecuteScalarAsync())!;
    }
}

using System.Net;
using System.Net.Sockets;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Storage.Postgres;

namespace Coordination.Storage.Tests.Postgres;

/// <summary>New connections are slow, or get no response, while open ones are fast.</summary>
[Collection("PostgreSQL")]
[Trait("Length", "long")]
public sealed class SlowLoginTests(PostgresFixture fixture) : IAsyncLifetime
{
    // That of the default lease.
    private static readonly TimeSpan s_heartbeatTimeout = TimeSpan.FromSeconds(2.5);

    private readonly string _cluster = $"slow_{Guid.NewGuid():N}";
    private readonly SiloEntry _silo = new(Guid.NewGuid(), "127.0.0.1:2181", SiloRole.Participant, LogFormat.InitialLevel);
    private readonly TcpProxy _proxy = new(new IPEndPoint(IPAddress.Loopback, fixture.Server.Port));

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _proxy.DisposeAsync();

    [Theory]
    [InlineData(3.2, "", false)]
    [InlineData(6, "Timeout=30", false)]
    [InlineData(6, "Timeout=30", true)]
    public async Task Silo_works_again_although_logins_outlast_a_heartbeat(double seconds, string settings, bool hasSecondHost)
    {
        string hosts = hasSecondHost ? $"127.0.0.1:{FreePort.Take()},{_proxy.EndPoint}" : $"{_proxy.EndPoint}";
        await using var database = await OpenAsync($"Host={hosts};{settings}");
        _proxy.ConnectDelay = TimeSpan.FromSeconds(seconds);
        _proxy.Cut();

        await UntilEachTaskWorksAsync(database);

        // The connection stays, so that the next heartbeats need no login.
        await Wait.UntilAsync(() => TryHeartbeatAsync(database));
        _proxy.ConnectDelay = Timeout.InfiniteTimeSpan;
        for (int i = 0; i < 3; i++)
            Assert.True(await database.Silos.SendHeartbeatAsync(_silo.Identity, default));
    }

    [Fact]
    public async Task Long_timeout_does_not_delay_a_failover()
    {
        await using var database = await OpenAsync($"Host={_proxy.EndPoint};Timeout=1000");
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        _proxy.Redirect((IPEndPoint)frozen.LocalEndpoint);
        _proxy.Cut();
        var working = UntilEachTaskWorksAsync(database);
        // One login for each task.
        using var first = await Wait.ForAsync(frozen.AcceptSocketAsync());
        using var second = await Wait.ForAsync(frozen.AcceptSocketAsync());
        using var third = await Wait.ForAsync(frozen.AcceptSocketAsync());

        _proxy.Redirect(new IPEndPoint(IPAddress.Loopback, fixture.Server.Port));

        await Wait.ForAsync(working);
    }

    [Fact]
    public async Task Login_that_loses_the_race_is_closed()
    {
        await using var connections = PostgresConnections.To(ConnectionString($"Host={_proxy.EndPoint};Timeout=1000"), _cluster);
        using var held = new TcpListener(IPAddress.Loopback, 0);
        held.Start();
        _proxy.Redirect((IPEndPoint)held.LocalEndpoint);
        var opening = connections.Silos.OpenConnectionAsync().AsTask();
        using var loser = await Wait.ForAsync(held.AcceptTcpClientAsync());
        _proxy.Redirect(new IPEndPoint(IPAddress.Loopback, fixture.Server.Port));
        int winner;
        await using (var connection = await Wait.ForAsync(opening))
            winner = connection.ProcessID;

        using var server = new TcpClient();
        await server.ConnectAsync(IPAddress.Loopback, fixture.Server.Port);
        await Wait.ForAsync(Task.WhenAny(
            loser.GetStream().CopyToAsync(server.GetStream()), server.GetStream().CopyToAsync(loser.GetStream())));

        await using var next = await connections.Silos.OpenConnectionAsync();
        Assert.Equal(winner, next.ProcessID);
    }

    [Fact]
    public async Task Long_timeout_does_not_delay_a_stop()
    {
        var database = await OpenAsync($"Host={_proxy.EndPoint};Timeout=1000");
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        await Wait.UntilAsync(async () =>
        {
            // The connections for notices are open, so the next login is that of the append.
            database.Notices.Announce(1);
            return await database.Notices.WaitAsync(Wait.Short, default) == 1;
        });
        _proxy.Redirect((IPEndPoint)frozen.LocalEndpoint);
        var appending = Task.Run(() => database.Log.AppendAsync(default, "one"));
        using var login = await Wait.ForAsync(frozen.AcceptSocketAsync());

        await Wait.ForAsync(Task.Run(() => database.DisposeAsync().AsTask()));

        await Assert.ThrowsAsync<LogUnavailableException>(() => appending);
    }

    private static async Task<bool> SucceedsAsync(Func<Task> run)
    {
        try
        {
            await Task.Run(run);
            return true;
        }
        catch (Exception e) when (e is LogUnavailableException or LogOutcomeUnknownException or OperationCanceledException)
        {
            return false;
        }
    }

    private Task UntilEachTaskWorksAsync(PostgresDatabase database)
    {
        var row = LogRows.After(default, "one");
        return Task.WhenAll(
            Wait.UntilAsync(() => TryHeartbeatAsync(database)),
            Wait.UntilAsync(() => SucceedsAsync(() => database.Log.ReadTailAsync(default).AsTask())),
            Wait.UntilAsync(() => SucceedsAsync(async () => Assert.True(await database.Log.AppendAsync(row, default)))));
    }

    private Task<bool> TryHeartbeatAsync(PostgresDatabase database) => SucceedsAsync(async () =>
    {
        using var timeout = new CancellationTokenSource(s_heartbeatTimeout);
        Assert.True(await database.Silos.SendHeartbeatAsync(_silo.Identity, timeout.Token));
    });

    private string ConnectionString(string settings) => $"{fixture.Server.ConnectionString};{settings}";

    private async Task<PostgresDatabase> OpenAsync(string settings)
    {
        var database = await PostgresDatabase.OpenAsync(
            ConnectionString(settings), _cluster, Genesis.State, Genesis.Znodes(), default);
        await database.Silos.RegisterAsync(_silo, default);
        return database;
    }
}

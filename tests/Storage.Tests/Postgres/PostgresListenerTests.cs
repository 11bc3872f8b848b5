using System.Net;
using Coordination.Engine.Checkpoint;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

[Collection("PostgreSQL")]
[Trait("Needs", "PostgreSQL")]
public sealed class PostgresListenerTests(PostgresFixture fixture) : IAsyncLifetime
{
    // No test waits for it.
    private static readonly TimeSpan s_forever = TimeSpan.FromHours(1);

    private readonly string _cluster = $"listener {Guid.NewGuid():N}";
    private readonly TcpProxy _proxy = new(new IPEndPoint(IPAddress.Loopback, fixture.Server.Port));
    private PostgresDatabase _sender = null!;
    private PostgresDatabase _receiver = null!;

    public async ValueTask InitializeAsync()
    {
        _sender = await OpenAsync(fixture.Server.ConnectionString);
        var settings = new NpgsqlConnectionStringBuilder(fixture.Server.ConnectionString) { Port = _proxy.EndPoint.Port };
        _receiver = await OpenAsync(settings.ConnectionString);
        // Rows can have been announced before LISTEN, so this wait is short.
        Assert.Equal(0, await WaitAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await Wait.ForAsync(_receiver.DisposeAsync().AsTask());
        await _sender.DisposeAsync();
        await _proxy.DisposeAsync();
    }

    [Fact]
    public async Task Notice_arrives_once_after_a_timeout_and_a_cancellation()
    {
        using var timeout = new CancellationTokenSource(Wait.Short);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _receiver.Notices.WaitAsync(s_forever, timeout.Token));
        Assert.Equal(0, await _receiver.Notices.WaitAsync(Wait.Short, default));
        _sender.Notices.Announce(7);
        Assert.Equal(7, await WaitAsync());
        Assert.Equal(0, await _receiver.Notices.WaitAsync(Wait.Short, default));
    }

    [Fact]
    public async Task Waits_are_short_while_notices_are_lost()
    {
        var waiting = WaitAsync();
        _proxy.Refuse();
        Assert.Equal(0, await waiting);
        Assert.Equal(0, await WaitAsync());

        _proxy.Restore();
        await Wait.UntilAsync(async () =>
        {
            _sender.Notices.Announce(7);
            return await _receiver.Notices.WaitAsync(Wait.Short, default) == 7;
        });
    }

    [Fact]
    public async Task Pending_wait_does_not_block_the_close_of_a_silent_connection()
    {
        await using var connection = new NpgsqlConnection(
            new NpgsqlConnectionStringBuilder(fixture.Server.ConnectionString) { Port = _proxy.EndPoint.Port, Pooling = false }
                .ConnectionString);
        await connection.OpenAsync();
        var listener = await PostgresListener.OpenAsync(_ => Task.FromResult(connection));
        Assert.Equal(0, await listener.WaitAsync(Wait.Short, default));
        _proxy.Silence();
        await listener.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(System.Data.ConnectionState.Closed, connection.State);
    }

    private Task<long> WaitAsync() => Wait.ForAsync(_receiver.Notices.WaitAsync(s_forever, default));

    private Task<PostgresDatabase> OpenAsync(string connectionString) =>
        PostgresDatabase.OpenAsync(connectionString, _cluster, Genesis.State, Genesis.Znodes(), default);
}

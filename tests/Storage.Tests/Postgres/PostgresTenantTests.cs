using System.Data.Common;
using System.Net;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

/// <summary>A silo with an ordinary role, in a database that it shares with others.</summary>
[Collection("PostgreSQL")]
[Trait("Needs", "PostgreSQL")]
public sealed class PostgresTenantTests(PostgresFixture fixture) : IAsyncLifetime
{
    private const int SyncLength = 5;

    private readonly string _role = $"tenant_{Guid.NewGuid():N}";
    private readonly SiloEntry _silo = new(Guid.NewGuid(), "127.0.0.1:2181", SiloRole.Participant, LogFormat.InitialLevel);
    private readonly NpgsqlDataSource _administrator = NpgsqlDataSource.Create(fixture.Server.ConnectionString);
    private LogTail _tail;

    private string Login => $"{fixture.Server.ConnectionString};Username={_role}";

    public async ValueTask InitializeAsync() =>
        await QueryAsync(_administrator, $"CREATE ROLE {_role} LOGIN PASSWORD 'old'; GRANT CREATE ON DATABASE postgres TO {_role}");

    public async ValueTask DisposeAsync() => await _administrator.DisposeAsync();

    [Fact]
    public async Task Concurrent_work_stays_within_the_documented_connections()
    {
        await using var database = await OpenAsync(Login);

        await WorkAsync(database, concurrency: 50);

        Assert.InRange((await ReadSessionsAsync()).Length, 1, PostgresConnections.Max);
        Assert.Equal(9, PostgresConnections.Max);
    }

    [Fact]
    public async Task Rejected_connection_leaves_the_working_ones_open()
    {
        await using var database = await OpenAsync(Login);
        int[] sessions = await ReadSessionsAsync();
        await QueryAsync(_administrator, $"ALTER ROLE {_role} CONNECTION LIMIT 0");

        // The second caller is rejected, and waits for the connection of the first.
        Task<object?> second;
        await using (await database.OrleansSource.OpenConnectionAsync())
        {
            second = QueryAsync(database.OrleansSource, "SELECT pg_backend_pid()");
            await Wait.UntilAsync(() => fixture.Server.Output.Contains($"too many connections for role \"{_role}\""));
        }
        Assert.Contains((int)(await second)!, sessions);
        await WorkAsync(database, concurrency: 1);

        Assert.Equal(sessions, await ReadSessionsAsync());
    }

    [Theory]
    [InlineData("grüß密码")]
    [InlineData("密码！～ａ￥\u3000\u00a0\u2009\u202f\u00b5\u00b4¹²³ªº¼½¾…№™")]
    [InlineData("an emoji prevents the normalization of ！ \U0001f600")]
    public async Task Password_with_special_characters_logs_in(string password)
    {
        await QueryAsync(_administrator, $"ALTER ROLE {_role} PASSWORD '{password}'");
        await fixture.Server.RequirePasswordAsync(_role);
        await Wait.UntilAsync(async () => await Record.ExceptionAsync(async () =>
            await (await OpenAsync($"{Login};Password=wrong！")).DisposeAsync()) is DatabaseException);

        await using var database = await OpenAsync($"{Login};Password={password}");

        await WorkAsync(database, concurrency: 5);
    }

    [Fact]
    public async Task Password_in_a_file_changes_without_a_restart()
    {
        using var folder = new TemporaryDirectory();
        string file = folder.Combine("pgpass");
        await File.WriteAllTextAsync(file, $"*:*:*:{_role}:old\n");
        await fixture.Server.RequirePasswordAsync(_role);
        await using var database = await OpenAsync($"{Login};Passfile={file}");

        await QueryAsync(_administrator, $"ALTER ROLE {_role} PASSWORD 'new:one'");
        await WorkAsync(database, concurrency: 5);
        await QueryAsync(
            _administrator, $"SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity WHERE usename = '{_role}'");
        var failure = await Assert.ThrowsAsync<LogUnavailableException>(() => database.Log.ReadTailAsync(default).AsTask());
        Assert.Contains("password authentication failed", failure.Message);
        await File.WriteAllTextAsync(file, $"*:*:*:{_role}:new\\:one\r\n");

        await WorkAsync(database, concurrency: 5);
    }

    [Theory]
    [InlineData("UPDATE checkpoint_state SET flushes = flushes + 1")]
    [InlineData("UPDATE silo SET heartbeat = heartbeat + 1")]
    [InlineData("SELECT pg_advisory_xact_lock('silo'::regclass::oid::bigint)")]
    [InlineData("INSERT INTO orleans_state VALUES ('', '', 0, 0, '', 1)")]
    public async Task Paused_session_is_ended_only_when_it_blocks_another(string statement)
    {
        await using var database = await OpenAsync(Login);
        await using var proxy = new TcpProxy(new IPEndPoint(IPAddress.Loopback, fixture.Server.Port));
        await using var paused = PostgresConnections.To($"{Login};Port={proxy.EndPoint.Port}", _role);
        object? session = await QueryAsync(paused.Pool, "SELECT pg_backend_pid()");
        proxy.SilenceWithin(static request => request.Length - SyncLength);
        var interrupted = QueryAsync(paused.Pool, statement);
        await Wait.UntilAsync(async () => await QueryAsync(
            _administrator,
            $"SELECT state = 'active' AND query_start < now() - interval '1s' FROM pg_stat_activity WHERE pid = {session}")
            is true);
        Assert.False(await database.PausedSessions.EndAsync(default));

        using var stopping = new CancellationTokenSource();
        var checking = database.PausedSessions.RunAsync(stopping.Token);
        await QueryAsync(database.OrleansSource, statement);

        proxy.Restore();
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => interrupted);
        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => checking);
    }

    private static async Task<object?> QueryAsync(DbDataSource source, string text)
    {
        await using var connection = await source.OpenConnectionAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = text;
        return await command.ExecuteScalarAsync();
    }

    private async Task<int[]> ReadSessionsAsync() => (int[])(await QueryAsync(
        _administrator, $"SELECT array_agg(pid ORDER BY pid) FROM pg_stat_activity WHERE usename = '{_role}'"))!;

    private async Task<PostgresDatabase> OpenAsync(string connectionString)
    {
        var database = await PostgresDatabase.OpenAsync(connectionString, _role, Genesis.State, Genesis.Znodes(), default);
        await database.Silos.RegisterAsync(_silo, default);
        await WorkAsync(database, concurrency: 1);
        return database;
    }

    // Uses each kind of connection.
    private async Task WorkAsync(PostgresDatabase database, int concurrency)
    {
        _tail = await database.Log.AppendAsync(_tail, "row");
        await Task.WhenAll(Enumerable.Range(0, concurrency).Select(_ => Task.WhenAll(
            database.Log.ReadTailAsync(default).AsTask(), database.Log.ReadAllAsync(),
            database.Silos.SendHeartbeatAsync(_silo.Identity, default), QueryAsync(database.OrleansSource, "SELECT 1"))));
        await Wait.UntilAsync(async () =>
        {
            database.Notices.Announce(_tail.LastZxid);
            return await database.Notices.WaitAsync(TimeSpan.FromMilliseconds(100), default) == _tail.LastZxid;
        });
    }
}

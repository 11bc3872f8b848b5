using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

/// <summary>A database whose commits wait for a missing standby.</summary>
[Trait("Length", "long")]
public sealed class PostgresStandbyTests : IAsyncLifetime
{
    private const int Retries = 3;
    // An append, or the confirmation of a row that exists.
    private const string AppendStatement = "^(INSERT INTO log|SELECT true FROM log)";

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    private PostgresServer _server = null!;
    private PostgresDatabase _database = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await PostgresServer.StartAsync();
        // The warning must arrive although this role does not want any.
        await using (var connection = new NpgsqlConnection(_server.ConnectionString + ";Pooling=false"))
        {
            await connection.OpenAsync();
            await QueryAsync<string>(connection, "ALTER ROLE coordination SET client_min_messages = error; SELECT ''");
        }
        // Commits must wait although the session's default does not.
        _database = await PostgresDatabase.OpenAsync(
            $"{_server.ConnectionString};Options=-c synchronous_commit=off", "cluster", Genesis.State, Genesis.Znodes(), default);
    }

    public async ValueTask DisposeAsync()
    {
        await _database.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Theory]
    [InlineData("pg_terminate_backend")]
    [InlineData("pg_cancel_backend")]
    public async Task Row_without_its_standby_is_not_acknowledged(string interrupt)
    {
        var tail = await _database.Log.AppendAsync(default, "one");
        await ExpectNotAcknowledgedAsync(LogRows.After(tail, "offered"), tail, interrupt);
        Assert.Equal(["one", "offered"], (await _database.Log.ReadAllAsync()).Texts());
    }

    [Theory]
    [InlineData("pg_terminate_backend")]
    [InlineData("pg_cancel_backend")]
    public async Task First_row_without_its_standby_is_not_acknowledged(string interrupt)
    {
        await ExpectNotAcknowledgedAsync(LogRows.After(default, "offered"), default, interrupt);
        Assert.Equal(["offered"], (await _database.Log.ReadAllAsync()).Texts());
    }

    [Fact]
    public async Task Interrupted_row_reaches_no_reader_before_the_standby_has_it()
    {
        var tail = await _database.Log.AppendAsync(default, "one");
        await using var other = await PostgresDatabase.OpenAsync(
            _server.ConnectionString, "cluster", Genesis.State, Genesis.Znodes(), default);
        await using var connection = await ConnectAsync();
        await _server.WaitForStandbyAsync("missing");
        var probe = await WaitUntilInForceAsync(connection);
        var row = LogRows.After(tail, "interrupted");
        var appending = Task.Run(() => _database.Log.AppendAsync(row, tail).AsTask());
        await QueryAsync<bool>(connection, $"SELECT pg_cancel_backend({await WaitingAsync(connection, AppendStatement)})");
        await Assert.ThrowsAsync<LogOutcomeUnknownException>(() => appending);
        Assert.Equal(1L, await QueryAsync<long>(connection, "SELECT count(*) FROM log WHERE body = 'interrupted'"));
        Func<Task<LogTail>>[] reads =
        [
            async () => (await other.Log.ReadAllAsync(tail))[^1].AsTail(),
            async () => (await other.Log.AppendLock.ReadNextAsync(tail)).Rows[^1].AsTail(),
            async () => (await other.Log.AppendLock.TakeAsync(tail)).Missed.Rows[^1].AsTail(),
            () => other.Commits.WaitForCommitAsync(row.Position, row.Position, default),
        ];

        foreach (var read in reads)
        {
            var reading = Task.Run(read);
            await QueryAsync<bool>(connection, $"SELECT pg_cancel_backend({await WaitingAsync(connection, AppendStatement)})");
            await Assert.ThrowsAsync<LogUnavailableException>(() => reading);
        }

        await _server.WaitForStandbyAsync("");
        await probe.WaitAsync(s_timeout);
        foreach (var read in reads)
            Assert.Equal(row.AsTail(), await read());
    }

    [Fact]
    public async Task Retries_for_a_missing_standby_leave_no_further_sessions()
    {
        var tail = await _database.Log.AppendAsync(default, "one");
        await _database.Log.AppendAsync(tail, "two");
        await using var connection = await ConnectAsync();
        await _server.WaitForStandbyAsync("missing");
        var probe = await WaitUntilInForceAsync(connection);

        for (int attempt = 0; attempt < Retries; attempt++)
        {
            Assert.False(await _database.Log.AppendAsync(LogRows.After(tail, "late"), tail));
            await Assert.ThrowsAsync<LogUnavailableException>(async () => await _database.Log.ProbeCommitAsync());
        }

        // The probe of this test, and one of the silo.
        Assert.Equal(2L, await QueryAsync<long>(connection, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"));
        await _server.WaitForStandbyAsync("");
        await probe.WaitAsync(s_timeout);
    }

    [Fact]
    public async Task Primary_is_confirmed_only_by_a_recent_heartbeat()
    {
        var silo = new SiloEntry(Guid.NewGuid(), "127.0.0.1:2181", SiloRole.Participant, LogFormat.InitialLevel);
        await _database.Silos.RegisterAsync(silo, default);
        await _database.Log.ConfirmPrimaryAsync();
        // Other silos measure time by the counter.
        Assert.Equal(0, Assert.Single(await _database.Silos.ReadAsync(default)).Heartbeat);
        await using var connection = await ConnectAsync();
        await _server.WaitForStandbyAsync("missing");
        var probe = await WaitUntilInForceAsync(connection);
        await Task.Delay(TimeSpan.FromSeconds(2.1));

        await _database.Log.ReadTailAsync(default);
        await Assert.ThrowsAsync<LogUnavailableException>(async () => await _database.Log.ConfirmPrimaryAsync());

        await _server.WaitForStandbyAsync("");
        await probe.WaitAsync(s_timeout);
        await _database.Log.ConfirmPrimaryAsync();
    }

    // Barman receives the WAL as a standby does, and differs only in its name.
    [Fact]
    public async Task Barman_is_no_standby()
    {
        await using var receiver = await PostgresServer.StartStandbyAsync(_server);
        await Wait.UntilAsync(async () => (await _database.ExamineAsync(default)).OnlyAsynchronousStandbys == 1);

        await receiver.SetAsync(
            "primary_conninfo", $"host=127.0.0.1 port={_server.Port} user=coordination application_name=barman_receive_wal");

        await Wait.UntilAsync(async () =>
            (await _server.QueryAsync("SELECT application_name FROM pg_stat_replication")) == "barman_receive_wal");
        Assert.Equal(0, (await _database.ExamineAsync(default)).OnlyAsynchronousStandbys);
    }

    [Fact]
    public async Task Standbys_are_reported_until_one_is_synchronous()
    {
        Assert.Equal(0, (await _database.ExamineAsync(default)).OnlyAsynchronousStandbys);
        await using var standby = await PostgresServer.StartStandbyAsync(_server);
        await _server.QueryAsync("CREATE ROLE tenant LOGIN", "GRANT CREATE ON DATABASE postgres TO tenant");
        await using var tenant = await PostgresDatabase.OpenAsync(
            $"{_server.ConnectionString};Username=tenant", "tenant", Genesis.State, Genesis.Znodes(), default);
        await Wait.UntilAsync(async () => (await tenant.ExamineAsync(default)).OnlyAsynchronousStandbys == 1);

        await _server.WaitForStandbyAsync("*");

        Assert.Equal(0, (await tenant.ExamineAsync(default)).OnlyAsynchronousStandbys);
    }

    [Fact]
    public async Task Commit_that_times_out_stays_invisible_and_is_not_repeated()
    {
        var tail = await _database.Log.AppendAsync(default, "one");
        await using var connection = await ConnectAsync();
        await _server.WaitForStandbyAsync("missing");
        var probe = await WaitUntilInForceAsync(connection);

        int failures = 0;
        var appending = Task.Run(() => AppendWithRetryAsync([LogRows.After(tail, "offered")], tail, () => failures++));
        await Wait.UntilAsync(() => Volatile.Read(ref failures) >= Retries);
        Assert.Equal(0L, await QueryAsync<long>(connection, "SELECT count(*) FROM log WHERE body = 'offered'"));
        Assert.Equal(1L, await QueryAsync<long>(
            connection, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query LIKE 'INSERT INTO log%'"));
        await _server.WaitForStandbyAsync("");
        Assert.True(await appending.WaitAsync(s_timeout));
        await probe.WaitAsync(s_timeout);
        Assert.Equal(["one", "offered"], (await _database.Log.ReadAllAsync()).Texts());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Wait_for_a_commit_ends_only_when_the_standby_has_the_rows(int count)
    {
        var tail = await _database.Log.AppendAsync(default, "one");
        var rows = LogRows.Chain(tail, [.. Enumerable.Repeat("early", count)]);
        // Before the append, it does not wait.
        Assert.Equal(tail, await WaitForRowsAsync());
        await using var connection = await ConnectAsync();
        await _server.WaitForStandbyAsync("missing");
        var probe = await WaitUntilInForceAsync(connection);
        var appending = Task.Run(() => AppendWithRetryAsync(rows, tail));
        await WaitingAsync(connection, "INSERT INTO log");

        var failure = await Assert.ThrowsAsync<LogUnavailableException>(WaitForRowsAsync);
        Assert.Contains("lock timeout", failure.Message, StringComparison.Ordinal);

        await _server.WaitForStandbyAsync("");
        Assert.True(await appending.WaitAsync(s_timeout));
        Assert.Equal(rows[^1].AsTail(), await WaitForRowsAsync());
        await probe.WaitAsync(s_timeout);

        Task<LogTail> WaitForRowsAsync() => _database.Commits.WaitForCommitAsync(rows[0].Position, rows[^1].Position, default);
    }

    [Fact]
    public async Task Silo_that_is_paused_in_its_wait_for_a_commit_blocks_no_append()
    {
        var tail = await _database.Log.AppendAsync(default, "one");
        await using var paused = await ConnectAsync();
        await QueryAsync<object>(paused, $"BEGIN; {PositionLock.Await(PostgresSchema.KeyOf("cluster"), "2")}");

        Assert.True(await _database.Log.AppendAsync(LogRows.After(tail, "two"), tail));
    }

    [Fact]
    public async Task Heartbeat_without_its_standby_fails()
    {
        var silo = new SiloEntry(Guid.NewGuid(), "127.0.0.1:2181", SiloRole.Participant, LogFormat.InitialLevel);
        await _database.Silos.RegisterAsync(silo, default);
        await using var connection = await ConnectAsync();
        await _server.WaitForStandbyAsync("missing");
        var probe = await WaitUntilInForceAsync(connection);

        var beating = Task.Run(() => _database.Silos.SendHeartbeatAsync(silo.Identity, default));
        int waiting = await WaitingAsync(connection, "^UPDATE silo");
        Assert.True(await QueryAsync<bool>(connection, $"SELECT pg_cancel_backend({waiting})"));
        var failure = await Assert.ThrowsAsync<LogUnavailableException>(() => beating.WaitAsync(s_timeout));
        Assert.Contains("reported a warning for the commit", failure.Message, StringComparison.Ordinal);

        await _server.WaitForStandbyAsync("");
        Assert.True(await _database.Silos.SendHeartbeatAsync(silo.Identity, default));
        await probe.WaitAsync(s_timeout);
    }

    [Fact]
    public async Task Empty_commit_waits_for_the_standby()
    {
        await using var connection = await ConnectAsync();
        await _server.WaitForStandbyAsync("missing");
        var probe = await WaitUntilInForceAsync(connection);

        var committing = Task.Run(() => _database.Log.ProbeCommitAsync().AsTask());
        int waiting = await WaitingAsync(connection, "^SELECT FROM ticket_key");
        Assert.True(await QueryAsync<bool>(connection, $"SELECT pg_cancel_backend({waiting})"));
        await Assert.ThrowsAsync<LogUnavailableException>(() => committing.WaitAsync(s_timeout));

        await _server.WaitForStandbyAsync("");
        await probe.WaitAsync(s_timeout);
        await _database.Log.AppendAsync(default, "one");
    }

    private async Task ExpectNotAcknowledgedAsync(LogRow row, LogTail tail, string interrupt)
    {
        await using var connection = await ConnectAsync();
        await _server.WaitForStandbyAsync("missing");
        var probe = await WaitUntilInForceAsync(connection);

        var appending = Task.Run(() => AppendWithRetryAsync([row], tail));
        for (int offer = 0; offer < Retries; offer++)
        {
            // An interrupted commit is visible to all clients although the standby does not have it.
            int waiting = await WaitingAsync(connection, AppendStatement);
            Assert.Equal(offer > 0 ? 1L : 0L, await QueryAsync<long>(connection, "SELECT count(*) FROM log WHERE body = 'offered'"));
            var cut = await QueryAsync<DateTime>(connection, "SELECT clock_timestamp()");
            Assert.True(await QueryAsync<bool>(connection, $"SELECT {interrupt}({waiting})"));
            await NotWaitingAsync(connection, waiting, cut);
        }
        await WaitingAsync(connection, AppendStatement);
        Assert.False(appending.IsCompleted);
        await _server.WaitForStandbyAsync("");
        Assert.True(await appending.WaitAsync(s_timeout));
        await probe.WaitAsync(s_timeout);
    }

    // Returns a commit that waits for the standby. From then on, all commits wait.
    private async Task<Task> WaitUntilInForceAsync(NpgsqlConnection connection)
    {
        var probe = Task.CompletedTask;
        await Wait.UntilAsync(
            async () =>
            {
                if (probe.IsCompleted)
                {
                    await probe;
                    probe = CommitAsync();
                }
                return await QueryAsync<bool>(
                    connection, "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep')");
            },
            "a commit waits for the standby");
        return probe;
    }

    private async Task CommitAsync()
    {
        await using var connection = await ConnectAsync();
        await using var command = new NpgsqlCommand("SELECT pg_logical_emit_message(true, 'probe', 'probe')", connection)
        {
            CommandTimeout = 0,
        };
        await command.ExecuteNonQueryAsync();
    }

    // Returns the process whose commit of a statement waits for the standby.
    private static async Task<int> WaitingAsync(NpgsqlConnection connection, string statement)
    {
        string text = $"SELECT coalesce(max(pid), 0) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query ~ '{statement}'";
        int found = 0;
        await Wait.UntilAsync(async () => (found = await QueryAsync<int>(connection, text)) != 0, $"{statement} waits");
        return found;
    }

    // Later waits of the process belong to other statements.
    private static Task NotWaitingAsync(NpgsqlConnection connection, int process, DateTime cut) =>
        Wait.UntilAsync(() => QueryAsync<bool>(
            connection,
            $"""
            SELECT NOT EXISTS (SELECT FROM pg_stat_activity
              WHERE pid = {process} AND wait_event = 'SyncRep' AND query_start < '{cut:O}'::timestamptz)
            """));

    private async Task<bool> AppendWithRetryAsync(LogRow[] rows, LogTail tail, Action? failed = null)
    {
        while (true)
        {
            try
            {
                return await _database.Log.AppendAsync(rows, tail);
            }
            catch (Exception failure) when (failure is LogOutcomeUnknownException or LogUnavailableException)
            {
                failed?.Invoke();
                await Task.Delay(10);
            }
        }
    }

    private async Task<NpgsqlConnection> ConnectAsync()
    {
        var connection = new NpgsqlConnection(_server.ConnectionString + ";Search Path=cluster;Pooling=false");
        await connection.OpenAsync();
        return connection;
    }

    private static async Task<T> QueryAsync<T>(NpgsqlConnection connection, string text)
    {
        await using var command = new NpgsqlCommand(text, connection);
        return (T)(await command.ExecuteScalarAsync())!;
    }
}

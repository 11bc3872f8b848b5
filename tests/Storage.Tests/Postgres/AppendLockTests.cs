using System.Net;
using Coordination.Engine.Checkpoint;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

/// <summary>Silos that append to one log, each over its own connection.</summary>
[Collection("PostgreSQL")]
[Trait("Needs", "PostgreSQL")]
public sealed class AppendLockTests(PostgresFixture fixture) : IAsyncLifetime
{
    private const int Long = 60_000;
    private const int Short = 30;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);
    private static readonly AppendLockLimits s_longTimeouts = new(Long, Long);

    private readonly string _cluster = $"cluster {Guid.NewGuid():N}";
    private readonly List<PostgresAppender> _appenders = [];
    private PostgresConnections _connections = null!;
    private PostgresDatabase _database = null!;
    private LogTail _tail;

    public async ValueTask InitializeAsync()
    {
        _database = await PostgresDatabase.OpenAsync(
            fixture.Server.ConnectionString, _cluster, Genesis.State, Genesis.Znodes(), default);
        _connections = PostgresConnections.To(fixture.Server.ConnectionString, _cluster);
        _tail = await _database.Log.AppendAsync(default, "first");
    }

    public async ValueTask DisposeAsync()
    {
        _appenders.ForEach(appender => appender.Dispose());
        await _connections.DisposeAsync();
        await _database.DisposeAsync();
    }

    [Fact]
    public async Task Lock_is_granted_in_order_with_all_missed_rows()
    {
        PostgresAppender[] silos = [Appender(s_longTimeouts), Appender(s_longTimeouts), Appender(s_longTimeouts)];
        Assert.True(silos[0].TryTakeLock(_tail, out var missed));
        Assert.Empty(missed!.Value.Rows);
        var second = TakeAndAppendAsync(silos[1], "second silo");
        await WaitingAsync(1);
        var third = TakeAndAppendAsync(silos[2], "third silo");
        await WaitingAsync(2);

        Assert.True(silos[0].TryInsert([LogRows.After(_tail, "first silo")], _tail));
        Assert.Equal(["first silo"], (await second.WaitAsync(s_timeout)).Texts());
        Assert.Equal(["first silo", "second silo"], (await third.WaitAsync(s_timeout)).Texts());
        Assert.Equal(["first", "first silo", "second silo", "third silo"], await TextsAsync());
    }

    [Fact]
    public async Task Several_rows_respect_and_release_the_lock()
    {
        PostgresAppender holder = Appender(s_longTimeouts), other = Appender(s_longTimeouts);
        Assert.True(holder.TryTakeLock(_tail, out _));
        Assert.False(other.TryInsert(LogRows.Chain(_tail, "too", "early"), _tail));
        var held = LogRows.Chain(_tail, "with", "lock");
        Assert.True(holder.TryInsert(held, _tail));
        Assert.True(other.TryInsert(LogRows.Chain(held[^1].AsTail(), "without", "it"), held[^1].AsTail()));
        Assert.Equal(["first", "with", "lock", "without", "it"], await TextsAsync());
    }

    [Fact]
    public async Task Insert_fails_while_another_silo_has_the_lock()
    {
        PostgresAppender holder = Appender(s_longTimeouts), other = Appender(s_longTimeouts);
        Assert.True(holder.TryTakeLock(_tail, out _));
        Assert.False(other.TryInsert([LogRows.After(_tail, "other")], _tail));
        Assert.Equal(["first"], await TextsAsync());
        // The lock is released by an append, or without one.
        holder.ReleaseLock();
        var row = LogRows.After(_tail, "other");
        Assert.True(other.TryInsert([row], _tail));
        Assert.True(holder.TryTakeLock(row.AsTail(), out _));
        Assert.True(holder.TryInsert([LogRows.After(row.AsTail(), "holder")], row.AsTail()));
        Assert.True(other.TryTakeLock(_tail, out var missed));
        Assert.Equal(["other", "holder"], missed!.Value.Rows.Texts());
    }

    [Fact]
    public async Task Silo_with_another_history_does_not_keep_the_lock()
    {
        PostgresAppender lost = Appender(s_longTimeouts), other = Appender(s_longTimeouts);
        var appendLock = new PostgresAppendLock((PostgresLog)_database.Log, lost, _connections.Confirmation);
        await Assert.ThrowsAsync<LogHistoryChangedException>(
            () => appendLock.TakeAsync(_tail with { Checksum = _tail.Checksum + 1 }).AsTask());
        // This succeeds only if no other silo has the lock.
        Assert.True(other.TryInsert([LogRows.After(_tail, "other")], _tail));
    }

    [Fact]
    public async Task Silo_appends_without_the_lock_after_a_timeout()
    {
        PostgresAppender holder = Appender(s_longTimeouts), other = Appender(new AppendLockLimits(Short, Long));
        Assert.True(holder.TryTakeLock(_tail, out _));
        Assert.False(other.TryTakeLock(_tail, out _));
        Assert.True(other.TryInsert([LogRows.After(_tail, "other")], _tail));
        Assert.False(holder.TryInsert([LogRows.After(_tail, "holder")], _tail));
        Assert.Equal(["first", "other"], await TextsAsync());
    }

    [Fact]
    public async Task Lock_of_a_killed_silo_is_released()
    {
        PostgresAppender holder = Appender(s_longTimeouts), other = Appender(s_longTimeouts);
        Assert.True(holder.TryTakeLock(_tail, out _));
        var next = TakeAndAppendAsync(other, "other");
        await WaitingAsync(1);
        await QueryAsync(
            """
            SELECT pg_terminate_backend(locks.pid) FROM pg_locks AS locks JOIN pg_stat_activity AS activity USING (pid)
            WHERE locktype = 'advisory' AND granted AND activity.state = 'idle in transaction'
              AND (locks.classid::bigint << 32 | locks.objid::bigint) = $1
            """);
        Assert.Empty(await next.WaitAsync(s_timeout));
        // Only the connection was killed. The silo finds that another row was appended.
        Assert.False(holder.TryInsert([LogRows.After(_tail, "holder")], _tail));
        Assert.Equal(["first", "other"], await TextsAsync());
    }

    [Fact]
    public async Task Paused_silo_loses_the_lock_and_continues()
    {
        PostgresAppender holder = Appender(new AppendLockLimits(Long, Short)), other = Appender(s_longTimeouts);
        Assert.True(holder.TryTakeLock(_tail, out _));
        Assert.True(await Task.Run(() => other.TryTakeLock(_tail, out _)).WaitAsync(s_timeout));
        other.ReleaseLock();
        // The paused silo can still append.
        Assert.True(holder.TryInsert([LogRows.After(_tail, "holder")], _tail));
        Assert.Equal(["first", "holder"], await TextsAsync());
    }

    // The last five bytes of a request are the message that ends it. The other place is within the last row.
    [Theory]
    [InlineData(1, 5, false, true)]
    [InlineData(3, 5, false, true)]
    [InlineData(3, 200, false, false)]
    [InlineData(3, 200, true, false)]
    public async Task Silo_that_is_paused_within_an_append_blocks_others_only_until_the_next_check(
        int count, int unsentBytes, bool takesLock, bool hasInserted)
    {
        var address = new NpgsqlConnectionStringBuilder(fixture.Server.ConnectionString);
        await using var proxy = new TcpProxy(new IPEndPoint(IPAddress.Loopback, address.Port));
        address.Port = proxy.EndPoint.Port;
        await using var connections = PostgresConnections.To(address.ConnectionString, _cluster);
        using var paused = new PostgresAppender(connections, PostgresSchema.KeyOf(_cluster), s_longTimeouts);
        Assert.NotNull(paused.Read(_tail));
        Assert.True(!takesLock || paused.TryTakeLock(_tail, out _));
        var isPaused = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        proxy.SilenceWithin(request => isPaused.TrySetResult() ? request.Length - unsentBytes : -1);
        var rows = LogRows.Chain(_tail, [.. Enumerable.Repeat(new string('x', 500), count)]);
        var appending = Task.Run(() => paused.TryInsert(rows, _tail));
        await Wait.ForAsync(isPaused.Task);
        if (hasInserted)
            await WaitUntilLockedAsync();

        var other = Appender(new AppendLockLimits(Short, Long));
        // It would time out if it waited for the paused silo.
        other.ProbeCommit();
        Assert.False(other.TryTakeLock(_tail, out _) && (takesLock || hasInserted));
        if (hasInserted)
            await Task.Delay(TimeSpan.FromSeconds(1));
        var inserting = Task.Run(() => other.TryInsert([LogRows.After(_tail, "other")], _tail));
        if (hasInserted)
            await Wait.UntilAsync(async () => await _database.PausedSessions.EndAsync(default));
        Assert.True(await Wait.ForAsync(inserting));

        proxy.Restore();
        Assert.False(await Wait.ForAsync(appending));
        Assert.Equal(["first", "other"], await TextsAsync());
    }

    [Fact]
    public async Task Later_rows_are_not_appended_to_the_row_of_another_silo()
    {
        Assert.True(Appender(s_longTimeouts).TryInsert([LogRows.After(_tail, "other")], _tail));
        Assert.False(Appender(s_longTimeouts).TryInsert(LogRows.Chain(_tail, "one", "two", "three"), _tail));
        Assert.Equal(["first", "other"], await TextsAsync());
    }

    [Fact]
    public async Task Missed_rows_are_checked_and_read_in_chunks()
    {
        var silo = Appender(s_longTimeouts);
        var appendLock = _database.Log.AppendLock;
        Assert.True((await appendLock.ReadNextAsync(_tail)).ReachesTail);
        await _database.Log.AppendRowsAsync(_tail, 150);
        var read = new List<LogRow>();
        for (var after = _tail; ;)
        {
            var range = await appendLock.ReadNextAsync(after);
            read.AddRange(range.Rows);
            if (range.ReachesTail)
                break;
            after = range.Rows[^1].AsTail();
        }
        Assert.Equal((await _database.Log.ReadAllAsync(_tail)).Describe(), read.Describe());
        Assert.Null(silo.Read(_tail with { Checksum = 1 }));
        await Assert.ThrowsAsync<LogHistoryChangedException>(() => appendLock.ReadNextAsync(_tail with { Checksum = 1 }).AsTask());
        // Only rows that the checkpoint contains can be trimmed.
        await using (var folded = _connections.Pool.CreateCommand("UPDATE checkpoint_state SET position = 99"))
            await folded.ExecuteNonQueryAsync();
        await _database.Log.TrimAllAsync(100);
        await Assert.ThrowsAsync<LogHistoryChangedException>(() => appendLock.ReadNextAsync(_tail).AsTask());
        // The last trimmed row is still a valid prefix.
        Assert.Equal(100, (await appendLock.ReadNextAsync(read[97].AsTail())).Rows[0].Position);
    }

    private PostgresAppender Appender(AppendLockLimits limits)
    {
        var appender = new PostgresAppender(_connections, PostgresSchema.KeyOf(_cluster), limits);
        _appenders.Add(appender);
        return appender;
    }

    private async Task<IReadOnlyList<LogRow>> TakeAndAppendAsync(PostgresAppender silo, string body)
    {
        await Task.Yield();
        Assert.True(silo.TryTakeLock(_tail, out var missed));
        var tail = missed!.Value.Rows.Count == 0 ? _tail : missed.Value.Rows[^1].AsTail();
        Assert.True(silo.TryInsert([LogRows.After(tail, body)], tail));
        return missed.Value.Rows;
    }

    private async Task<List<string>> TextsAsync() => (await _database.Log.ReadAllAsync()).Texts();

    private async Task WaitingAsync(long silos)
    {
        const string text =
            """
            SELECT count(*) FROM pg_locks
            WHERE locktype = 'advisory' AND NOT granted AND (classid::bigint << 32 | objid::bigint) = $1
            """;
        await Wait.UntilAsync(async () => (long)(await QueryAsync(text))! == silos, $"{silos} silos wait for the lock");
    }

    private Task WaitUntilLockedAsync() => Wait.UntilAsync(async () => await QueryAsync(
        "SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND (classid::bigint << 32 | objid::bigint) = $1") is not null);

    private async Task<object?> QueryAsync(string text)
    {
        await using var connection = await _connections.Pool.OpenConnectionAsync();
        await using var command = new NpgsqlCommand(text, connection);
        command.Parameters.Add(new NpgsqlParameter<long> { TypedValue = PostgresSchema.KeyOf(_cluster) });
        return await command.ExecuteScalarAsync();
    }
}

/// <summary>The timeouts in docs/reference/guarantees.md.</summary>
public sealed class AppendLockLimitsTests
{
    private const int Silos = 1000;

    [Fact]
    public void Lock_timeouts_match_the_documentation()
    {
        var limits = Enumerable.Range(0, Silos).Select(_ => AppendLockLimits.ForSilo()).ToList();
        Assert.All(limits, one => Assert.Equal(100, one.IdleTimeoutMilliseconds));
        Assert.All(limits, one => Assert.InRange(one.TimeoutMilliseconds, 20, 40));
        Assert.True(limits.Distinct().Count() > 1, "all silos have the same timeout");
    }
}

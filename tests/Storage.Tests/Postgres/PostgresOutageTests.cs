using Coordination.Engine.Checkpoint;
using Coordination.Storage.Postgres;

namespace Coordination.Storage.Tests.Postgres;

[Trait("Length", "long")]
public sealed class PostgresOutageTests : IAsyncLifetime
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    private PostgresServer _server = null!;
    private PostgresDatabase _database = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await PostgresServer.StartAsync();
        _database = await PostgresDatabase.OpenAsync(
            _server.ConnectionString, "cluster", Genesis.State, Genesis.Znodes(), default);
    }

    public async ValueTask DisposeAsync()
    {
        await _database.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Rows_are_kept_after_a_kill()
    {
        var tail = await _database.Log.AppendAsync(default, "one", "two");
        await _server.KillAsync();
        await _server.StartAgainAsync();
        Assert.Equal(tail.LastZxid, await ReadLastKeptAsync());
        Assert.Equal(["one", "two"], await ReadTextsAsync());
    }

    /// <summary>Each call detects and replaces its broken connection.</summary>
    [Fact]
    public async Task Calls_succeed_once_the_database_is_back()
    {
        var tail = await _database.Log.AppendAsync(default, "one");
        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => _database.Log.ReadTailAsync(default).AsTask()));
        await _server.KillAsync();
        await _server.StartAgainAsync();
        Assert.False(await _database.Log.AppendAsync(LogRows.After(tail, "before the skip"), tail));
        tail = await _database.Log.AppendAsync(await _database.Log.ReadTailAsync(default), "two");
        Assert.Equal(tail, await _database.Log.ReadTailAsync(default));
        Assert.Equal(Genesis.State, await _database.Checkpoint.ReadStateAsync(default));
        await _server.StopAsync();
        await _server.StartAgainAsync();
        var skip = Assert.Single((await _database.Log.AppendLock.ReadNextAsync(tail)).Rows);
        await _database.Log.AppendAsync(skip.AsTail(), "three");
        Assert.Equal(["one", "two", "three"], await ReadTextsAsync());
    }

    [Fact]
    public async Task Append_during_an_outage_is_committed_once_afterwards()
    {
        var tail = await _database.Log.AppendAsync(default, "one");
        await _server.KillAsync();
        var row = LogRows.After(tail, "two");
        // The silo cannot know that its connection had ended before the row was sent.
        await Assert.ThrowsAsync<LogOutcomeUnknownException>(() => _database.Log.AppendAsync(row, tail).AsTask());
        await Assert.ThrowsAsync<LogUnavailableException>(() => _database.Log.AppendAsync(row, tail).AsTask());
        await Assert.ThrowsAsync<LogUnavailableException>(() => _database.Log.ReadTailAsync(default).AsTask());
        await _server.StartAgainAsync();
        Assert.False(await _database.Log.AppendAsync(row, tail));
        tail = await _database.Log.ReadTailAsync(default);
        row = LogRows.After(tail, "two");
        Assert.True(await _database.Log.AppendAsync(row, tail));
        Assert.True(await _database.Log.AppendAsync(row, tail));
        Assert.Equal(["one", "two"], await ReadTextsAsync());
    }

    /// <summary>The callers retry only after this exception.</summary>
    [Fact]
    public async Task Calls_during_an_outage_throw_unavailable()
    {
        await _database.Log.AppendAsync(default, "one", "two");
        await _database.Log.ReadAllAsync();
        await _server.KillAsync();
        // In the first round, the pool has broken connections; in the second, it has none.
        for (int round = 0; round < 2; round++)
        {
            await Assert.ThrowsAsync<LogUnavailableException>(() => _database.Log.ReadAllAsync());
            await Assert.ThrowsAsync<LogUnavailableException>(() => _database.Log.ReadFirstPositionAsync(default).AsTask());
            await Assert.ThrowsAsync<LogUnavailableException>(() => _database.Log.FindFirstOfLastAsync(1, default).AsTask());
            await Assert.ThrowsAsync<LogUnavailableException>(() => _database.Log.TrimAsync(2, default).AsTask());
            await Assert.ThrowsAsync<LogUnavailableException>(() => _database.Checkpoint.ReadStateAsync(default).AsTask());
            await Assert.ThrowsAsync<LogUnavailableException>(() => _database.Checkpoint.FlushAsync(default).AsTask());
        }
    }

    [Fact]
    public async Task Rows_are_committed_once_despite_kills_and_retries()
    {
        var tail = await _database.Log.AppendAsync(default, "0");
        using var stopping = new CancellationTokenSource();
        int acknowledged = 0;
        var appending = Task.Run(async () =>
        {
            for (int i = 1; !stopping.IsCancellationRequested; i++)
            {
                var row = LogRows.After(tail, $"{i}");
                // A row that skips epochs can take its position.
                while (!await RetryAsync(() => _database.Log.AppendAsync(row, tail)))
                {
                    tail = await RetryAsync(() => _database.Log.ReadTailAsync(default));
                    row = LogRows.After(tail, $"{i}");
                }
                tail = row.AsTail();
                acknowledged = i;
            }
        });
        for (int kill = 0; kill < 3; kill++)
        {
            await AcknowledgedAsync(5);
            await _server.KillAsync();
            await _server.StartAgainAsync();
        }
        await AcknowledgedAsync(5);
        await stopping.CancelAsync();
        await appending.WaitAsync(s_timeout);
        Assert.Equal(Enumerable.Range(0, acknowledged + 1).Select(i => $"{i}"), await ReadTextsAsync());

        async Task AcknowledgedAsync(int more)
        {
            int before = Volatile.Read(ref acknowledged);
            await Task.Delay(300);
            await Wait.UntilAsync(() => Volatile.Read(ref acknowledged) >= before + more);
        }
    }

    private static async Task<T> RetryAsync<T>(Func<ValueTask<T>> call)
    {
        while (true)
        {
            try
            {
                return await call();
            }
            catch (Exception e) when (e is LogUnavailableException or LogOutcomeUnknownException)
            {
                await Task.Delay(10);
            }
        }
    }

    private async Task<long> ReadLastKeptAsync()
    {
        await _database.Log.ReadTailAsync(default);
        return Assert.Single(await _database.Log.Failovers!.ReadGapsAsync(default)).LastKept;
    }

    // Without the rows that skip epochs after each restart.
    private async Task<List<string>> ReadTextsAsync()
    {
        var gaps = await _database.Log.Failovers!.ReadGapsAsync(default);
        return (await _database.Log.ReadAllAsync()).Where(row => gaps.All(gap => gap.Next != row.LastZxid)).Texts();
    }
}

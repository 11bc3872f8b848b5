using Coordination.Engine.Checkpoint;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

/// <summary>The statements of the membership table, with the parameters of Orleans' provider.</summary>
[Collection("PostgreSQL")]
[Trait("Needs", "PostgreSQL")]
public sealed class OrleansMembershipTests(PostgresFixture fixture) : IAsyncLifetime
{
    private const int Active = 3;

    // A common error of a silo's clock.
    private static readonly TimeSpan s_behind = TimeSpan.FromMinutes(1);

    private readonly DateTime _alive = DateTime.UtcNow - s_behind;
    private readonly string _cluster = $"members {Guid.NewGuid():N}";
    private NpgsqlConnection _connection = null!;

    public async ValueTask InitializeAsync()
    {
        await (await PostgresDatabase.OpenAsync(
            fixture.Server.ConnectionString, _cluster, Genesis.State, Genesis.Znodes(), default)).DisposeAsync();
        var settings = new NpgsqlConnectionStringBuilder(fixture.Server.ConnectionString) { SearchPath = $"\"{_cluster}\"" };
        _connection = new NpgsqlConnection(settings.ConnectionString);
        await _connection.OpenAsync();
        Assert.Equal(true, await RunAsync("InsertMembershipVersionKey"));
        Assert.Equal(true, await RunAsync("InsertMembershipKey", ("Version", 0)));
    }

    public async ValueTask DisposeAsync() => await _connection.DisposeAsync();

    [Fact]
    public async Task Silo_with_a_slow_clock_is_not_considered_silent()
    {
        await ReadVersionAsync();
        Assert.Equal(1, await ReadVersionAsync());
        await MakeSilentAsync("heard");
        await RunAsync("UpdateIAmAlivetimeKey");
        await ReadVersionAsync();
        Assert.Equal(1, await ReadVersionAsync());
    }

    [Fact]
    public async Task Silent_silo_increments_the_version_every_five_seconds()
    {
        await MakeSilentAsync("heard");
        await ReadVersionAsync();
        Assert.Equal(2, await ReadVersionAsync());
        await MakeSilentAsync("noted_silent");
        await ReadVersionAsync();
        Assert.Equal(3, await ReadVersionAsync());
    }

    [Fact]
    public async Task Suspicion_by_others_does_not_count_as_a_heartbeat()
    {
        await MakeSilentAsync("heard");
        Assert.Equal(true, await RunAsync("UpdateMembershipKey", ("Version", 1)));
        await ReadVersionAsync();
        Assert.Equal(3, await ReadVersionAsync());
    }

    [Fact]
    public async Task Silo_of_an_earlier_version_is_judged_by_its_own_clock()
    {
        await ExecuteAsync("UPDATE orleans_silo SET heard = NULL, alive = now()");
        await ReadVersionAsync();
        Assert.Equal(1, await ReadVersionAsync());
        await ExecuteAsync("UPDATE orleans_silo SET alive = now() - interval '1 min'");
        await ReadVersionAsync();
        Assert.Equal(2, await ReadVersionAsync());
    }

    /// <summary>Silos of several hosts can have the same loopback address and port, and start in the same second.</summary>
    [Fact]
    public async Task Each_silo_gets_a_different_generation()
    {
        await using var database = await PostgresDatabase.OpenAsync(
            fixture.Server.ConnectionString, _cluster, Genesis.State, Genesis.Znodes(), default);
        int[] taken = await Task.WhenAll(
            Enumerable.Range(0, 10).Select(_ => database.TakeSiloGenerationAsync("d", 100, default).AsTask()));
        Assert.Equal(Enumerable.Range(100, 10), taken.Order());
        Assert.Equal(200, await database.TakeSiloGenerationAsync("d", 200, default));
        Assert.Equal(201, await database.TakeSiloGenerationAsync("d", 150, default));
        Assert.Equal(50, await database.TakeSiloGenerationAsync("other", 50, default));
    }

    [Fact]
    public async Task Silent_silo_is_ignored_after_ten_minutes()
    {
        await ExecuteAsync("UPDATE orleans_silo SET heard = now() - interval '11 min'");
        await ReadVersionAsync();
        Assert.Equal(1, await ReadVersionAsync());
        await RunAsync("CleanupDefunctSiloEntriesKey");
        Assert.Equal(1L, await CountAsync());
        await ExecuteAsync("UPDATE orleans_silo SET alive = alive - interval '1 s'");
        await RunAsync("CleanupDefunctSiloEntriesKey");
        Assert.Equal(0L, await CountAsync());
    }

    private async Task<long> CountAsync()
    {
        await using var command = new NpgsqlCommand("SELECT count(*) FROM orleans_silo", _connection);
        return (long)(await command.ExecuteScalarAsync())!;
    }

    private Task MakeSilentAsync(string column) => ExecuteAsync($"UPDATE orleans_silo SET {column} = now() - interval '21 s'");

    // The statement returns the version before its own change.
    private async Task<int> ReadVersionAsync() => (int)(await RunAsync("MembershipReadAllKey"))!;

    private async Task<object?> RunAsync(string key, params (string Name, object Value)[] others)
    {
        string text = OrleansSchema.Statements.Single(statement => statement.Key == key).Text;
        await using var command = new NpgsqlCommand(text, _connection);
        (string Name, object Value)[] all =
        [
            ("DeploymentId", "d"), ("Address", "127.0.0.1"), ("Port", 1), ("Generation", 1), ("SiloName", "s"), ("HostName", "h"),
            ("Status", Active), ("ProxyPort", 2), ("StartTime", _alive), ("IAmAliveTime", _alive), ("SuspectTimes", ""),
            .. others,
        ];
        foreach (var (name, value) in all)
        {
            if (text.Contains($"@{name}", StringComparison.Ordinal))
                command.Parameters.AddWithValue(name, value);
        }
        return await command.ExecuteScalarAsync();
    }

    private async Task ExecuteAsync(string text)
    {
        await using var command = new NpgsqlCommand(text, _connection);
        await command.ExecuteNonQueryAsync();
    }
}

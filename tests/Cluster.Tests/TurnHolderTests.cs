using System.Diagnostics;
using System.Globalization;
using Coordination.Cluster.Tests.Histories.Clients;
using Coordination.Cluster.Tests.Load;
using Npgsql;

namespace Coordination.Cluster.Tests;

/// <summary>The silo that has the append lock is killed or paused.</summary>
[Trait("Length", "long")]
public sealed class TurnHolderTests(ITestOutputHelper output)
{
    // A silo that has the append lock and does nothing with it.
    private const string HolderQuery =
        """
        SELECT activity.application_name FROM pg_locks AS lock JOIN pg_stat_activity AS activity USING (pid)
        WHERE lock.locktype = 'advisory' AND lock.granted AND activity.state = 'idle in transaction'
        """;

    private const string NamePrefix = "silo-";

    // PostgreSQL releases the lock after 100 ms, and the others wait for at most 40 ms. A busy machine is slower.
    private static readonly TimeSpan s_maxGap = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_window = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(15);

    [Fact]
    public Task Other_silos_append_when_the_lock_holder_is_killed() => Timing.RepeatOnceAsync(async () =>
    {
        await using var cluster = await StartAsync();
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { SessionTimeout = s_timeout });
        int holder = await PauseHolderAsync(cluster);
        var others = OthersOf(load, holder);
        long killed = Stopwatch.GetTimestamp();
        await cluster.Silos[holder].KillAsync();
        var gap = await MeasureGapAsync(others, killed);
        await cluster.Silos[holder].StartAgainAsync();
        output.WriteLine(await load.VerifyAsync());
        Timing.ExpectAtMost(gap, s_maxGap);
    });

    [Fact]
    public Task Other_silos_append_while_the_lock_holder_is_paused() => Timing.RepeatOnceAsync(async () =>
    {
        await using var cluster = await StartAsync();
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { SessionTimeout = s_timeout });
        int holder = await PauseHolderAsync(cluster);
        var gap = await MeasureGapAsync(OthersOf(load, holder), Stopwatch.GetTimestamp());
        // The paused silo has lost the lock.
        await using var connection = new NpgsqlConnection(cluster.Database.ConnectionString);
        await connection.OpenAsync();
        await Wait.UntilAsync(
            async () => await FindHolderAsync(connection) != holder, s_maxWait, () => "the paused silo still has the lock");
        cluster.Silos[holder].Continue();
        output.WriteLine(await load.VerifyAsync());
        cluster.AssertAllRun();
        Timing.ExpectAtMost(gap, s_maxGap);
    });

    private static Task<PostgresCluster> StartAsync() => PostgresCluster.StartAsync(new ClusterOptions
    {
        // Longer than the test, so that the others do not wait for a lease.
        Lease = s_maxWait,
        ConnectionString = (number, direct) =>
            new NpgsqlConnectionStringBuilder(direct) { ApplicationName = $"{NamePrefix}{number}" }.ConnectionString,
    });

    // A silo has the lock for about a millisecond. If it was paused too late, it continues.
    private static async Task<int> PauseHolderAsync(PostgresCluster cluster)
    {
        await using var connection = new NpgsqlConnection(cluster.Database.ConnectionString);
        await connection.OpenAsync();
        var trying = Stopwatch.StartNew();
        while (trying.Elapsed < s_maxWait)
        {
            if (await FindHolderAsync(connection) is not { } holder)
                continue;
            cluster.Silos[holder].Pause();
            if (await FindHolderAsync(connection) == holder)
                return holder;
            cluster.Silos[holder].Continue();
        }
        throw new TimeoutException("no silo could be paused while it had the lock");
    }

    private static async Task<int?> FindHolderAsync(NpgsqlConnection connection)
    {
        await using var command = new NpgsqlCommand(HolderQuery, connection);
        return await command.ExecuteScalarAsync() is string name
            ? int.Parse(name.AsSpan(NamePrefix.Length), CultureInfo.InvariantCulture)
            : null;
    }

    private static List<HistoryClient> OthersOf(WriteLoad load, int holder)
    {
        var others = load.Clients.Where(client => client.Silo != holder).ToList();
        Assert.NotEmpty(others);
        return others;
    }

    private async Task<TimeSpan> MeasureGapAsync(List<HistoryClient> others, long since)
    {
        foreach (var client in others)
            await Wait.UntilAsync(
                () => client.HasWrittenSince(since), s_maxWait, () => $"{client} writes nothing");
        var gap = others.Max(client => client.MaxGapAround(since, s_window));
        output.WriteLine($"no answer to one of {others.Count} others for {gap.TotalMilliseconds:0} ms");
        return gap;
    }
}

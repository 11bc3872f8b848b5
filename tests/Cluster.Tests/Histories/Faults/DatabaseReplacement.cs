using System.Net;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;
using Npgsql;

namespace Coordination.Cluster.Tests.Histories.Faults;

/// <summary>Replaces the database of a cluster by a backup, by an asynchronous standby or by a synchronous one. The first two lack
/// the last acknowledged writes.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="networks">The proxies between the silos and the database.</param>
/// <param name="lease">How long a silo may serve without the database.</param>
internal sealed class DatabaseReplacement(PostgresCluster cluster, IReadOnlyList<TcpProxy> networks, TimeSpan lease)
    : IAsyncDisposable
{
    private const int MinWritten = 500;
    private const int MaxWritten = 3000;

    private static readonly TimeSpan s_slack = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    private PostgresServer? _standby;

    /// <summary>The current database.</summary>
    public PostgresServer Current { get; private set; } = cluster.Database;

    /// <summary>The writes that were lost with the first database; null if there were none.</summary>
    public Loss? Loss { get; private set; }

    /// <summary>Lets the silos write for a while, and replaces the database.</summary>
    /// <remarks><paramref name="prepareAsync"/> runs just before the database is lost.</remarks>
    public Task ReplaceAsync(FaultLog faultLog, Random random, Func<Task> prepareAsync)
    {
        return random.Next(3) switch
        {
            0 => RestoreAsync(faultLog, LetWriteAsync),
            1 => PromoteAsync(faultLog, LetWriteAsync),
            _ => PromoteSynchronousAsync(faultLog, LetWriteAsync),
        };

        async Task LetWriteAsync()
        {
            await Task.Delay(random.Next(MinWritten, MaxWritten));
            await prepareAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_standby is not null)
            await _standby.DisposeAsync();
    }

    private async Task RestoreAsync(FaultLog faultLog, Func<Task> letWriteAsync)
    {
        var database = cluster.Database;
        await database.StopAsync();
        database.Keep();
        await database.StartAgainAsync();
        await letWriteAsync();
        faultLog.Fault("database restored");
        await LoseAsync(faultLog, async () =>
        {
            await database.StopAsync();
            database.Restore();
            await database.StartAgainAsync();
        });
    }

    private async Task PromoteAsync(FaultLog faultLog, Func<Task> letWriteAsync)
    {
        _standby = await PostgresServer.StartStandbyAsync(cluster.Database);
        await _standby.StopFollowingAsync();
        await letWriteAsync();
        faultLog.Fault("standby promoted");
        await LoseAsync(faultLog, () => TakeOverAsync(_standby));
    }

    private async Task PromoteSynchronousAsync(FaultLog faultLog, Func<Task> letWriteAsync)
    {
        _standby = await PostgresServer.StartStandbyAsync(cluster.Database);
        await cluster.Database.WaitForStandbyAsync("*");
        await letWriteAsync();
        faultLog.Fault("synchronous standby promoted");
        await TakeOverAsync(_standby);
        foreach (var network in networks)
            network.Cut();
        faultLog.Note("the database was replaced");
    }

    private async Task TakeOverAsync(PostgresServer standby)
    {
        await cluster.Database.KillAsync();
        await standby.PromoteAsync();
        foreach (var network in networks)
            network.Redirect(new IPEndPoint(IPAddress.Loopback, standby.Port));
        Current = standby;
    }

    // The silos cannot reach any database until their leases have ended.
    private async Task LoseAsync(FaultLog faultLog, Func<Task> replaceAsync)
    {
        using var limit = new CancellationTokenSource(s_timeout);
        foreach (var network in networks)
            network.Refuse();
        var servingEnds = Task.Delay(lease + s_slack, limit.Token);
        await WaitUntilUnusedAsync(cluster.Database, limit.Token);
        var lost = await ClusterLog.ReadAsync(cluster);
        await replaceAsync();
        var kept = await ClusterLog.ReadAsync(cluster, Current);
        Assert.True(
            lost.Entries.Take(kept.Entries.Count).Select(static entry => entry.Header)
                .SequenceEqual(kept.Entries.Select(static entry => entry.Header)),
            "the new database has entries that the lost one did not have");
        await servingEnds;
        Loss = new Loss(lost, kept.LastZxid, faultLog.Now);
        foreach (var network in networks)
            network.Restore();
        faultLog.Note("the database was replaced");
    }

    // A commit can still succeed after its connection has been cut.
    private static async Task WaitUntilUnusedAsync(PostgresServer server, CancellationToken cancellationToken)
    {
        await using var source = NpgsqlDataSource.Create(server.ConnectionString);
        await using var others = source.CreateCommand(
            "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()");
        await Wait.UntilAsync(async () => await others.ExecuteScalarAsync(cancellationToken) is 0L, "no connections");
    }
}

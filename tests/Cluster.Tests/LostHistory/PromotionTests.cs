using System.Collections.Concurrent;
using System.Net;
using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Cluster.Tests.Gateways;
using Coordination.Grains;
using Coordination.Grains.Messages;
using SessionExpiredException = Coordination.Testing.RawProtocol.SessionExpiredException;

namespace Coordination.Cluster.Tests.LostHistory;

/// <summary>A standby is promoted, and no operator runs <c>database recover</c>.</summary>
[Trait("Length", "long")]
public sealed class PromotionTests : IAsyncLifetime
{
    // The maximum of the default options. The clients then outlast the restart of the silos, which must end their sessions.
    private static readonly TimeSpan s_sessionTimeout = TimeSpan.FromSeconds(40);
    private static readonly ConnectParameters s_patient = new() { SessionTimeout = s_sessionTimeout };

    private readonly ConcurrentQueue<ExportTick> _ticks = new();
    // Disposed by the cluster.
    private PostgresServer _primary = null!;
    private PostgresServer _standby = null!;

    private string BothServers =>
        $"Host=127.0.0.1:{_primary.Port},127.0.0.1:{_standby.Port};Username=coordination;Database=postgres";

    public async ValueTask InitializeAsync()
    {
        _primary = await PostgresServer.StartAsync();
        _standby = await PostgresServer.StartStandbyAsync(_primary);
    }

    public async ValueTask DisposeAsync() => await _standby.DisposeAsync();

    [Fact]
    public async Task Schedulers_follow_the_database_after_a_failover_that_loses_writes()
    {
        // The default timeouts, but free ports for the gateways.
        var options = ClusterOptions.Default with
        {
            UsesDefaults = false,
            Silos = 2,
            ForwardsWrites = true,
            ConnectionString = (_, _) => BothServers,
        };
        await using var cluster = await PostgresCluster.StartAsync(options, _primary);
        await using var supervisor = new Supervisor(cluster);
        await using var orleans = await ExportScheduler.StartAsync(cluster, usesOrleans: true, _ticks, s_sessionTimeout);
        await using var tcp = await ExportScheduler.StartAsync(cluster, usesOrleans: false, _ticks, s_sessionTimeout);
        ExportScheduler[] schedulers = [orleans, tcp];
        await AddEntryAsync(tcp.Client, "orders", "old");
        await ExpectEntriesAsync("orders=old");
        await using var value = await CachedValue.StartAsync(orleans.Client, "/conf/exports/orders/table");
        await using var cache = await ZnodeCache.StartAsync(tcp.Client, "/conf/exports", CacheScope.Children);
        await _standby.CatchUpWithAsync(_primary);
        await _standby.StopFollowingAsync();

        Assert.True(await value.TrySetAsync("new"u8.ToArray()));
        await AddEntryAsync(tcp.Client, "ghost", "any");
        await ExpectEntriesAsync("ghost=any orders=new");
        await Wait.UntilAsync(() => _ticks.Any(static tick => tick.Entry == "ghost=any"));
        // Each start begins an epoch, which the standby would begin again.
        await cluster.Silos[0].KillAsync();
        await Wait.UntilAsync(() => !supervisor.Exits.IsEmpty);
        await cluster.WaitUntilReadyAsync();
        var sessions = await Task.WhenAll(schedulers.Select(static scheduler => scheduler.Client.ConnectedAsync()));
        var locks = await Task.WhenAll(schedulers.Select(LockAsync));
        await _primary.KillAsync();
        long[] earlier = [.. locks.Select(static held => held.FencingToken), .. _ticks.Select(static tick => tick.FencingToken)];
        await _standby.PromoteAsync();

        // The silo that has started during the lost time can first notice that its entry is gone.
        var exitsAfterLoss = supervisor.Exits.Where(
            static exit => exit.Output.Contains("LogHistoryChangedException") || exit.Output.Contains("has lost its entry"));
        await Wait.UntilAsync(() => exitsAfterLoss.Count() == 2, () => cluster.Output);
        Assert.All(exitsAfterLoss, static exit => Assert.Equal(1, exit.Code));
        _ticks.Clear();
        await Wait.UntilAsync(() => locks.All(static held => held.LostToken.IsCancellationRequested), () => cluster.Output);
        Assert.All(sessions, static session => Assert.NotEqual(SessionEnd.None, session.End));
        await ExpectEntriesAsync("orders=old");
        await Wait.UntilAsync(() => value.Current?.Text == "old" && cache.GetChildren("/conf/exports") is ["orders"]);
        await Wait.UntilAsync(() => _ticks.Count >= 5 && _ticks.TakeLast(5).All(static tick => tick.Entry == "orders=old"));
        var next = await Task.WhenAll(schedulers.Select(LockAsync));
        Assert.All(
            [.. next.Select(static held => held.FencingToken), .. _ticks.Select(static tick => tick.FencingToken)],
            (long token) => Assert.InRange(token, earlier.Max() + 1, 1L << 53));
        await using var changes = tcp.Client.WatchChangesAsync("/conf", earlier.Max()).GetAsyncEnumerator();
        Assert.True(await Wait.ForAsync(changes.MoveNextAsync().AsTask()));
        Assert.Equal(ZnodeChangeKind.HistoryLost, changes.Current.Kind);

        Task ExpectEntriesAsync(string entries) => Wait.UntilAsync(
            () => schedulers.All(scheduler => scheduler.Entries == entries), () => $"{orleans.Entries}; {tcp.Entries}");

        static Task<LockHandle> LockAsync(ExportScheduler scheduler, int index) =>
            Wait.ForAsync(new DistributedLock(scheduler.Client, $"/lock-{index}").AcquireAsync());
    }

    [Fact]
    public async Task Silo_that_has_not_seen_the_loss_expires_only_the_sessions_that_have()
    {
        await using var link = new TcpProxy(new IPEndPoint(IPAddress.Loopback, _primary.Port));
        string throughLink = $"{_primary.ConnectionString};Port={link.EndPoint.Port}";
        var options = ClusterOptions.LongTimeouts with
        {
            Silos = 2,
            Name = ClusterOptions.Default.Name,
            Lease = TimeSpan.FromMinutes(1),
            ConnectionString = (silo, direct) => silo == 0 ? direct : throughLink,
        };
        await using var cluster = await PostgresCluster.StartAsync(options, _primary);
        await using var application = await Scheduler.StartAsync($"{cluster.Gateways[1]}");
        var pinging = await GrainSession.OpenAsync(application.Grains, 1, new SessionOpening(40_000));
        var attaching = await GrainSession.OpenAsync(application.Grains, 2, new SessionOpening(40_000));
        var unaffected = await GrainSession.OpenAsync(application.Grains, 3, new SessionOpening(40_000));
        var calling = await GrainSession.OpenAsync(application.Grains, 4, new SessionOpening(40_000));
        await using var holder = await cluster.ConnectAsync(0, s_patient);
        await using var bystander = await cluster.ConnectAsync(0, s_patient);
        Assert.True((await holder.CreateAsync("/kept-lock", null, CreateMode.Ephemeral)).IsOk);
        var beforeLoss = AttachmentOf(bystander) with { LastZxidSeen = holder.LastZxidSeen };
        await _standby.CatchUpWithAsync(_primary);
        await _standby.StopFollowingAsync();
        link.Refuse();
        long lost = (await holder.CreateAsync("/lost-lock", null, CreateMode.Ephemeral)).Zxid;
        pinging.Saw(lost);
        attaching.Saw(lost);
        calling.Saw(lost);
        await cluster.Silos[0].KillAsync();
        await _primary.KillAsync();
        await _standby.PromoteAsync();
        link.Redirect(new IPEndPoint(IPAddress.Loopback, _standby.Port));
        link.Restore();

        // The response to this call has a later zxid than the lost one.
        await CallWhenServedAsync(async () => await calling.Znode("/").ExistsAsync() is not null);
        Assert.False(await CallWhenServedAsync(calling.KeepAliveAsync));
        // kazoo asks for a new session with the old zxid, and keeps that zxid until its first response.
        await using var fresh = await cluster.ConnectWhenServedAsync(1, s_patient with { LastZxidSeen = lost });
        await using var again = await cluster.ConnectAsync(1, AttachmentOf(fresh) with { LastZxidSeen = lost });
        await Assert.ThrowsAsync<SessionExpiredException>(
            () => cluster.ConnectAsync(1, beforeLoss with { LastZxidSeen = lost, Password = new byte[16] }));
        await using var continued = await cluster.ConnectAsync(1, beforeLoss);
        Assert.True((await continued.ExistsAsync("/kept-lock")).IsOk);
        await Assert.ThrowsAsync<SessionExpiredException>(() => cluster.MoveAsync(holder, 1));
        Assert.Equal(ErrorCode.NoNode, (await continued.ExistsAsync("/kept-lock")).Error);
        Assert.False(await CallWhenServedAsync(pinging.KeepAliveAsync));
        Assert.False(await CallWhenServedAsync(attaching.AttachAsync));
        Assert.True(await CallWhenServedAsync(unaffected.KeepAliveAsync));
        Assert.InRange(((await continued.CreateAsync("/next", null)).Zxid >> 32) - (lost >> 32), 2, 600);
        Assert.False(cluster.Silos[1].HasExited, cluster.Output);
    }

    [Fact]
    public async Task Failover_without_loss_ends_no_session_and_no_stream()
    {
        await _primary.WaitForStandbyAsync("*");
        var options = ClusterOptions.LongTimeouts with
        {
            Silos = 2,
            ForwardsWrites = true,
            ConnectionString = (_, _) => BothServers,
        };
        await using var cluster = await PostgresCluster.StartAsync(options, _primary);
        await using var holder = await cluster.ConnectAsync(0, s_patient);
        long token = (await holder.CreateAsync("/lock", null, CreateMode.Ephemeral)).Zxid;

        await _primary.KillAsync();
        await _standby.PromoteAsync();
        await cluster.WaitUntilReadyAsync();

        await using var moved = await cluster.ConnectWhenServedAsync(1, AttachmentOf(holder));
        long changed = (await moved.SetDataAsync("/lock", [1])).Zxid;
        Assert.InRange((changed >> 32) - (token >> 32), 2, 600);
        await moved.WatchZnodeFromAsync(1, "/lock", token);
        var update = await Wait.ForAsync(moved.Updates.ReadAsync().AsTask());
        Assert.Equal((ToldUpdateKind.DataSet, changed), (update.Kind, update.Zxid));
        Assert.All(cluster.Silos, silo => Assert.False(silo.HasExited, cluster.Output));
    }

    private static ConnectParameters AttachmentOf(RawZooKeeperClient client) =>
        s_patient with { SessionId = client.SessionId, Password = client.Password, LastZxidSeen = client.LastZxidSeen };

    private static async Task AddEntryAsync(ICoordinationClient client, string name, string table)
    {
        await client.EnsurePathAsync($"/conf/exports/{name}");
        await client.CreateAsync($"/conf/exports/{name}/table", table);
        await client.CreateAsync($"/conf/exports/{name}/cron", "@every 1s");
    }

    // Orleans calls the dead silo until it has detected the failure.
    private static async Task<bool> CallWhenServedAsync(Func<Task<bool>> call)
    {
        bool result = false;
        Exception? failure = null;
        await Wait.UntilAsync(
            async () => (failure = await Record.ExceptionAsync(async () => result = await call())) is null, () => $"{failure}");
        return result;
    }
}

namespace Coordination.Cluster.Tests.LostHistory;

/// <summary>Random restarts, promotions and restores of a database whose role cannot read the timeline. No operator
/// helps.</summary>
[Trait("Length", "long")]
public sealed class RandomLossTests(ITestOutputHelper output) : IAsyncLifetime
{
    // No session ends by its timeout, so only the loss can end one.
    private static readonly ConnectParameters s_patient = new() { SessionTimeout = TimeSpan.FromMinutes(10) };

    private readonly List<PostgresServer> _servers = [];
    private PostgresServer _primary = null!;
    private TcpProxy _address = null!;
    private PostgresCluster _cluster = null!;
    private Random _random = null!;
    private long _highestToken;

    public async ValueTask InitializeAsync()
    {
        _primary = await StartEmptyServerAsync();
        _address = new TcpProxy(_primary.EndPoint);
    }

    public async ValueTask DisposeAsync()
    {
        await _address.DisposeAsync();
        foreach (var server in _servers)
            await server.DisposeAsync();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Fencing_tokens_rise_and_holders_of_lost_locks_expire(int seed)
    {
        await using var cluster = await StartClusterAsync(seed);
        await using var supervisor = new Supervisor(cluster);
        Func<Task>[] steps = [RestartAsync, SwitchOverAsync, PromoteLaggingStandbysAsync, RestoreDumpAsync, RestoreCopyAsync];
        _random.Shuffle(steps);

        foreach (var step in steps)
        {
            output.WriteLine(step.Method.Name);
            await step();
        }

        await using var last = await ConnectAsync(s_patient);
        await LockAsync(last);
    }

    [Fact]
    public async Task Fencing_tokens_rise_if_a_more_current_standby_is_promoted_second()
    {
        await using var cluster = await StartClusterAsync(seed: 1);
        await using var supervisor = new Supervisor(cluster);
        await using var opened = await ConnectAsync(s_patient);
        var (lagging, current) = (await StartStandbyAsync(), await StartStandbyAsync());
        await lagging.CatchUpWithAsync(_primary);
        await lagging.StopFollowingAsync();
        // Longer than the time between the two promotions, so the first one skips more epochs.
        await Task.Delay(TimeSpan.FromSeconds(30));
        await using var writer = await ConnectAsync(s_patient);
        await current.CatchUpWithAsync(_primary);
        await _primary.KillAsync();
        await lagging.PromoteAsync();
        await MoveToAsync(lagging);
        await using var holder = await ConnectAsync(AttachmentOf(opened));
        await LockAsync(holder);

        await _primary.KillAsync();
        await current.PromoteAsync();
        await MoveToAsync(current);

        await Assert.ThrowsAsync<SessionExpiredException>(() => ConnectAsync(AttachmentOf(holder)));
        await using var next = await ConnectAsync(s_patient);
        await LockAsync(next);
    }

    private async Task<PostgresCluster> StartClusterAsync(int seed)
    {
        _random = new Random(seed);
        var options = ClusterOptions.Default with
        {
            UsesDefaults = false,
            Silos = 2,
            ForwardsWrites = true,
            ConnectionString = (_, _) => $"Host={_address.EndPoint};Username=tenant;Database=postgres",
            Arguments = static _ => ["--max-session-timeout", "600000"],
        };
        // The cluster disposes of this server, which no silo uses.
        _cluster = await PostgresCluster.StartAsync(options, await PostgresServer.StartAsync());
        return _cluster;
    }

    private Task RestartAsync() => ExpectNoLossAsync(async () =>
    {
        await _primary.KillAsync();
        await _primary.StartAgainAsync();
    });

    private Task SwitchOverAsync() => ExpectNoLossAsync(async () =>
    {
        var standby = await StartStandbyAsync();
        await standby.CatchUpWithAsync(_primary);
        // A shutdown sends the rest of the WAL.
        await _primary.StopAsync();
        await standby.PromoteAsync();
        await MoveToAsync(standby);
    });

    // Both promotions begin the same timeline.
    private Task PromoteLaggingStandbysAsync() => ExpectLossesAsync(async () =>
    {
        Queue<PostgresServer> standbys = new([await StartStandbyAsync(), await StartStandbyAsync()]);
        // As an operator would, the test first promotes the standby that has received more.
        foreach (var standby in standbys.Reverse())
        {
            await standby.CatchUpWithAsync(_primary);
            await standby.StopFollowingAsync();
        }
        return async () =>
        {
            var standby = standbys.Dequeue();
            await _primary.KillAsync();
            await standby.PromoteAsync();
            await MoveToAsync(standby);
        };
    });

    private Task RestoreDumpAsync() => ExpectLossesAsync(async () =>
    {
        byte[] dump = await _primary.DumpAsync(_cluster.Name);
        return async () =>
        {
            var target = _random.Next(2) == 0 ? _primary : await StartEmptyServerAsync();
            _address.Refuse();
            await target.RunScriptAsync(new MemoryStream(dump));
            await MoveToAsync(target);
        };
    });

    private Task RestoreCopyAsync() => ExpectLossesAsync(async () =>
    {
        await _primary.StopAsync();
        _primary.Keep();
        await _primary.StartAgainAsync();
        return async () =>
        {
            await _primary.KillAsync();
            _primary.Restore();
            await _primary.StartAgainAsync();
        };
    });

    private async Task ExpectNoLossAsync(Func<Task> interrupt)
    {
        await using var holder = await ConnectAsync(s_patient);
        string held = await LockAsync(holder);

        await interrupt();

        await using var continued = await ConnectAsync(AttachmentOf(holder));
        Assert.True((await continued.ExistsAsync(held)).IsOk);
    }

    // Copies the database, and returns to that copy once or twice. The copy has the sessions of the holders, but not their locks.
    private async Task ExpectLossesAsync(Func<Task<Func<Task>>> copy)
    {
        List<ConnectParameters> holders = [];
        for (int losses = 1 + _random.Next(2); holders.Count < losses;)
        {
            await using var opened = await ConnectAsync(s_patient);
            holders.Add(AttachmentOf(opened));
        }
        var returnToCopy = await copy();
        foreach (var attachment in holders)
        {
            await RestartSilosAsync(_random.Next(3));
            await using var holder = await ConnectAsync(attachment);
            await LockAsync(holder);

            await returnToCopy();

            await Assert.ThrowsAsync<SessionExpiredException>(() => ConnectAsync(AttachmentOf(holder)));
        }
    }

    // Each start can begin an epoch.
    private async Task RestartSilosAsync(int count)
    {
        for (int start = 0; start < count; start++)
        {
            int silo = _random.Next(_cluster.Silos.Count);
            await (await ConnectAsync(s_patient, silo)).DisposeAsync();
            _cluster.Silos[silo].Send(UnixSignal.Kill);
            await (await ConnectAsync(s_patient, silo)).DisposeAsync();
        }
    }

    // The zxid of an ephemeral znode is the fencing token of a lock.
    private async Task<string> LockAsync(RawZooKeeperClient holder)
    {
        string path = $"/lock-{_highestToken:x}";
        var created = await holder.CreateAsync(path, null, CreateMode.Ephemeral);
        output.WriteLine($"  token 0x{created.Zxid:x}");
        Assert.True(created.IsOk, $"{created}{_cluster.Output}");
        Assert.InRange(created.Zxid, _highestToken + 1, 1L << 53);
        _highestToken = created.Zxid;
        return path;
    }

    // Opening or attaching a session is a write, so only a silo that uses the present database succeeds.
    private async Task<RawZooKeeperClient> ConnectAsync(ConnectParameters parameters, int? silo = null)
    {
        int chosen = silo ?? _random.Next(_cluster.Silos.Count);
        return await _cluster.ConnectWhenServedAsync(chosen, parameters);
    }

    private static ConnectParameters AttachmentOf(RawZooKeeperClient client) =>
        s_patient with { SessionId = client.SessionId, Password = client.Password, LastZxidSeen = client.LastZxidSeen };

    private async Task MoveToAsync(PostgresServer server)
    {
        if (server != _primary && _primary.IsRunning)
            await _primary.KillAsync();
        _primary = server;
        _address.Redirect(server.EndPoint);
        _address.Restore();
    }

    private async Task<PostgresServer> StartStandbyAsync()
    {
        _servers.Add(await PostgresServer.StartStandbyAsync(_primary));
        return _servers[^1];
    }

    private async Task<PostgresServer> StartEmptyServerAsync()
    {
        _servers.Add(await PostgresServer.StartAsync());
        await _servers[^1].QueryAsync(
            "CREATE ROLE tenant LOGIN", "GRANT CREATE ON DATABASE postgres TO tenant",
            "REVOKE EXECUTE ON FUNCTION pg_current_wal_lsn FROM PUBLIC");
        return _servers[^1];
    }
}

using System.Threading.Channels;
using Coordination.Client.Recipes;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using ErrorCode = Coordination.Protocol.ErrorCode;

namespace Coordination.Client.Tests.ThroughGrains;

/// <summary>The typed session on one silo. The history checks of the clusters cover the loss of silos.</summary>
public sealed class OrleansSessionTests(Servers servers) : ClientTest(servers), IAsyncLifetime
{
    private readonly Servers _servers = servers;
    private readonly string _root = NewPath();
    private OrleansSession _session = null!;

    public async ValueTask InitializeAsync()
    {
        _session = await OrleansSession.OpenAsync(_servers.Silo.Grains, options => options with
        {
            ConnectionString = _root,
            SessionTimeout = TimeSpan.FromSeconds(40),
            Credentials = [Credential.Digest("alice", "secret")],
        });
        foreach (string path in (string[])["/", "/a", "/b"])
            await _session.Znode(path).CreateAsync(new ZnodeCreation(null));
    }

    public async ValueTask DisposeAsync() => await _session.DisposeAsync();

    [Fact]
    public async Task Calls_keep_their_order_without_being_awaited()
    {
        var a = _session.Znode("/a");

        var calls = Enumerable.Range(0, 200).Select(i => (Set: a.SetAsync([(byte)i], i), Get: a.GetAsync())).ToList();

        foreach (var (i, (set, get)) in calls.Index())
        {
            Assert.Equal([(byte)i], (await get).Data!);
            Assert.InRange((await get).Zxid, (await set).Mzxid, i < 199 ? (await calls[i + 1].Set).Mzxid - 1 : long.MaxValue);
        }
    }

    [Fact]
    public async Task Results_and_errors_are_those_of_the_grains()
    {
        var grains = await GrainSession.OpenAsync(_servers.Silo.Grains, Random.Shared.NextInt64(), new SessionOpening(40_000));
        var (typed, direct) = (_session.Znode("/"), grains.Znode(_root));
        await typed.SetAsync([1]);
        await typed.SetAclAsync([Acl.Open], 0);

        Assert.Equivalent((await direct.GetAsync()) with { Zxid = 0 }, (await typed.GetAsync()) with { Zxid = 0 });
        Assert.Equal((await direct.GetChildrenAsync()).Names, (await typed.GetChildrenAsync()).Names);
        Assert.Equal((await direct.GetAclAsync()).Acl, (await typed.GetAclAsync()).Acl);
        Assert.Equal(await direct.ExistsAsync(), await typed.ExistsAsync());
        Assert.Null(await _session.Znode("/missing").ExistsAsync());
        var missing = await Assert.ThrowsAsync<ZnodeException>(() => _session.Znode("/missing").GetAsync());
        Assert.Equal((ErrorCode.NoNode, "/missing", true), (missing.Code, missing.Path, missing.Zxid > 0));
        Assert.Equal(ErrorCode.NotEmpty, (await Assert.ThrowsAsync<ZnodeException>(() => typed.DeleteAsync())).Code);
        Assert.Equal(3, (await _session.TakeNumbersAsync(_root, 3)).Count);
        await grains.CloseAsync();
    }

    [Fact]
    public async Task Multi_is_fenced_by_a_lock()
    {
        var held = await new DistributedLock(_session.Client, "/lock").AcquireAsync();
        ZnodeOperation[] operations =
        [
            ZnodeOperation.Set("/a", [1]), ZnodeOperation.CheckHeld(held.Path, held.FencingToken),
            ZnodeOperation.Create("/a/s-", new ZnodeCreation(null, CreateMode.PersistentSequential)),
        ];

        var multi = await _session.CommitAsync(operations);
        await held.DisposeAsync();
        var failure = await Assert.ThrowsAsync<ZnodeException>(() => _session.CommitAsync(operations));

        Assert.Equal((multi.Zxid, "/a/s-0000000000"), (multi.Results[0].Stat!.Value.Mzxid, multi.Results[2].Path));
        Assert.Equal((ErrorCode.NoNode, 1), (failure.Code, failure.FailedOperation));
    }

    [Fact]
    public async Task Ticket_has_the_session_and_its_identities_until_the_disposal()
    {
        var (ticket, ended) = (await _session.GetTicketAsync(), _session.Ended);
        var mine = _servers.Silo.Grains.GetGrain<IZnodeGrain>($"{_root}/mine");

        var created = await mine.CreateAsync(
            new ZnodeCreation([1], CreateMode.Ephemeral, [new Acl(Permissions.All, new Identity("auth", ""))]), ticket);
        _session.Saw(created.Zxid);

        Assert.Equal(_session.Client.Session!.Id, (await _session.Znode("/mine").GetAsync()).Stat.EphemeralOwner);
        Assert.False(ended.IsCancellationRequested);
        await _session.DisposeAsync();
        Assert.True(ended.IsCancellationRequested);
        Assert.Null(await mine.ExistsAsync());
        Assert.Equal(ErrorCode.SessionExpired, (await Assert.ThrowsAsync<ZnodeException>(() => mine.GetAsync(ticket))).Code);
    }

    [Fact]
    public async Task Socket_gets_no_ticket()
    {
        await using var tcp = await ConnectAsync(ServerKind.Silo);
        await using var session = new OrleansSession(_servers.Silo.Grains, tcp, "");

        Assert.Equal(ErrorCode.NoAuth, (await Assert.ThrowsAsync<ZnodeException>(() => session.GetTicketAsync())).Code);
    }

    [Fact]
    public async Task Observer_receives_the_events_of_all_its_subscriptions_once_and_in_order()
    {
        var observer = new Observer();
        await _session.Znode("/a").SubscribeAsync(observer);
        await _session.Znode("/a").SubscribeRecursivelyAsync(observer);
        await _session.Znode("/b").SubscribeAsync(observer);

        var expected = (await Task.WhenAll(Enumerable.Range(0, 2000).Select(i => SetAsync(i % 2 == 0 ? "/a" : "/b"))))
            .Select(static set => new ZnodeEvent(WatchEventType.NodeDataChanged, set.Path, set.Zxid)).ToList();
        long child = (await _session.Znode("/b/child").CreateAsync(new ZnodeCreation(null))).Zxid;
        await _session.Znode("/b/child/below").CreateAsync(new ZnodeCreation(null));
        await SetAsync("/b/child");

        foreach (var next in expected.Append(new ZnodeEvent(WatchEventType.NodeChildrenChanged, "/b", child)))
            Assert.Equal(next, await observer.NextAsync());
        await _session.Znode("/a").UnsubscribeAsync(observer);
        await SetAsync("/a");
        Assert.Equal((await SetAsync("/b")).Zxid, (await observer.NextAsync()).Zxid);
    }

    // 40 MB, of which the client buffers about one.
    [Fact]
    public async Task Slow_reader_receives_all_changes_from_the_log()
    {
        long start = (await _session.Znode("/a").GetAsync()).Zxid;
        await using var changes = _session.WatchAsync(["/a", "/b", "/missing"], start).GetAsyncEnumerator();
        var first = changes.MoveNextAsync().AsTask();

        var sets = await Task.WhenAll(Enumerable.Range(0, 400).Select(i => SetAsync(i % 3 == 0 ? "/a" : "/b", 50_000)));

        foreach (var (i, set) in sets.Index())
        {
            Assert.True(await (i == 0 ? first : changes.MoveNextAsync().AsTask()).WaitAsync(Soon));
            Assert.Equal((set.Path, set.Zxid, true), (changes.Current.Path, changes.Current.Zxid, changes.Current.IsLastOfZxid));
        }
    }

    [Fact]
    public async Task Hidden_change_of_one_path_does_not_delay_another_path()
    {
        // Any later write would end the delay, so the silo has no other client.
        await using var silo = await SiloInProcess.StartAsync(FreePort.Take());
        await using var session = await OrleansSession.OpenAsync(silo.Grains);
        var observer = new Observer();
        await session.Znode("/shown").SubscribeAsync(observer);
        await session.Znode("/hidden").SubscribeAsync(observer);

        var unreadable = new ZnodeCreation(null, CreateMode.Persistent, [new Acl(Permissions.Write, Identity.Anyone)]);
        var multi = await session.CommitAsync(
            ZnodeOperation.Create("/hidden", unreadable), ZnodeOperation.Create("/shown", new ZnodeCreation(null)));

        Assert.Equal(new ZnodeEvent(WatchEventType.NodeCreated, "/shown", multi.Zxid), await observer.NextAsync());
    }

    [Fact]
    public async Task Watch_reports_a_zxid_that_the_log_does_not_have()
    {
        var change = await _session.WatchAsync(["/a", "/b"], long.MaxValue - 1).FirstAsync().AsTask().WaitAsync(Soon);

        Assert.Equal(ZnodeChangeKind.HistoryLost, change.Kind);
    }

    [Fact]
    public async Task Invalid_path_fails_only_its_own_subscription()
    {
        var observer = new Observer();
        await _session.Znode("/a").SubscribeAsync(observer);

        var failure = await Assert.ThrowsAsync<ZnodeException>(() => _session.Znode("/b/").SubscribeAsync(observer));
        await Assert.ThrowsAsync<ZnodeException>(() => _session.WatchAsync(["/a", "/b/"]).FirstAsync().AsTask().WaitAsync(Soon));

        Assert.Equal(ErrorCode.BadArguments, failure.Code);
        Assert.Equal((await SetAsync("/a")).Zxid, (await observer.NextAsync()).Zxid);
    }

    private async Task<(string Path, long Zxid)> SetAsync(string path, int length = 1) =>
        (path, (await _session.Znode(path).SetAsync(new byte[length])).Mzxid);

    // It throws at each event, which must not end its subscriptions.
    private sealed class Observer : IZnodeObserver
    {
        private readonly Channel<ZnodeEvent> _events = Channel.CreateUnbounded<ZnodeEvent>();

        public Task<ZnodeEvent> NextAsync() => _events.Reader.ReadAsync().AsTask().WaitAsync(Soon);

        public Task ZnodeChangedAsync(ZnodeEvent znodeEvent)
        {
            _events.Writer.TryWrite(znodeEvent);
            return Task.FromException(new InvalidOperationException());
        }
    }
}

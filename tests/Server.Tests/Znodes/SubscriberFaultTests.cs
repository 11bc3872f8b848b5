using System.Text;
using Coordination.Engine.Requests;
using Coordination.Grains;
using Coordination.Grains.Memory;
using Coordination.Grains.Messages;
using Coordination.Grains.Setup;
using Coordination.Grains.Subscriptions;
using Coordination.Protocol;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Observers;
using Orleans;
using Orleans.Runtime;
using ErrorCode = Coordination.Protocol.ErrorCode;

namespace Coordination.Server.Tests.Znodes;

/// <summary>Subscriptions when their observer, their session, their grain or its storage fails.</summary>
public sealed class SubscriberFaultTests : IAsyncLifetime
{
    private const string Path = "/watched";

    private readonly TempFolder _folder = new();
    private readonly StateTable _storage = new();
    private readonly ZnodeListener _listener = new();
    private SiloInProcess _silo = null!;

    private IZnodeGrain Watched => _silo.Znode(Path);

    public async ValueTask InitializeAsync()
    {
        await StartAsync(new SiloSettings());
        await Watched.CreateAsync(new ZnodeCreation(null));
    }

    public async ValueTask DisposeAsync()
    {
        await _silo.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Subscription_continues_after_an_exception_of_its_observer()
    {
        int calls = 0;
        var failing = new ZnodeListener { OnEvent = _ => ++calls == 2 ? throw new TimeoutException() : Task.CompletedTask };
        await Watched.SubscribeAsync(Refer(failing));

        long[] zxids = [await SetAsync(), await SetAsync(), await SetAsync()];

        Assert.Equal([zxids[0], zxids[2]], (await failing.Events.ExactlyAsync(2)).Select(static one => one.Zxid));
    }

    [Theory]
    [InlineData(1 << 30, 3000)]
    [InlineData(1 << 20, 300)]
    public async Task Burst_beyond_the_queue_or_the_budget_is_reported_as_a_gap(long budget, int count)
    {
        await _silo.DisposeAsync();
        await StartAsync(new SiloSettings { ConnectionMemory = budget });
        string child = $"{Path}/{new string('c', 6000)}";
        await _silo.Znode(child).CreateAsync(new ZnodeCreation(null));
        var stuck = new TaskCompletionSource();
        var slow = new ZnodeListener { OnEvent = _ => stuck.Task };
        await Watched.SubscribeRecursivelyAsync(Refer(slow));

        var sets = await Task.WhenAll(
            Enumerable.Range(0, count).Select(_ => _silo.Writer.WriteAsync(Caller.Service, Writes.Set(child, "x"))));
        await Watched.GetAsync();
        stuck.SetResult();
        await Wait.UntilAsync(() => slow.Events.All.Any(static one => one.Type == WatchEventType.None));
        long last = await SetAsync();

        await Wait.UntilAsync(() => slow.Events.All[^1].Zxid == last);
        var gap = slow.Events.All.Last(static one => one.Type == WatchEventType.None);
        Assert.Equal(Path, gap.Path);
        Assert.Equal(
            sets.Select(static set => set.Zxid).Where(zxid => zxid > gap.Zxid).Order().Append(last),
            slow.Events.All.SkipWhile(one => one != gap).Skip(1).Select(static one => one.Zxid));
    }

    [Fact]
    public async Task Subscription_ends_with_its_session_and_reports_that()
    {
        var ticket = await _silo.OpenSessionAsync(1);
        var other = new ZnodeListener();
        await Watched.SubscribeAsync(Refer(_listener), ticket);
        await Watched.SubscribeAsync(Refer(other));
        await _silo.Session(1).CloseAsync(ticket.AttachZxid);
        await _silo.OpenSessionAsync(1);

        await SetAsync();
        await SetAsync();

        await other.Events.ExactlyAsync(2);
        await ExpectOnlyEndAsync(_listener);
        await _silo.Session(1).CloseAsync(_silo.Replica.State.Sessions[1].AttachZxid);
        await ZnodeAssert.FailsAsync(ErrorCode.SessionExpired, () => Watched.SubscribeAsync(Refer(_listener), ticket));
    }

    [Fact]
    public async Task End_of_the_session_is_reported_without_a_change_and_until_it_arrives()
    {
        int calls = 0;
        var unreachable = new ZnodeListener { OnEvent = _ => ++calls < 3 ? throw new OrleansException() : Task.CompletedTask };
        var ticket = await _silo.OpenSessionAsync(1);
        await Watched.SubscribeAsync(Refer(unreachable), ticket);

        await _silo.Session(1).CloseAsync(ticket.AttachZxid);

        await Wait.UntilAsync(() => _silo.Replica.State.Watches.Count == 0);
        await ExpectOnlyEndAsync(unreachable);
    }

    [Fact]
    public async Task End_that_has_waited_for_a_paused_client_is_reported_again()
    {
        var paused = new ZnodeListener { OnEvent = _ => Task.Delay(TimeSpan.FromSeconds(2.5)) };
        var ticket = await _silo.OpenSessionAsync(1);
        await Watched.SubscribeAsync(Refer(paused), ticket);
        await _silo.Session(1).CloseAsync(ticket.AttachZxid);

        await SetAsync();

        await Wait.UntilAsync(() => _silo.Replica.State.Watches.Count == 0);
        await paused.Events.ExactlyAsync(2);
        await ExpectOnlyEndAsync(paused);
    }

    [Fact]
    public async Task Renewal_with_the_next_session_reports_the_events_in_between()
    {
        var stuck = new TaskCompletionSource();
        var slow = new ZnodeListener { OnEvent = _ => stuck.Task };
        var (reference, other) = (Refer(slow), new ZnodeListener());
        var ticket = await _silo.OpenSessionAsync(1);
        await Watched.SubscribeAsync(reference, ticket);
        await Watched.SubscribeAsync(Refer(other));
        await _silo.Session(1).CloseAsync(ticket.AttachZxid);
        await SetAsync();
        await other.Events.ExactlyAsync(1);
        long missed = await SetAsync();
        await other.Events.ExactlyAsync(2);

        await Watched.SubscribeAsync(reference, await _silo.OpenSessionAsync(2));
        stuck.SetResult();
        long next = await SetAsync();

        Assert.Equal(
            [new(WatchEventType.None, Path, missed), new(WatchEventType.NodeDataChanged, Path, next)],
            (await slow.Events.ExactlyAsync(3))[1..]);
    }

    [Fact]
    public async Task Subscription_ends_without_a_renewal()
    {
        await _silo.DisposeAsync();
        await StartAsync(new SiloSettings { Grains = new GrainOptions { SubscriptionDuration = TimeSpan.FromMilliseconds(50) } });
        await Watched.SubscribeAsync(Refer(_listener));
        await Task.Delay(100);

        await SetAsync();

        await Wait.UntilAsync(() => _silo.Replica.State.Watches.Count == 0);
        await _listener.Events.ExactlyAsync(0);
    }

    [Theory]
    [InlineData("/watched/")]
    [InlineData("watched")]
    [InlineData("/a//b")]
    [InlineData("/a\nb")]
    public Task Invalid_path_cannot_be_subscribed(string path) =>
        ZnodeAssert.FailsAsync(ErrorCode.BadArguments, () => _silo.Znode(path).SubscribeAsync(Refer(_listener)));

    [Fact]
    public async Task Next_activation_checks_sessions_and_acls_and_reports_a_gap()
    {
        Credential[] login = [new("digest", "bob:secret"u8.ToArray())];
        var bob = await _silo.OpenSessionAsync(1, credentials: login);
        var gone = await _silo.OpenSessionAsync(2, credentials: login);
        ZnodeListener ended = new(), anonymous = new(), unsubscribed = new();
        await Watched.SubscribeAsync(Refer(_listener), bob);
        await Watched.SubscribeAsync(Refer(ended), gone);
        await Watched.SubscribeAsync(Refer(anonymous));
        var reference = Refer(unsubscribed);
        await Watched.SubscribeAsync(reference);
        await Watched.UnsubscribeAsync(reference);
        await DeactivateAsync();
        await _silo.Session(2).CloseAsync(gone.AttachZxid);

        await Watched.SetAclAsync([new Acl(Permissions.All, new Identity("auth", ""))], -1, bob);
        Assert.Equal(WatchEventType.None, (await _listener.Events.ExactlyAsync(1))[0].Type);
        long zxid = await SetAsync();

        Assert.Equal(new ZnodeEvent(WatchEventType.NodeDataChanged, Path, zxid), (await _listener.Events.ExactlyAsync(2))[1]);
        Assert.Equal(WatchEventType.None, (await anonymous.Events.ExactlyAsync(1))[0].Type);
        await ExpectOnlyEndAsync(ended);
        Assert.Empty(unsubscribed.Events.All);
    }

    [Fact]
    public async Task Only_changes_of_the_subscribers_use_the_storage()
    {
        var reference = Refer(_listener);
        await Watched.SubscribeAsync(reference);
        await Wait.UntilAsync(() => _storage.Reads > SubscribedPaths.PartCount);
        await Task.Delay(Wait.Short);
        var before = (_storage.Reads, _storage.Writes);

        await Watched.SubscribeAsync(reference);
        await SetAsync();
        await _silo.Znode("/other").ExistsAsync();

        await _listener.Events.ExactlyAsync(1);
        Assert.Equal(before, (_storage.Reads, _storage.Writes));
        Assert.Equal(2, _storage.Rows.Count);
        string stored = string.Concat(_storage.Rows.Select(static row => $"{row.Key}{Encoding.Latin1.GetString(row.Value.Bytes)}"));
        Assert.DoesNotContain("watched", stored);
        Assert.DoesNotContain($"{reference.GetGrainId().Key}"[..16], stored);
        await Watched.UnsubscribeAsync(reference);
        Assert.Empty(_storage.Rows);
    }

    [Fact]
    public async Task Idle_silo_reads_the_index_only_after_a_grain_has_left()
    {
        await _silo.DisposeAsync();
        var (time, period) = (new ManualTimeProvider(), TimeSpan.FromMinutes(1));
        await StartAsync(new SiloSettings { Time = time, Grains = new() { SubscriptionDuration = TimeSpan.FromDays(1) } });
        await Watched.SubscribeAsync(Refer(_listener));
        await PassAsync(3);
        int reads = _storage.Reads;

        await PassAsync(5);
        Assert.Equal(reads, _storage.Reads);

        await DeactivateAsync();
        await PassAsync(1);
        Assert.Equal(WatchEventType.None, (await _listener.Events.ExactlyAsync(1))[0].Type);

        async Task PassAsync(int periods)
        {
            for (int i = 0; i <= periods; i++)
            {
                await Wait.UntilAsync(() => time.IsAnySetTo(period));
                time.Advance(i < periods ? period : TimeSpan.Zero);
            }
        }
    }

    [Fact]
    public async Task Subscribers_that_another_activation_has_stored_are_kept()
    {
        var other = new ZnodeListener();
        var (own, foreign) = (Refer(_listener), Refer(other));
        await Watched.SubscribeAsync(own);
        await Watched.SubscribeAsync(foreign);
        var (id, both) = _storage.Rows.MaxBy(static row => row.Value.Bytes.Length);
        await Watched.UnsubscribeAsync(foreign);
        _storage.Rows[id] = both;

        await Watched.UnsubscribeAsync(own);
        await Watched.UnsubscribeAsync(own);

        Assert.Equal(WatchEventType.None, (await other.Events.ExactlyAsync(1))[0].Type);
        await _listener.Events.ExactlyAsync(0);
    }

    [Fact]
    public async Task Changed_record_is_ignored()
    {
        await Watched.SubscribeAsync(Refer(_listener));
        await DeactivateAsync();
        _storage.Rows.Values.MaxBy(static row => row.Bytes.Length).Bytes[^1] ^= 1;
        var other = new ZnodeListener();

        await Watched.SubscribeAsync(Refer(other));
        await SetAsync();

        await other.Events.ExactlyAsync(1);
        await _listener.Events.ExactlyAsync(0);
    }

    [Fact]
    public async Task Subscription_works_without_the_storage_and_is_stored_later()
    {
        _storage.IsUnavailable = true;
        var reference = Refer(_listener);
        await Watched.SubscribeAsync(reference);
        await SetAsync();
        await _listener.Events.ExactlyAsync(1);

        _storage.IsUnavailable = false;
        await Watched.SubscribeAsync(reference);

        Assert.Equal(2, _storage.Rows.Count);
    }

    [Fact]
    public async Task Subscribers_beyond_the_size_of_a_record_are_rejected()
    {
        var ticket = await _silo.OpenSessionAsync(1, credentials: [new("digest", Writes.Utf8($"{new string('n', 4000)}:secret"))]);
        var listeners = Enumerable.Range(0, 140).Select(static _ => new ZnodeListener()).ToList();

        var failures = await Task.WhenAll(listeners.Select(
            listener => Record.ExceptionAsync(() => Watched.SubscribeAsync(Refer(listener), ticket)).AsTask()));

        Assert.InRange(failures.Count(static failure => failure is null), 120, 130);
        Assert.All(failures.OfType<Exception>(), static failure => Assert.Equal(
            ErrorCode.LimitExceeded, Assert.IsType<ZnodeException>(failure).Code));
    }

    [Fact]
    public async Task Client_that_leaks_subscriptions_leaves_room_for_others()
    {
        await _silo.DisposeAsync();
        await StartAsync(new SiloSettings { ConnectionMemory = 1 << 20 });
        var reference = Refer(_listener);
        var foreign = _silo.Grains.GetGrain<IZnodeObserver>(GrainId.Create(reference.GetGrainId().Type, "other+1"));

        var failures = new List<Exception?>();
        for (int i = 0; i < 200; i++)
            failures.Add(await Record.ExceptionAsync(() => _silo.Znode($"/leak-{i:000}").SubscribeAsync(reference)));

        Assert.InRange(failures.Count(static failure => failure is null), 110, 128);
        await ZnodeAssert.FailsAsync(ErrorCode.LimitExceeded, () => Watched.SubscribeAsync(Refer(new ZnodeListener())));
        await _silo.Znode("/leak-000").SubscribeAsync(reference);
        await _silo.Znode("/leak-000").UnsubscribeAsync(reference);
        await Watched.SubscribeAsync(reference);
        await Watched.SubscribeAsync(foreign);
    }

    [Trait("Length", "long")]
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Grains_without_subscribers_are_bounded(bool unsubscribes)
    {
        var reference = Refer(_listener);
        await Watched.SubscribeAsync(reference);

        await Parallel.ForAsync(
            0, 3 * IdleZnodes.MaxCount, new ParallelOptions { MaxDegreeOfParallelism = 50 },
            async (i, _) => await (unsubscribes
                ? _silo.Znode($"/missing-{i}").UnsubscribeAsync(reference)
                : _silo.Znode($"/missing-{i}").ExistsAsync()));

        Assert.InRange(await CountActivationsAsync(), 1, IdleZnodes.MaxCount * 3 / 2);
        await SetAsync();
        Assert.Equal(WatchEventType.NodeDataChanged, (await _listener.Events.ExactlyAsync(1))[0].Type);
    }

    [Trait("Length", "long")]
    [Fact]
    public async Task Grain_leaves_soon_after_its_last_subscriber()
    {
        var reference = Refer(_listener);
        await Watched.SubscribeAsync(reference);
        await _silo.Znode("/other").ExistsAsync();
        await Wait.UntilAsync(async () => await CountActivationsAsync() == 1);

        await Watched.UnsubscribeAsync(reference);

        await Wait.UntilAsync(async () => await CountActivationsAsync() == 0);
    }

    // A slow machine can cause the second report.
    private static async Task ExpectOnlyEndAsync(ZnodeListener listener)
    {
        await Wait.UntilAsync(() => listener.Events.All.Length > 0);
        await Task.Delay(Wait.Short);
        Assert.InRange(listener.Events.All.Length, 1, 2);
        Assert.All(listener.Events.All, static one => Assert.Equal((WatchEventType.None, Path), (one.Type, one.Path)));
    }

    private async Task StartAsync(SiloSettings settings) =>
        _silo = await SiloInProcess.StartAsync(_folder.Path, settings with { Storage = _storage });

    private async Task<long> SetAsync() => (await _silo.Writer.WriteAsync(Caller.Service, Writes.Set(Path, "x"))).Zxid;

    private async Task DeactivateAsync()
    {
        await Watched.AsReference<Orleans.Core.Internal.IGrainManagementExtension>().DeactivateOnIdle();
        await Wait.UntilAsync(() => _silo.Replica.State.Watches.Count == 0);
    }

    private async Task<int> CountActivationsAsync() => (await _silo.Grains.GetGrain<IManagementGrain>(0).GetSimpleGrainStatistics())
        .Where(static kind => kind.GrainType.Contains(nameof(ZnodeGrain))).Sum(static kind => kind.ActivationCount);

    private IZnodeObserver Refer(ZnodeListener listener) => _silo.Grains.CreateObjectReference<IZnodeObserver>(listener);
}

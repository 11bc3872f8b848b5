using Coordination.Engine.Requests;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Server.Tests.Observers;
using Coordination.Storage;

namespace Coordination.Server.Tests.Reading;

/// <summary>A session on two silos, of which the second is behind.</summary>
public sealed class GrainSessionTests : IAsyncLifetime
{
    private const long Id = 5;

    private static readonly SessionOpening _opening = new(10_000);

    private readonly TwoSilos _silos = new();
    private GrainSession _session = null!;

    // The same session, used on the silo that is behind.
    private GrainSession OnSecondSilo => new(_silos.Second.Grains, _session.Ticket);

    public async ValueTask InitializeAsync()
    {
        await _silos.StartAsync();
        _session = await GrainSession.OpenAsync(_silos.First.Grains, Id, _opening);
    }

    public async ValueTask DisposeAsync() => await _silos.DisposeAsync();

    [Fact]
    public async Task Session_reads_its_own_writes()
    {
        await _session.Znode("/jobs").CreateAsync(new ZnodeCreation([0]));
        Assert.NotNull(await OnSecondSilo.Znode("/jobs").ExistsAsync());
        for (int i = 0; i < 10; i++)
        {
            var created = await _session.Znode($"/jobs/{i}").CreateAsync(new ZnodeCreation(null, CreateMode.Ephemeral));
            Assert.Equal(created.Stat.Czxid, _session.Ticket.Seen);
            Assert.Contains($"{i}", (await OnSecondSilo.Znode("/jobs").GetChildrenAsync()).Names);
        }
        await _session.Znode("/jobs").SetAsync([1]);
        Assert.Equal([1], (await OnSecondSilo.Znode("/jobs").GetAsync()).Data);
        var stat = await _session.Znode("/jobs").SetAclAsync([Acl.ReadOnly]);
        Assert.Equal(1, stat.Aversion);
        Assert.Equal([Acl.ReadOnly], (await OnSecondSilo.Znode("/jobs").GetAclAsync()).Acl);
        await _session.Znode("/other").CreateAsync(new ZnodeCreation(null));
        Assert.NotNull(await OnSecondSilo.Znode("/other").ExistsAsync());
        await _session.Znode("/other").DeleteAsync();
        Assert.Null(await OnSecondSilo.Znode("/other").ExistsAsync());
    }

    [Theory]
    [InlineData("get")]
    [InlineData("exists")]
    [InlineData("children")]
    [InlineData("acl")]
    [InlineData("of nothing")]
    [InlineData("exists of nothing")]
    [InlineData("refused write")]
    [InlineData("subscription")]
    [InlineData("numbers")]
    [InlineData("sync")]
    public async Task Session_never_goes_back_on_another_silo(string way)
    {
        await _session.Znode("/a").CreateAsync(new ZnodeCreation(null));
        Assert.NotNull(await OnSecondSilo.Znode("/a").ExistsAsync());
        await WriteByAnotherAsync(Writes.Create("/of-another"));
        await SeeAsync(way);

        Assert.NotNull(await OnSecondSilo.Znode("/of-another").ExistsAsync());
        Assert.Equal(_silos.First.Replica.LastZxid, _silos.Second.Replica.LastZxid);
    }

    [Fact]
    public async Task Read_after_event_includes_its_change()
    {
        var read = new TaskCompletionSource<byte[]?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var listener = new ZnodeListener
        {
            OnEvent = async _ => read.SetResult((await OnSecondSilo.Znode("/a").GetAsync()).Data),
        };
        await _session.Znode("/a").CreateAsync(new ZnodeCreation([1]));
        Assert.Equal([1], (await OnSecondSilo.Znode("/a").GetAsync()).Data);
        await _session.Znode("/a").SubscribeAsync(listener);
        await WriteByAnotherAsync(Writes.Set("/a", [2]));
        Assert.Equal([2], await Wait.ForAsync(read.Task));

        await _session.Znode("/a").UnsubscribeAsync(listener);
        await WriteByAnotherAsync(Writes.Set("/a", [3]));
        await listener.Events.ExactlyAsync(1);
    }

    [Fact]
    public async Task Subscription_starts_after_last_seen_zxid()
    {
        var created = await _session.Znode("/a").CreateAsync(new ZnodeCreation(null));
        Assert.True(await OnSecondSilo.Znode("/a").SubscribeAsync(new ZnodeListener()) >= created.Zxid);
        created = await _session.Znode("/b").CreateAsync(new ZnodeCreation(null));
        Assert.True(await OnSecondSilo.Znode("/b").SubscribeRecursivelyAsync(new ZnodeListener()) >= created.Zxid);
    }

    [Fact]
    public async Task Sync_shows_writes_of_others()
    {
        var behind = OnSecondSilo;
        Assert.Null(await behind.Znode("/of-another").ExistsAsync());
        await WriteByAnotherAsync(Writes.Create("/of-another"));
        Assert.Null(await behind.Znode("/of-another").ExistsAsync());
        await behind.SyncAsync();
        Assert.NotNull(await behind.Znode("/of-another").ExistsAsync());
    }

    [Fact]
    public async Task KeepAlive_attaches_session_on_another_silo()
    {
        Assert.True(await _session.KeepAliveAsync());
        await _session.Znode("/a").CreateAsync(new ZnodeCreation(null));
        var behind = OnSecondSilo;
        long seen = behind.Ticket.Seen, attached = behind.Ticket.AttachZxid;
        Assert.True(await behind.KeepAliveAsync());
        Assert.True(behind.Ticket.Seen >= seen && behind.Ticket.AttachZxid > attached);
        Assert.NotNull(await behind.Znode("/a").ExistsAsync());
        // The session is detached from the first client.
        await ZnodeAssert.FailsAsync(ErrorCode.SessionMoved, () => _session.Znode("/a").SetAsync([1]));
        await behind.CloseAsync();
        Assert.False(await behind.KeepAliveAsync());
    }

    [Fact]
    public async Task Read_fails_until_log_reaches_seen_zxid()
    {
        var behind = OnSecondSilo;
        long ahead = _silos.First.Replica.LastZxid + 2;
        behind.Saw(ahead);
        behind.Saw(1);
        Assert.Equal(ahead, behind.Ticket.Seen);
        await ZnodeAssert.FailsAsync(ErrorCode.ConnectionLoss, () => behind.Znode("/a").ExistsAsync());
        await ZnodeAssert.FailsAsync(ErrorCode.ConnectionLoss, () => behind.Znode("/a").GetAsync());
        await ZnodeAssert.FailsAsync(ErrorCode.ConnectionLoss, () => behind.Znode("/a").SubscribeAsync(new ZnodeListener()));
        await WriteByAnotherAsync(Writes.Create("/a"));
        await WriteByAnotherAsync(Writes.Set("/a", "x"));
        Assert.NotNull(await behind.Znode("/a").ExistsAsync());
    }

    [Fact]
    public async Task Read_fails_with_connection_loss_if_log_is_unavailable()
    {
        await _session.Znode("/a").CreateAsync(new ZnodeCreation(null));
        _silos.Log.BeforeTail = () => throw new LogUnavailableException("the database is away");
        var rejection = await Assert.ThrowsAsync<ZnodeException>(() => OnSecondSilo.Znode("/a").ExistsAsync());
        Assert.Equal((ErrorCode.ConnectionLoss, "/a"), (rejection.Code, rejection.Path));
        Assert.Contains("the database is away", rejection.Message);
        await ZnodeAssert.FailsAsync(ErrorCode.ConnectionLoss, OnSecondSilo.SyncAsync);
        _silos.Log.BeforeTail = () => Task.CompletedTask;
        Assert.NotNull(await OnSecondSilo.Znode("/a").ExistsAsync());
    }

    private async Task SeeAsync(string way)
    {
        var a = _session.Znode("/a");
        var nothing = _session.Znode("/nothing");
        await (way switch
        {
            "get" => a.GetAsync(),
            "exists" => a.ExistsAsync(),
            "children" => a.GetChildrenAsync(),
            "acl" => a.GetAclAsync(),
            "of nothing" => ZnodeAssert.FailsAsync(ErrorCode.NoNode, nothing.GetAsync),
            "exists of nothing" => nothing.ExistsAsync(),
            "refused write" => ZnodeAssert.FailsAsync(ErrorCode.BadVersion, () => a.SetAsync([1], 7)),
            "subscription" => a.SubscribeAsync(new ZnodeListener()),
            "numbers" => _session.TakeNumbersAsync("counter", 1),
            "sync" => _session.SyncAsync(),
            _ => throw new ArgumentOutOfRangeException(nameof(way)),
        });
    }

    private async Task WriteByAnotherAsync(WriteOperation operation) =>
        Assert.Equal(ErrorCode.Ok, (await _silos.First.Writer.WriteAsync(Caller.Service, operation)).Error);
}

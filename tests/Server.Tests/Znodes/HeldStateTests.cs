using Coordination.Engine.Requests;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Observers;

namespace Coordination.Server.Tests.Znodes;

/// <summary>A znode grain holds the last state that it has read. The writes bypass the grain, like a ZooKeeper client's.</summary>
public sealed class HeldStateTests : IAsyncLifetime
{
    private const int Large = 500_000;

    private readonly TempFolder _folder = new();
    private SiloInProcess _silo = null!;

    private IZnodeGrain Grain => _silo.Znode("/a");

    public async ValueTask InitializeAsync()
    {
        _silo = await SiloInProcess.StartAsync(_folder.Path, new SiloSettings { ConnectionMemory = 32 << 20 });
        await WriteAsync(Writes.Create("/a", "0"));
    }

    public async ValueTask DisposeAsync()
    {
        await _silo.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Read_returns_the_state_of_the_tree_after_each_kind_of_write()
    {
        WriteOperation[] writes =
        [
            Writes.Set("/a", "1"),
            Writes.Set("/a", "2"),
            Writes.Create("/a/child"),
            Writes.Delete("/a/child"),
            new SetAclOperation(Writes.Utf8("/a"), [Acl.Open], -1),
            Writes.Create("/other"),
            Writes.Multi(Writes.Delete("/a"), Writes.Create("/a", "3")),
            Writes.Multi(Writes.Delete("/a"), Writes.Create("/a", "4")),
        ];
        foreach (var write in writes)
        {
            await ExpectStateOfTreeAsync();
            await WriteAsync(write);
            await ExpectStateOfTreeAsync();
        }

        await WriteAsync(Writes.Delete("/a"));
        await ZnodeAssert.FailsAsync(ErrorCode.NoNode, () => Grain.GetAsync());
        Assert.Null(await Grain.ExistsAsync());
        await WriteAsync(Writes.Create("/a", "5"));
        await ExpectStateOfTreeAsync();
    }

    [Fact]
    public async Task Read_of_a_held_state_checks_the_lease_the_zxid_and_the_acl()
    {
        var ticket = await _silo.OpenSessionAsync(1);
        await Grain.GetAsync();

        _silo.Permission.SetFreshUntil(_silo.Permission.Now);
        await ZnodeAssert.FailsAsync(ErrorCode.ConnectionLoss, () => Grain.GetAsync());
        _silo.Permission.SetFreshUntil(long.MaxValue);
        var ahead = ticket with { Seen = _silo.Replica.LastZxid + 100 };
        await ZnodeAssert.FailsAsync(ErrorCode.ConnectionLoss, () => Grain.GetAsync(ahead));

        var owner = await _silo.OpenSessionAsync(2, credentials: new Credential("digest", Writes.Utf8("alice:secret")));
        await Grain.SetAclAsync([new Acl(Permissions.All, new Identity("auth", ""))], -1, owner);
        await Grain.GetAsync(owner);
        await ZnodeAssert.FailsAsync(ErrorCode.NoAuth, () => Grain.GetAsync(ticket));
    }

    [Fact]
    public async Task Caller_in_the_same_process_cannot_change_the_held_data()
    {
        for (int i = 0; i < 3; i++)
        {
            var read = await Grain.GetAsync();
            Assert.Equal(Writes.Utf8("0"), read.Data);
            read.Data![0] = 0;
        }
        await ExpectStateOfTreeAsync();
    }

    [Fact]
    public async Task Held_data_is_counted_within_a_share()
    {
        await WriteAsync(Writes.Set("/a", new byte[Large]));
        long before = _silo.Memory.Overhead;
        await Grain.GetAsync();
        await Grain.GetAsync();
        Assert.InRange(_silo.Memory.Overhead - before, Large, Large + 10_000);

        for (int i = 0; i < 10; i++)
        {
            await WriteAsync(Writes.Multi(Writes.Create($"/{i}"), Writes.Set($"/{i}", new byte[Large])));
            Assert.Equal(Large, (await _silo.Znode($"/{i}").GetAsync()).Data!.Length);
        }
        Assert.InRange(_silo.Memory.Overhead - before, Large, _silo.Memory.Shares.HeldData + 100_000);
    }

    [Trait("Length", "long")]
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Idle_grain_releases_its_data(bool hasSubscriber)
    {
        var listener = new ZnodeListener();
        if (hasSubscriber)
            await Grain.SubscribeAsync(_silo.Grains.CreateObjectReference<IZnodeObserver>(listener));
        await WriteAsync(Writes.Set("/a", new byte[Large]));
        await Grain.GetAsync();
        Assert.True(_silo.Memory.Overhead >= Large);

        await Wait.UntilAsync(() => _silo.Memory.Overhead < Large);
        GC.KeepAlive(listener);
    }

    private async Task WriteAsync(WriteOperation operation) =>
        Assert.Equal(ErrorCode.Ok, (await _silo.Writer.WriteAsync(Caller.Service, operation)).Error);

    private async Task ExpectStateOfTreeAsync()
    {
        var read = await Grain.GetAsync();
        var stat = await Grain.ExistsAsync();
        using (_silo.Replica.Lock.EnterRead())
        {
            var node = _silo.Replica.State.Tree.Find("/a"u8)!;
            Assert.Equal(node.Data.ToArray(), read.Data);
            Assert.Equal((node.Stat, node.Stat, _silo.Replica.LastZxid), (read.Stat, stat, read.Zxid));
        }
    }
}

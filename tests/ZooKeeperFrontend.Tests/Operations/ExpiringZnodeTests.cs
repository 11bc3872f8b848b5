using System.Diagnostics;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Operations;

/// <summary>Containers and TTL znodes.</summary>
[Trait("Length", "long")]
public sealed class ExpiringZnodeTests(SweepingSilo silo) : IClassFixture<SweepingSilo>
{
    private const long Long = 1_000_000;

    [Theory(Timeout = 120_000)]
    [InlineData(CreateMode.Container, "/mode-Container")]
    [InlineData(CreateMode.Persistent, "/mode-Persistent")]
    [InlineData(CreateMode.Ephemeral, "/mode-Ephemeral")]
    public async Task CreateContainer_ignores_the_mode_and_returns_the_Stat(CreateMode mode, string path)
    {
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(
            Frames.Request(1, OperationCode.CreateContainer, writer => Frames.WriteCreate(writer, path, [1, 2], mode)));
        var reply = await wire.ReadReplyAsync();
        Assert.Equal(ErrorCode.Ok, reply.Error);
        Assert.Equal(4 + path.Length + 68, reply.Body.Length);
        await using var client = await silo.ConnectAsync();
        var stat = (await client.ExistsAsync(path)).Value;
        Assert.Equal((0L, 2, reply.Zxid), (stat.EphemeralOwner, stat.DataLength, stat.Czxid));
        Assert.True((await client.CreateAsync($"{path}/child", null, CreateMode.Ephemeral)).IsOk);
        await client.CloseSessionAsync();
    }

    [Theory(Timeout = 120_000)]
    [InlineData(CreateMode.PersistentWithTtl, 0L)]
    [InlineData(CreateMode.PersistentWithTtl, -1L)]
    [InlineData(CreateMode.PersistentWithTtl, 1L << 40)]
    [InlineData(CreateMode.Persistent, 1L)]
    [InlineData(CreateMode.Container, 1L)]
    [InlineData((CreateMode)7, 1L)]
    public async Task CreateTtl_rejects_invalid_times_and_modes(CreateMode mode, long timeToLive)
    {
        await using var client = await silo.ConnectAsync();
        Assert.Equal(ErrorCode.BadArguments, (await client.CreateTtlAsync("/refused", null, mode, timeToLive)).Error);
        Assert.Equal(ErrorCode.NoNode, (await client.ExistsAsync("/refused")).Error);
        await client.CloseSessionAsync();
    }

    // ZooKeeper 3.8 crashes.
    [SiloFact(Timeout = 120_000)]
    public Task CreateTtl_rejects_missing_time_with_other_mode() =>
        CreateTtl_rejects_invalid_times_and_modes(CreateMode.Persistent, -1);

    [Theory(Timeout = 120_000)]
    [InlineData(OperationCode.Create, CreateMode.PersistentWithTtl)]
    [InlineData(OperationCode.Create2, CreateMode.PersistentSequentialWithTtl)]
    [InlineData(OperationCode.CreateContainer, CreateMode.PersistentWithTtl)]
    public async Task TTL_modes_need_createTTL(OperationCode operation, CreateMode mode)
    {
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(Frames.Request(1, operation, writer => Frames.WriteCreate(writer, "/no-time", null, mode)));
        Assert.Equal(ErrorCode.BadArguments, (await wire.ReadReplyAsync()).Error);
    }

    [Fact(Timeout = 120_000)]
    public async Task Create_in_a_multi_is_determined_by_its_mode()
    {
        await using var client = await silo.ConnectAsync();
        var results = (await client.MultiAsync(
            MultiOperation.Create("/m", null),
            MultiOperation.CreateContainer("/m/c", [1]),
            MultiOperation.CreateTtl("/m/t-", [2], CreateMode.PersistentSequentialWithTtl, Long),
            MultiOperation.Create("/m/c/e", null, CreateMode.Ephemeral),
            MultiOperation.Create2("/m/2", null),
            MultiOperation.CreateTtl("/m/plain", null, CreateMode.Persistent, Long),
            MultiOperation.Create("/m/container", null, CreateMode.Container))).Value;
        Assert.Equal(
            [
                (OperationCode.Create, "/m"), (OperationCode.Create2, "/m/c"), (OperationCode.Create2, "/m/t-0000000001"),
                (OperationCode.Create, "/m/c/e"), (OperationCode.Create2, "/m/2"), (OperationCode.Create, "/m/plain"),
                (OperationCode.Create2, "/m/container"),
            ],
            results.Select(static result => (result.Code, result.Path!)));
        Assert.Equal(1, results[1].Stat!.Value.DataLength);
        Assert.Equal((await client.ExistsAsync("/m/t-0000000001")).Value, results[2].Stat);
        await client.CloseSessionAsync();
    }

    [Theory(Timeout = 120_000)]
    [InlineData(OperationCode.Create)]
    [InlineData(OperationCode.Create2)]
    [InlineData(OperationCode.CreateContainer)]
    public async Task Multi_with_TTL_mode_but_no_time_fails(OperationCode operation)
    {
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(
            Frames.Request(1, OperationCode.Multi, writer =>
            {
                Frames.WriteMultiHeader(writer, (int)operation, done: false);
                Frames.WriteCreate(writer, "/never", null, CreateMode.PersistentWithTtl);
                Frames.WriteMultiHeader(writer, -1, done: true);
            }),
            Frames.Exists(2, "/never"));
        var rejection = await wire.ReadReplyAsync();
        Assert.Equal((1, ErrorCode.MarshallingError), (rejection.Xid, rejection.Error));
        Assert.Equal(ErrorCode.NoNode, (await wire.ReadReplyAsync()).Error);
    }

    [SiloFact(Timeout = 120_000)]
    public async Task Container_is_deleted_after_its_last_child_and_fires_watches()
    {
        await using var client = await silo.ConnectAsync();
        await client.CreateContainerAsync("/used", null);
        await client.CreateContainerAsync("/never-used", null);
        await client.CreateAsync("/used/child", null);
        Assert.True((await client.ExistsAsync("/used", watch: true)).IsOk);
        // When the second marker is gone, the sweep that has removed the first one has ended.
        for (int sweep = 0; sweep < 2; sweep++)
        {
            Assert.True((await client.CreateContainerAsync("/marker", null)).IsOk);
            await client.CreateAsync("/marker/child", null);
            await client.DeleteAsync("/marker/child");
            await Wait.UntilAsync(async () => (await client.ExistsAsync("/marker")).Error == ErrorCode.NoNode);
        }
        Assert.True((await client.ExistsAsync("/used")).IsOk);
        await client.DeleteAsync("/used/child");
        var heard = await client.NextNotificationAsync(RunningSilo.Soon);
        Assert.Equal((WatchEventType.NodeDeleted, "/used"), (heard.Type, heard.Path));
        Assert.Equal(ErrorCode.NoNode, (await client.ExistsAsync("/used")).Error);
        Assert.True((await client.ExistsAsync("/never-used")).IsOk);
        await client.CloseSessionAsync();
    }

    [SiloFact(Timeout = 120_000)]
    public async Task TTL_znode_is_deleted_after_its_time_without_update()
    {
        await using var client = await silo.ConnectAsync();
        await client.CreateTtlAsync("/long", null, CreateMode.PersistentWithTtl, Long);
        var ttl = TimeSpan.FromMilliseconds(1500);
        await Timing.RepeatOnceAsync(async () =>
        {
            string path = $"/short-{Guid.NewGuid()}";
            long lastSet = Stopwatch.GetTimestamp();
            await client.CreateTtlAsync(path, null, CreateMode.PersistentWithTtl, (long)ttl.TotalMilliseconds);
            for (int i = 0; i < 5; i++)
            {
                await Task.Delay(400);
                long sent = Stopwatch.GetTimestamp();
                ExpectAlive((await client.SetDataAsync(path, [1])).IsOk);
                lastSet = sent;
            }

            ExpectAlive((await client.ExistsAsync(path, watch: true)).IsOk);
            var heard = await client.NextNotificationAsync(RunningSilo.Soon);
            Assert.InRange(Stopwatch.GetElapsedTime(lastSet), ttl, TimeSpan.MaxValue);
            Assert.Equal((WatchEventType.NodeDeleted, path), (heard.Type, heard.Path));

            // The znode may be gone only if the test was too slow to set it.
            void ExpectAlive(bool exists)
            {
                if (!exists)
                    Timing.ExpectAtMost(Stopwatch.GetElapsedTime(lastSet), ttl);
                Assert.True(exists, "the znode is gone before its time");
            }
        });
        Assert.True((await client.ExistsAsync("/long")).IsOk);
        await client.CloseSessionAsync();
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Containers_and_TTL_znodes_survive_a_restart()
    {
        await using var other = await SiloProcess.StartAsync(
            new SiloOptions { Arguments = ["--container-check-interval", "20", "--four-letter-words", "*"] });
        await using (var client = await RawZooKeeperClient.ConnectAsync(other.ClientEndPoint))
        {
            await client.CreateContainerAsync("/c", null);
            await client.CreateAsync("/c/child", null);
            await client.MultiAsync(
                MultiOperation.CreateTtl("/t", null, CreateMode.PersistentWithTtl, 1), MultiOperation.Create("/t/child", null));
            Assert.Contains("zk_ephemerals_count\t0\n", await FourLetterWord.AskAsync(other.ClientEndPoint, "mntr", RunningSilo.Soon));
            await client.CloseSessionAsync();
        }

        await other.KillAsync();
        await other.StartAgainAsync();
        await using var again = await RawZooKeeperClient.ConnectAsync(other.ClientEndPoint);
        Assert.Equal(0, (await again.ExistsAsync("/c", watch: true)).Value.EphemeralOwner);
        Assert.Equal(0, (await again.ExistsAsync("/t", watch: true)).Value.EphemeralOwner);
        await again.MultiAsync(MultiOperation.Delete("/c/child"), MultiOperation.Delete("/t/child"));
        string[] gone =
        [
            (await again.NextNotificationAsync(RunningSilo.Soon)).Path,
            (await again.NextNotificationAsync(RunningSilo.Soon)).Path,
        ];
        Assert.Equal(["/c", "/t"], gone.Order());
        await again.CloseSessionAsync();
    }

    [SiloFact(Timeout = 180_000)]
    public async Task CreateTtl_is_unimplemented_without_extended_types()
    {
        await using var other = await SiloProcess.StartAsync(
            new SiloOptions { Arguments = ["--extended-types-enabled", "false"] });
        await using var client = await RawZooKeeperClient.ConnectAsync(other.ClientEndPoint);
        var rejection = await client.CreateTtlAsync("/t", null, CreateMode.PersistentWithTtl, Long);
        Assert.Equal(ErrorCode.Unimplemented, rejection.Error);
        var results = (await client.MultiAsync(
            MultiOperation.CreateTtl("/t", null, CreateMode.PersistentWithTtl, Long))).Value;
        Assert.Equal(ErrorCode.Unimplemented, Assert.Single(results).Error);
        Assert.True((await client.CreateContainerAsync("/c", null)).IsOk);
        await client.CloseSessionAsync();
    }
}

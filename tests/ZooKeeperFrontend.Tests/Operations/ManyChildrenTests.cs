namespace Coordination.ZooKeeperFrontend.Tests.Operations;

/// <summary>Lists and counts of 200,000 children.</summary>
/// <remarks>The test client fails if an event follows a response that shows its change.</remarks>
[Trait("Length", "long")]
public sealed class ManyChildrenTests(ManyChildrenSilo silo) : IClassFixture<ManyChildrenSilo>
{
    private const int Lists = 20;

    [SiloFact(Timeout = 120_000)]
    public async Task Long_child_list_is_consistent_and_precedes_its_events()
    {
        await using var reader = await silo.ConnectAsync();
        using var stopping = new CancellationTokenSource();
        var writing = WriteAsync(stopping.Token);
        for (int i = 0; i < Lists; i++)
        {
            var list = await reader.GetChildren2Async("/long", watch: true);
            var (names, stat) = (list.Value.Names, list.Value.Stat);
            Assert.Equal(stat.NumChildren, names.Count);
            Assert.Equal(ManyChildrenSilo.Children, names.Count(static name => name.EndsWith('0')));
            for (int n = 1; n < names.Count; n++)
                Assert.True(string.CompareOrdinal(names[n - 1], names[n]) < 0);
            var notification = await reader.NextNotificationAsync(RunningSilo.Soon);
            Assert.Equal((WatchEventType.NodeChildrenChanged, "/long"), (notification.Type, notification.Path));
            Assert.True(notification.Arrival > list.Arrival, "an event came before the list that set its watch");
            Assert.True(notification.Zxid > stat.Pzxid);
            Assert.True((await reader.GetAllChildrenNumberAsync("/long")).Value >= ManyChildrenSilo.Children);
        }

        await stopping.CancelAsync();
        await writing;
        await reader.CloseSessionAsync();
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Responses_after_a_long_list_keep_their_order()
    {
        await using var client = await silo.ConnectAsync();
        var before = client.ExistsAsync("/");
        var list = client.GetChildrenAsync("/long");
        var write = client.CreateAsync("/behind", null, CreateMode.EphemeralSequential);
        var count = client.GetAllChildrenNumberAsync("/long");
        var reads = client.MultiReadAsync(
            MultiOperation.GetData("/long"), MultiOperation.GetChildren("/long"), MultiOperation.GetData("/none"),
            MultiOperation.GetChildren("/long"));
        var ephemerals = client.GetEphemeralsAsync("/behind");
        var last = client.ExistsAsync("/");
        Assert.True((await before).Arrival < (await list).Arrival);
        Assert.True((await list).Arrival < (await write).Arrival);
        Assert.True((await write).Arrival < (await count).Arrival);
        Assert.True((await count).Arrival < (await reads).Arrival);
        Assert.True((await reads).Arrival < (await ephemerals).Arrival);
        Assert.True((await ephemerals).Arrival < (await last).Arrival);
        Assert.True((await count).Value >= ManyChildrenSilo.Children);
        var results = (await reads).Value;
        Assert.Equal(results[0].Stat!.Value.NumChildren, results[1].Children!.Count);
        Assert.Equal(ErrorCode.NoNode, results[2].Error);
        Assert.Equal(results[1].Children!, results[3].Children!);
        Assert.Equal([(await write).Value], (await ephemerals).Value);
        await client.CloseSessionAsync();
    }

    [SiloFact(Timeout = 120_000)]
    public async Task MultiRead_of_large_data_is_consistent()
    {
        const int Length = 200_000;
        await using var writer = await silo.ConnectAsync();
        await using var reader = await silo.ConnectAsync();
        await writer.CreateAsync("/much", new byte[Length]);
        var operations = Enumerable.Repeat(MultiOperation.GetData("/much"), 40)
            .Append(MultiOperation.GetChildren("/long")).Append(MultiOperation.GetData("/none")).ToArray();
        using var stopping = new CancellationTokenSource();
        var writing = SetAsync(writer, Length, stopping.Token);
        for (int i = 0; i < Lists; i++)
        {
            var results = (await reader.MultiReadAsync(operations)).Value;
            byte value = results[0].Data![0];
            Assert.All(results.Take(40), result =>
            {
                Assert.Equal(Length, result.Data!.Length);
                Assert.Equal(-1, result.Data.AsSpan().IndexOfAnyExcept(value));
                Assert.Equal(results[0].Stat, result.Stat);
            });
            Assert.Equal((byte)results[0].Stat!.Value.Version, value);
            Assert.True(results[40].Children!.Count >= ManyChildrenSilo.Children);
            Assert.Equal(ErrorCode.NoNode, results[41].Error);
        }

        await stopping.CancelAsync();
        await writing;
        await reader.CloseSessionAsync();
        await writer.CloseSessionAsync();
    }

    // The data contains its version.
    private static async Task SetAsync(RawZooKeeperClient writer, int length, CancellationToken stopping)
    {
        byte[] data = new byte[length];
        for (int version = 1; !stopping.IsCancellationRequested; version++)
        {
            Array.Fill(data, (byte)version);
            Assert.Equal(version, (await writer.SetDataAsync("/much", data)).Value.Version);
        }
    }

    private async Task WriteAsync(CancellationToken stopping)
    {
        await using var writer = await silo.ConnectAsync();
        for (int i = 0; !stopping.IsCancellationRequested; i++)
        {
            string path = $"/long/{ManyChildrenSilo.NameOf(i * 7919 % ManyChildrenSilo.Children)}-between";
            Assert.True((await writer.CreateAsync(path, null)).IsOk);
            if (i % 3 > 0)
                Assert.True((await writer.DeleteAsync(path)).IsOk);
        }

        await writer.CloseSessionAsync();
    }
}

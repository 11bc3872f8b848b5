using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Limits;

/// <summary>Clients with a hundred thousand watches, next to a writer.</summary>
[Collection(LimitSiloCollection.Name)]
public sealed class ManyWatchesTests(LimitSilo silo)
{
    private const int Watches = 100_000;

    // The maximum for the default of jute.maxbuffer.
    private static readonly string[] s_paths = [.. Enumerable.Range(0, Watches).Select(static i => $"/{i:x5}")];

    [Trait("Length", "long")]
    [Fact(Timeout = 120_000)]
    public async Task Many_watches_are_set_and_removed_during_writes()
    {
        await using var writer = await silo.ConnectAsync();
        await writer.CreateAsync("/beside-watches", null);
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(Frames.SetWatches(0, [], s_paths, []));
        var renewing = wire.ReadReplyAsync();
        await WriteUntilAsync(writer, () => Task.FromResult(renewing.IsCompleted), "the watches are set");
        var reply = await renewing;
        Assert.Equal((Frames.SetWatchesXid, ErrorCode.Ok), (reply.Xid, reply.Error));
        Assert.InRange(await CountAsync(), Watches, int.MaxValue);
        wire.Reset();
        await WriteUntilAsync(writer, async () => await CountAsync() == 0, "the watches of closed connections are removed");
        await writer.CloseSessionAsync();
    }

    [Trait("Length", "long")]
    [Fact(Timeout = 180_000)]
    public async Task Slow_client_receives_a_hundred_thousand_missed_events()
    {
        using var wire = await silo.ConnectWireAsync(timeout: 40_000);
        await wire.SendAsync(Frames.SetWatches(0, s_paths, [], []), Frames.Exists(1, "/"));
        await Task.Delay(TimeSpan.FromSeconds(1));
        for (int i = 0; i < Watches; i++)
        {
            var notification = await wire.ReadReplyAsync();
            Assert.Equal(Frames.NotificationXid, notification.Xid);
            var reader = new JuteReader(notification.Body);
            Assert.Equal((int)WatchEventType.NodeDeleted, reader.ReadInt());
            reader.ReadInt();
            Assert.Equal(s_paths[i], reader.ReadString());
        }
        Assert.Equal(Frames.SetWatchesXid, (await wire.ReadReplyAsync()).Xid);
        Assert.Equal(1, (await wire.ReadReplyAsync()).Xid);
    }

    private static Task WriteUntilAsync(RawZooKeeperClient writer, Func<Task<bool>> condition, string description) =>
        Wait.UntilAsync(
            async () =>
            {
                Assert.True((await writer.SetDataAsync("/beside-watches", null)).IsOk);
                return await condition();
            },
            description);

    private async Task<int> CountAsync()
    {
        const string Name = "zk_watch_count\t";
        string text = await FourLetterWord.AskAsync(silo.EndPoint, "mntr", RunningSilo.Soon);
        return int.Parse(text.Split('\n').Single(static line => line.StartsWith(Name, StringComparison.Ordinal))[Name.Length..]);
    }
}

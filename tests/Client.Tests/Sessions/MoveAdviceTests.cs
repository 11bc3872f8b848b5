namespace Coordination.Client.Tests.Sessions;

/// <summary>Apache ZooKeeper would close the connection of a client that asks whether to move.</summary>
[Trait("Length", "long")]
public sealed class MoveAdviceTests(Servers servers) : ClientTest(servers)
{
    // The operation 7009, and its command 5.
    private static readonly byte[] s_adviceRequest = [0, 0, 0x1b, 0x61, 0, 0, 0, 5];

    [Fact]
    public async Task Client_asks_a_silo_but_never_Apache_ZooKeeper()
    {
        await using var zooKeeper = new TcpProxy(Server(ServerKind.ZooKeeper).ClientEndPoint);
        var zooKeeperIsAsked = ObserveAsync(zooKeeper);
        await using var client = await ConnectAsync(Options($"{zooKeeper.EndPoint}"));

        // Two pauses in a row outlast the longest one.
        for (int pauses = 0; pauses < 2; pauses++)
        {
            await using var silo = new TcpProxy(Server(ServerKind.Silo).ClientEndPoint);
            var siloIsAsked = ObserveAsync(silo);
            await using var asking = await ConnectAsync(Options($"{silo.EndPoint}"));
            await Wait.ForAsync(siloIsAsked);
        }

        await client.SyncAsync();
        Assert.False(zooKeeperIsAsked.IsCompleted);
    }

    private static Task ObserveAsync(TcpProxy proxy)
    {
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        proxy.SilenceWithin(bytes =>
        {
            if (bytes.AsSpan().IndexOf(s_adviceRequest) >= 0)
                asked.TrySetResult();
            return -1;
        });
        return asked.Task;
    }
}

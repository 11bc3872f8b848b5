using System.Globalization;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Limits;

/// <summary>Connections that end in various ways, with requests in flight.</summary>
[Collection(LimitSiloCollection.Name)]
public sealed class ConnectionChurnTests(LimitSilo silo)
{
    [Trait("Length", "long")]
    [Fact(Timeout = 180_000)]
    public async Task Closed_connections_leave_no_state()
    {
        await using var client = await silo.ConnectAsync();
        await client.CreateAsync("/churn", null);
        await Task.WhenAll(Enumerable.Range(0, 4).Select(number => Task.Run(() => ChurnAsync(new Random(number)))));
        string text = "";
        await Wait.UntilAsync(
            async () =>
            {
                text = await FourLetterWord.AskAsync(silo.EndPoint, "mntr", RunningSilo.Soon);
                // This client's connection, and that of mntr.
                return Read(text, "zk_watch_count") == 0 && Read(text, "zk_num_alive_connections") == 2
                    && Read(text, "zk_outstanding_requests") == 0;
            },
            () => text);

        Assert.True((await client.ExistsAsync("/")).IsOk);
        await client.CloseSessionAsync();
    }

    private async Task ChurnAsync(Random random)
    {
        for (int round = 0; round < 100; round++)
        {
            using var wire = await silo.OpenWireAsync();
            await wire.SendAsync(Frames.Connect());
            if (random.Next(4) != 0)
                await wire.ReadFrameAsync();
            await wire.SendAsync(
                Frames.SetData(1, "/churn", null),
                Frames.GetData(2, "/churn", watch: true),
                Frames.Exists(3, $"/churn/none-{random.Next()}", watch: true),
                Frames.SetData(4, "/churn", null),
                Frames.Exists(5, $"/churn/none-{random.Next()}", watch: true),
                // This read waits for the writes. Without it, the connection ends while they are in flight.
                random.Next(2) == 0 ? Frames.GetChildren(6, "/churn", watch: true) : []);
            if (random.Next(3) == 0)
                await wire.ReadReplyAsync();
            switch (random.Next(3))
            {
                case 0:
                    wire.Reset();
                    break;
                case 1:
                    wire.EndSending();
                    break;
            }
        }
    }

    private static long Read(string text, string key) => long.Parse(
        text.Split('\n').Single(line => line.StartsWith($"{key}\t", StringComparison.Ordinal)).Split('\t')[1],
        CultureInfo.InvariantCulture);
}

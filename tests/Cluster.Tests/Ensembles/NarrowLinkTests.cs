using System.Security.Cryptography;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>Servers that can send 10 Mbit/s to the others.</summary>
[Trait("Length", "long")]
public sealed class NarrowLinkTests
{
    private const int Size = 1_000_000;
    private const int Writes = 5;

    [Fact]
    public async Task Large_writes_are_sent_once_and_end_no_term_or_lease()
    {
        await using var networks = await SiloNetworks.MakeAsync(3);
        // A row takes 1.6 s to both followers, which exceeds the election timeout. All rows outlast the lease.
        await using var ensemble = await EnsembleCluster.StartAsync(
            ClusterOptions.LongTimeouts with { Networks = networks, Lease = ClusterOptions.Default.Lease });
        await ensemble.HealthyRolesAsync(0);
        int follower = (await ensemble.FindLeaderAsync() + 1) % 3;
        var session = new ConnectParameters { SessionTimeout = TimeSpan.FromSeconds(40) };
        await using var writer = await ensemble.ConnectAsync(follower, session);
        await using var reader = await ensemble.ConnectAsync((follower + 1) % 3, session);
        long epoch = (await writer.SetDataAsync("/", [1])).Zxid >> 32;
        for (int silo = 0; silo < 3; silo++)
            networks.Narrow(silo, kilobitsPerSecond: 10_000);
        long before = Sent();

        var writes = Wait.ForAsync(Task.WhenAll(
            Enumerable.Range(0, Writes).Select(_ => writer.SetDataAsync("/", RandomNumberGenerator.GetBytes(Size))).ToList()));
        // Each waits behind rows.
        while (!writes.IsCompleted)
        {
            Assert.True((await Wait.ForAsync(reader.SyncAsync("/"))).IsOk, ensemble.Output);
            await Task.Delay(200);
        }
        Assert.All(await writes, reply => Assert.True(reply.IsOk && reply.Zxid >> 32 == epoch, $"{reply}{ensemble.Output}"));
        Assert.Equal(epoch, (await Wait.ForAsync(reader.SetDataAsync("/", [2]))).Zxid >> 32);
        // One copy to the leader and one to each follower, and the overhead of TLS and TCP.
        Assert.InRange(Sent() - before, 3 * Writes * Size, 3.5 * Writes * Size);
        Assert.DoesNotContain("Disconnecting all clients", ensemble.Output);

        long Sent() => Enumerable.Range(0, 3).Sum(networks.BytesSentBy);
    }
}

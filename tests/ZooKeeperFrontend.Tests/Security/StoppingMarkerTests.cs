using Coordination.ZooKeeperFrontend.Tests.Ordering;

namespace Coordination.ZooKeeperFrontend.Tests.Security;

/// <summary>The znodes for which embedded servers wait before they stop.</summary>
[Collection(OrderingSiloCollection.Name)]
public sealed class StoppingMarkerTests(OrderingSilo silo)
{
    private const string Marker = "/zookeeper/stopping-";
    private const int ClaimMode = 7000;

    [SiloFact(Timeout = 120_000)]
    public async Task Client_on_a_socket_cannot_create_a_marker_even_from_loopback()
    {
        await using var client = await silo.ConnectAsync();

        Assert.Equal(ErrorCode.NoAuth, (await client.CreateAsync(Marker, null, CreateMode.EphemeralSequential)).Error);
        Assert.Equal(ErrorCode.NoAuth, (await client.CreateAsync($"{Marker}x", null, CreateMode.Ephemeral)).Error);
        await client.MultiAsync(MultiOperation.Check("/", -1), MultiOperation.Create($"{Marker}y", null, CreateMode.Ephemeral));
        await client.CreateAsync("/markers", null);
        await client.CreateAsync("/markers/stopping-z", null);
        var claim = await client.CreateAsync("/zookeeper", ClaimFrom("/markers"), (CreateMode)ClaimMode);
        Assert.Equal(ErrorCode.NoAuth, claim.Error);

        Assert.DoesNotContain((await client.GetChildrenAsync("/zookeeper")).Value, static name => name.Contains("stopping"));
        Assert.True((await client.CreateAsync("/zookeeper/other", null, CreateMode.Ephemeral)).IsOk);
        await client.CloseSessionAsync();
    }

    private static byte[] ClaimFrom(string queue)
    {
        var record = new JuteWriter();
        record.WriteInt(1);
        record.WriteString(queue);
        record.WriteString("a");
        record.WriteString("z");
        record.WriteBuffer(null);
        return record.ToFrame()[sizeof(int)..];
    }
}

using System.Buffers.Binary;
using Coordination.ZooKeeperFrontend.Tests.Ordering;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Extensions;

/// <summary>The suffixes of paths that read a type and raise a counter.</summary>
[Collection(OrderingSiloCollection.Name)]
public sealed class CopyTests(OrderingSilo silo)
{
    private const int StatLength = 68;

    [Fact(Timeout = 120_000)]
    public async Task Exists_appends_the_mode_and_the_time_to_live()
    {
        await using var client = await silo.ConnectAsync();
        Assert.True((await client.CreateAsync("/typed", null)).IsOk);
        Assert.True((await client.CreateContainerAsync("/typed/container", null)).IsOk);
        Assert.True((await client.CreateAsync("/typed/ephemeral", null, CreateMode.Ephemeral)).IsOk);
        using var wire = await silo.ConnectWireAsync();
        foreach (var (path, mode) in ((string, int)[])[("/typed", 0), ("/typed/ephemeral", 1), ("/typed/container", 4)])
        {
            await wire.SendAsync(Frames.Exists(1, $"{path}\0type"));
            byte[] body = (await wire.ReadReplyAsync()).Body;
            Assert.Equal((StatLength + 12, mode), (body.Length, BinaryPrimitives.ReadInt32BigEndian(body.AsSpan(StatLength))));
        }
        Assert.Equal(ErrorCode.NoNode, (await client.ExistsAsync("/typed/missing\0type")).Error);
        Assert.Equal(ErrorCode.BadArguments, (await client.ExistsAsync("/typed\0other")).Error);
    }

    [Fact(Timeout = 120_000)]
    public async Task Create_raises_the_counter_but_never_lowers_it()
    {
        await using var client = await silo.ConnectAsync();
        Assert.True((await client.CreateAsync("/counted", null)).IsOk);

        Assert.Equal("/counted/a", (await client.CreateAsync("/counted/a\0counter", [0, 0, 1, 0])).Value);
        Assert.Equal("/counted/b", (await client.CreateAsync("/counted/b\0counter", [0, 0, 0, 7])).Value);
        Assert.Equal(ErrorCode.BadArguments, (await client.CreateAsync("/counted/c\0counter", [1])).Error);
        await client.SetAclAsync("/counted", [new(Permissions.Create, "world", "anyone")]);
        Assert.Equal(ErrorCode.NoAuth, (await client.CreateAsync("/counted/c\0counter", [0, 1, 0, 0])).Error);

        Assert.Equal("/counted/0000000257", (await client.CreateAsync("/counted/", null, CreateMode.PersistentSequential)).Value);
    }
}

using Coordination.Hosting.Ports;
using Coordination.Server.Memory;

namespace Coordination.ZooKeeperFrontend.Tests.Limits;

public sealed class SocketBuffersTests
{
    [Fact]
    public void Blocks_are_small_while_all_large_ones_are_in_use()
    {
        using var pool = new SocketBuffers(new MemoryLimits(Heap: 256 << 20)).Create();
        var held = Enumerable.Range(0, 32).Select(_ => pool.Rent(4096)).ToList();

        Assert.Equal(4096, pool.Rent(4096).Memory.Length);
        held[0].Dispose();
        Assert.Same(held[0], pool.Rent(4096));
        Assert.All(held, static block => Assert.Equal(SocketBuffers.LargeLength, block.Memory.Length));
    }
}

using Coordination.Server.Memory;

namespace Coordination.Server.Tests;

public sealed class MemorySharesTests
{
    [Theory]
    [InlineData(8L << 20)]
    [InlineData(115L << 20)]
    [InlineData(1L << 40)]
    public void Shares_keep_the_order_that_the_rules_assume(long limit)
    {
        var shares = new MemoryShares(limit);

        // Clients are slowed down before any is disconnected.
        long[] thresholds = [shares.Transit, shares.RoomForLag, shares.Pressure, shares.FirstReservations, shares.Target, limit];
        Assert.Equal(thresholds.Distinct().Order(), thresholds);
        // Marking is repeated several times before a leak reaches the limit.
        Assert.True(shares.Pressure + (4 * shares.MarkingStep) < shares.Target);
        // Slowing down the largest holders can end the pressure.
        Assert.True(shares.Unthrottled < shares.Pressure);
        // Readers of the log need no overdraft within their shares, and cause no disconnection beside a full transit.
        Assert.True(shares.LogReads < shares.SmallLogReads);
        Assert.True(shares.SmallLogReads + shares.LogReadHeadroom <= shares.MaxLogReads);
        Assert.True(shares.MaxLogReads + shares.Transit < shares.Target);
        // No single kind of memory that a disconnection cannot free keeps the use above the target.
        long[] unowned = [shares.ChildLists, shares.ObserverBacklog, 2 * shares.SessionCalls, shares.Subscriptions];
        Assert.All(unowned, bytes => Assert.True(bytes + shares.Harmless < shares.Target));
    }
}

using Coordination.Server.Cluster;
using Coordination.Storage;

namespace Coordination.Server.Tests.Replicas.Cluster;

/// <summary>The clock of a silo with a lease of ten seconds, which sends no heartbeats itself.</summary>
public sealed class HeartbeatClockTests
{
    private readonly HeartbeatClock _clock = new(Guid.NewGuid(), new SiloLease(TimeSpan.FromSeconds(10)));

    [Theory]
    [InlineData(10_000, 1_000)]
    [InlineData(1_000, 100)]
    [InlineData(600_000, 1_000)]
    public void Heartbeat_counts_as_the_shorter_interval_of_both_silos(int lease, long expected)
    {
        var other = SiloRecords.WithTimes(new SiloTimes(lease, 8_000, 2_000));
        _clock.Observe([other], 0);
        _clock.Observe([other with { Heartbeat = 2 }], 0);

        Assert.Equal(expected, _clock.Observe([other with { Heartbeat = 3 }], 0));
    }

    [Fact]
    public void Silo_with_a_longer_lease_is_alive_between_its_heartbeats()
    {
        var other = SiloRecords.WithTimes(new SiloTimes(600_000, 8_000, 2_000));
        _clock.Observe([other], 0);
        _clock.Observe([other with { Heartbeat = 1 }], 1_000);

        Assert.Equal(481_000, _clock.OtherAliveUntil);
    }
}

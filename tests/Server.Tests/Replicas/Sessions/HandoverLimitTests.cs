using Coordination.Server.Sessions;
using Coordination.Server.Tests.Replicas.Cluster;
using Coordination.Storage;

namespace Coordination.Server.Tests.Replicas.Sessions;

/// <summary>The limit of a silo with a sync limit of 8 s. Times are milliseconds.</summary>
public sealed class HandoverLimitTests
{
    private static readonly SiloRecord s_slow = SiloRecords.WithTimes(new SiloTimes(60_000, 48_000, 2_000));
    private static readonly SiloRecord s_fast = SiloRecords.WithTimes(new SiloTimes(1_000, 800, 2_000));

    private readonly HandoverLimit _limit = new(TimeSpan.FromSeconds(8));

    [Fact]
    public void Longest_sync_limit_counts() =>
        Assert.Equal(49_000, _limit.After([s_fast, s_slow], 2_000, 2_000).EndOf(1_000, 2_000));

    [Fact]
    public void Own_limit_counts_for_a_silo_of_an_earlier_version() =>
        Assert.Equal(9_000, _limit.After([s_fast, SiloRecords.Participant(2, 2)], 2_000, 2_000).EndOf(1_000, 2_000));

    [Fact]
    public void Handover_lasts_until_the_table_is_read_after_the_move()
    {
        var before = _limit.After([s_fast], 1_000, 1_000);

        Assert.Equal(30_000, before.EndOf(1_000, 30_000));
        Assert.Equal(49_000, before.After([s_slow], 31_000, 31_000).EndOf(1_000, 31_000));
    }

    [Fact]
    public void Silo_that_is_gone_counts_only_while_it_may_serve()
    {
        var after = _limit.After([s_slow], 1_000, 1_000).After([s_fast], 2_000, 2_000).After([s_fast], 60_000, 60_000);

        Assert.Equal(98_000, after.EndOf(50_000, 60_000));
        Assert.Equal(59_000, after.EndOf(51_000, 60_000));
    }
}

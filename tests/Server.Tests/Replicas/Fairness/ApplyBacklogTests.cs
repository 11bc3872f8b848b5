using Coordination.Server.Cluster;

namespace Coordination.Server.Tests.Replicas.Fairness;

/// <summary>When a silo counts as behind the log.</summary>
public sealed class ApplyBacklogTests
{
    [Theory]
    [InlineData(true, new long[] { 20, 20, 21, 21 }, new long[] { 1, 1, 2, 2 })]
    [InlineData(false, new long[] { 1000, 2000, 3000, 4000 }, new long[] { 900, 1900, 2900, 3900 })]
    [InlineData(false, new long[] { 5, 5, 900, 900 }, new long[] { 5, 5, 5, 400 })]
    public void Silo_is_behind_if_a_tail_stays_unapplied_although_the_backlog_does_not_grow(
        bool isBehind, long[] tails, long[] applied)
    {
        var backlog = new ApplyBacklog();

        foreach (var (tail, position) in tails.Zip(applied))
            backlog.Note(tail, position);

        Assert.Equal(isBehind, backlog.IsBehind);
    }
}

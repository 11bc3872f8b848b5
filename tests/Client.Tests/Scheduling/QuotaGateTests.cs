using Coordination.Scheduler.Coordinating;
using Coordination.Scheduler.Working;

namespace Coordination.Client.Tests.Scheduling;

/// <summary>The quota limits the number of concurrent batches and their memory.</summary>
public sealed class QuotaGateTests
{
    [Fact]
    public async Task Batches_enter_in_order()
    {
        var gate = new QuotaGate(new Quota(2, 10));
        await gate.EnterAsync(4, default);
        var big = gate.EnterAsync(8, default);
        var small = gate.EnterAsync(1, default);
        Assert.False(big.IsCompleted);
        Assert.False(small.IsCompleted);
        gate.Exit(4);
        await Task.WhenAll(big, small);
        var third = gate.EnterAsync(1, default);
        Assert.False(third.IsCompleted);
        gate.Exit(8);
        await third;
    }

    [Fact]
    public async Task Resize_takes_effect_immediately()
    {
        var gate = new QuotaGate(new Quota(0, 10));
        var waiting = Enumerable.Range(0, 3).Select(_ => gate.EnterAsync(5, default)).ToArray();
        gate.Resize(new Quota(8, 10));
        await Task.WhenAll(waiting[0], waiting[1]);
        Assert.False(waiting[2].IsCompleted);
        gate.Resize(new Quota(1, 100));
        gate.Exit(5);
        Assert.False(waiting[2].IsCompleted);
        gate.Exit(5);
        await waiting[2];
    }

    [Fact]
    public async Task Cancelled_batch_does_not_block_others()
    {
        var gate = new QuotaGate(new Quota(8, 10));
        await gate.EnterAsync(5, default);
        using var cancellation = new CancellationTokenSource();
        var big = gate.EnterAsync(10, cancellation.Token);
        var small = gate.EnterAsync(5, default);
        Assert.False(small.IsCompleted);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => big);
        await small;
    }
}

using Coordination.Engine;
using Coordination.Grains;
using Coordination.Grains.Memory;
using Coordination.Grains.Sessions;
using Coordination.Server.Memory;
using Orleans;
using Orleans.Concurrency;

namespace Coordination.Server.Tests.Replicas.Memory;

public sealed class GrainMemoryTests
{
    private const int Megabyte = 1 << 20;

    private readonly MemoryBudget _budget = new(
        new MemoryLimits(Heap: 4L << 30) { FixedClients = 100 * Megabyte },
        new Replica(Guid.NewGuid(), CoordinationState.Genesis(), default));

    [Fact]
    public async Task Session_calls_have_a_limit_that_spares_other_applications()
    {
        var room = new SessionCallRoom(_budget);
        var committed = new TaskCompletionSource();
        _budget.AddUnowned(_budget.Limit);

        var flood = CallAsync("flood", 25);
        var rejected = await Assert.ThrowsAsync<TimeoutException>(() => CallAsync("flood", 1));
        var other = CallAsync("other", 25);
        await Assert.ThrowsAsync<TimeoutException>(() => CallAsync("third", 1));

        Assert.Contains("25600 of 25600 kB for flood", rejected.Message);
        Assert.Equal(50 * Megabyte, _budget.Overhead);
        committed.SetResult();
        await Task.WhenAll(flood, other);
        await CallAsync("flood", 25);
        Assert.Equal(0, _budget.Overhead);

        Task CallAsync(string principal, int megabytes) => room.RunAsync(principal, megabytes * Megabyte, () => committed.Task);
    }

    [Fact]
    public void No_call_waits_for_another_in_the_uncounted_queue_of_Orleans()
    {
        var exclusive = typeof(SessionGrain).Assembly.GetTypes()
            .Where(static type => type.IsSubclassOf(typeof(Grain)) && !type.IsDefined(typeof(ReentrantAttribute), inherit: false))
            .SelectMany(static grain => grain.GetInterfaces()).Where(typeof(IGrain).IsAssignableFrom)
            .SelectMany(static contract => contract.GetMethods())
            .Where(static method => !method.IsDefined(typeof(AlwaysInterleaveAttribute), inherit: false));

        // These complete in their first turn.
        Assert.Equal(
            ["ILogGrain.SubscribeAsync", "ILogGrain.UnsubscribeAsync"],
            exclusive.Select(static method => $"{method.DeclaringType!.Name}.{method.Name}").Order());
    }

    [Fact]
    public void Activations_are_no_longer_counted_when_Orleans_has_ended()
    {
        var activations = new ActivationMemory(_budget);
        activations.Add(3);
        Assert.NotEqual(0, _budget.Overhead);

        activations.Dispose();
        activations.Add(-1);

        Assert.Equal(0, _budget.Overhead);
    }
}

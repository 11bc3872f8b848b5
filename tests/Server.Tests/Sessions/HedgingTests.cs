using Coordination.Grains;

namespace Coordination.Server.Tests.Sessions;

[Collection(nameof(HedgingTests)), CollectionDefinition(nameof(HedgingTests), DisableParallelization = true)]
public sealed class HedgingTests
{
    [Fact]
    public async Task Attempts_pass_a_frozen_silo_but_do_not_multiply_the_load_of_slow_ones()
    {
        var never = new TaskCompletionSource<int>().Task;
        int attempts = 0;
        Assert.Equal(3, await Wait.ForAsync(Hedging.FirstAsync(() => ++attempts < 3 ? never : Task.FromResult(3), default)));

        attempts = 0;
        long began = TimeProvider.System.GetTimestamp();
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => Task.WhenAll(Enumerable.Range(0, 200).Select(_ => Hedging.FirstAsync(Hang, timeout.Token))));

        Assert.InRange(attempts, 200, 251 + (10 * TimeProvider.System.GetElapsedTime(began).TotalSeconds));

        Task<int> Hang()
        {
            Interlocked.Increment(ref attempts);
            return never;
        }
    }
}

using Coordination.Grains;
using Coordination.Grains.Messages;

namespace Coordination.Server.Tests.Znodes;

public sealed class CounterCallsTests
{
    // With a lease of 40 s, a client sends its calls to a frozen silo for 16 s.
    [Fact]
    public async Task Call_succeeds_if_a_silo_responds_shortly_before_the_limit()
    {
        var time = new ManualTimeProvider();
        var (began, headStart) = (time.GetTimestamp(), TimeSpan.FromSeconds(5));
        int attempts = 0;
        var taking = new CounterCalls(time).RepeatAsync("counter", AttemptAsync, default);

        for (int attempt = 1; attempt <= 5; attempt++)
        {
            await Wait.UntilAsync(() => Volatile.Read(ref attempts) == attempt && time.IsAnySetTo(headStart), "an attempt");
            time.Advance(headStart);
        }

        Assert.Equal(7, (await Wait.ForAsync(taking)).First);

        Task<NumberBlock> AttemptAsync(CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref attempts);
            return time.GetElapsedTime(began) < 5 * headStart
                ? new TaskCompletionSource<NumberBlock>().Task
                : Task.FromResult(new NumberBlock(7, 1, 1));
        }
    }
}

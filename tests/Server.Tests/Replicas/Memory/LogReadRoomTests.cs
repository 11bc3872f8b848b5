using Coordination.Server.Memory;

namespace Coordination.Server.Tests.Replicas.Memory;

public sealed class LogReadRoomTests
{
    private const long Megabyte = 1 << 20;
    private const long Limit = 120 * Megabyte;

    private readonly LogReadRoom _room = new(static () => Limit);

    [Fact]
    public async Task Small_read_does_not_wait_for_another_application()
    {
        using var ending = new CancellationTokenSource();
        var flood = Enumerable.Range(0, 100)
            .Select(_ => _room.Open("flood").ReserveAsync(3 * Megabyte, ending.Token).AsTask()).ToList();
        // A quarter, and the overdraft.
        Assert.Equal(33 * Megabyte, _room.Bytes);

        Assert.True(_room.Open("quiet").ReserveAsync(3 * Megabyte, default).AsTask().IsCompletedSuccessfully);

        await ending.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(flood));
        Assert.Equal((36 * Megabyte, false), (_room.Bytes, _room.HasWaiters));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(200)]
    public async Task Readers_that_grow_while_they_hold_memory_all_complete(int applications)
    {
        const int Steps = 20;
        await Task.WhenAll(Enumerable.Range(0, 200).Select(async seed =>
        {
            var random = new Random(seed);
            using var lease = _room.Open($"{seed % applications}");
            for (int step = 0; step < Steps; step++)
            {
                await lease.ReserveAsync(3 * Megabyte, default);
                await Task.Yield();
                await lease.GrowAsync(random.NextInt64(2 * Megabyte), default);
                Assert.InRange(_room.Bytes, 1, (Limit / 16 * 7) + ((3 + (2 * Steps)) * Megabyte));
                lease.Release(3 * Megabyte);
            }
        }));

        Assert.Equal((0, false), (_room.Bytes, _room.HasWaiters));
    }

    [Fact]
    public void Optional_memory_is_limited_for_all_readers_together()
    {
        using var second = _room.Open("one");
        using (var first = _room.Open("other"))
        {
            Assert.True(first.TrySetOptional(10 * Megabyte));
            Assert.False(second.TrySetOptional(10 * Megabyte));
        }

        Assert.True(second.TrySetOptional(10 * Megabyte));
        Assert.Equal(10 * Megabyte, _room.Bytes);
    }
}

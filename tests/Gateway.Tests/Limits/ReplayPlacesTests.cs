using Coordination.Gateway.Updates;
using Coordination.Server.Memory;

namespace Coordination.Gateway.Tests.Limits;

/// <summary>Update watches take turns at the log.</summary>
public sealed class ReplayPlacesTests
{
    [Fact]
    public async Task Place_is_freed_once_when_its_replay_ends_or_takes_long()
    {
        var time = new ManualTimeProvider();
        var limits = new MemoryLimits(768 << 20);
        var places = new ReplayPlaces(limits, time);
        var slow = await TakeAllAsync();
        time.Advance(ReplayPlaces.MaxStay);
        var quick = await TakeAllAsync();

        var waiting = places.TakeAsync(CancellationToken.None);
        slow[0]!.Dispose();
        await Wait.AssertPendingAsync(waiting);
        quick[0]!.Dispose();

        Assert.NotNull(await waiting);

        Task<IDisposable?[]> TakeAllAsync() =>
            Task.WhenAll(Enumerable.Range(0, limits.Replays).Select(_ => places.TakeAsync(CancellationToken.None)));
    }
}

using Coordination.Server.Memory;

namespace Coordination.Gateway.Updates;

/// <summary>Lets only a few update watches at a time begin to read the log.</summary>
/// <remarks>Each has its own copy of the values, and hundreds resume together after a failover. A place is lost after a short time,
/// so a long replay or a slow client blocks no other. The <see cref="MemoryBudget"/> limits their unsent bytes.</remarks>
internal sealed class ReplayPlaces(MemoryLimits limits, TimeProvider time)
{
    public static readonly TimeSpan MaxStay = TimeSpan.FromSeconds(1);
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim _free = new(limits.Replays);

    /// <returns>Null after <see cref="MaxWait"/>. The caller then continues without a place.</returns>
    public async Task<IDisposable?> TakeAsync(CancellationToken cancellationToken) =>
        await _free.WaitAsync(MaxWait, cancellationToken) ? new Place(_free, time) : null;

    private sealed class Place : IDisposable
    {
        private readonly ITimer _timer;
        private SemaphoreSlim? _free;

        public Place(SemaphoreSlim free, TimeProvider time)
        {
            _free = free;
            _timer = time.CreateTimer(_ => Release(), null, MaxStay, Timeout.InfiniteTimeSpan);
        }

        public void Dispose()
        {
            _timer.Dispose();
            Release();
        }

        private void Release() => Interlocked.Exchange(ref _free, null)?.Release();
    }
}

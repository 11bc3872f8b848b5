using System.Collections.Concurrent;

namespace Coordination.Server.Tests.Replicas.Checkpoints;

/// <summary>A clock that only the test advances. Its timers fire after a real poll interval, and it records all that ask for
/// another time.</summary>
internal sealed class PauseRecordingTimeProvider(TimeSpan poll) : TimeProvider
{
    private long _ticks;

    public ConcurrentQueue<TimeSpan> Pauses { get; } = [];

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public void Advance(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);

    public override long GetTimestamp() => Volatile.Read(ref _ticks);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        if (dueTime != poll)
            Pauses.Enqueue(dueTime);
        return base.CreateTimer(callback, state, poll, period);
    }
}

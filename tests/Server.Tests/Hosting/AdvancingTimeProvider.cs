namespace Coordination.Server.Tests.Hosting;

/// <summary>The clock of a test, which advances by one tick with each reading.</summary>
/// <remarks>Orleans waits for a reminder in a loop, by delays of whole milliseconds. If the clock stands still with less than a
/// millisecond left, that loop never ends.</remarks>
internal sealed class AdvancingTimeProvider(TimeProvider time) : TimeProvider
{
    private long _readings;

    public override long TimestampFrequency => time.TimestampFrequency;

    public override TimeZoneInfo LocalTimeZone => time.LocalTimeZone;

    public override long GetTimestamp() => time.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => time.GetUtcNow().AddTicks(Interlocked.Increment(ref _readings));

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        time.CreateTimer(callback, state, dueTime, period);
}

namespace Coordination.Server.Tests.Replicas.Sessions;

/// <summary>A clock on which time can pass between the reading of it and the use of the result.</summary>
internal sealed class InterruptedTimeProvider : TimeProvider
{
    public override long TimestampFrequency => 1000;

    public long Milliseconds { get; set; }

    /// <summary>Runs once, right after the next reading.</summary>
    public Action? AfterReading { get; set; }

    public override long GetTimestamp()
    {
        long read = Milliseconds;
        var after = AfterReading;
        AfterReading = null;
        after?.Invoke();
        return read;
    }
}

namespace Coordination.Server.Background;

/// <summary>The pauses of tasks that look for work several times per second.</summary>
internal static class Polling
{
    /// <summary>Waits for at most an interval.</summary>
    /// <remarks>Waking a thread is most of an idle silo's work. So short pauses end at multiples of their interval on the clock of
    /// the system's timers, and the tasks share their wake-ups.</remarks>
    public static Task PauseAsync(TimeSpan interval, TimeProvider time, CancellationToken cancellationToken)
    {
        if (time == TimeProvider.System && (long)interval.TotalMilliseconds is > 0 and <= 1000 and var milliseconds)
            interval = TimeSpan.FromMilliseconds(milliseconds - (Environment.TickCount64 % milliseconds));
        return Task.Delay(interval, time, cancellationToken);
    }
}

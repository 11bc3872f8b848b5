namespace Coordination.Server.Background;

/// <summary>The pauses of tasks that look for work several times per second.</summary>
internal static class Polling
{
    /// <summary>Waits for at most an interval.</summary>
    public static Task PauseAsync(TimeSpan interval, TimeProvider time, CancellationToken cancellationToken) =>
        Task.Delay(Align(interval, time), time, cancellationToken);

    /// <summary>Returns the length of a pause that begins now, which is at most the interval.</summary>
    /// <remarks>Waking a thread is most of an idle silo's work. So short pauses end at multiples of their interval on the clock of
    /// the system's timers, and the tasks share their wake-ups.</remarks>
    public static TimeSpan Align(TimeSpan interval, TimeProvider time) =>
#pragma warning disable RS0030 // It reads the system's clock only if that is the injected one.
        time == TimeProvider.System && (long)interval.TotalMilliseconds is > 0 and <= 1000 and var milliseconds
            ? TimeSpan.FromMilliseconds(milliseconds - (Environment.TickCount64 % milliseconds))
            : interval;
#pragma warning restore RS0030
}

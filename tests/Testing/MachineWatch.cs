using System.Diagnostics;

namespace Coordination.Testing;

/// <summary>Detects stalls of the machine, which can exceed the timeouts of a test.</summary>
public static class MachineWatch
{
    private const int MaxStalls = 1000;

    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(40);
    private static readonly TimeSpan s_minStall = TimeSpan.FromMilliseconds(100);

    private static readonly Lock s_gate = new();
    private static readonly Queue<Stall> s_stalls = new();
    private static readonly Lazy<Thread> s_thread = new(Start);
    private static long s_sleepBegan;

    /// <summary>Starts the detection.</summary>
    /// <returns>The current timestamp, for the other methods.</returns>
    public static long Begin()
    {
        _ = s_thread.Value;
        return Stopwatch.GetTimestamp();
    }

    /// <summary>Returns the longest stall since a moment; zero if there was none above 0.1 s.</summary>
    public static TimeSpan MaxStandstill(long since)
    {
        lock (s_gate)
        {
            // Includes a stall that this thread has not noticed yet.
            var longest = s_stalls.Where(one => one.EndedAt > since).Select(one => one.Length)
                .Append(Stopwatch.GetElapsedTime(s_sleepBegan) - s_interval).Max();
            return longest > s_minStall ? longest : TimeSpan.Zero;
        }
    }

    private static Thread Start()
    {
        s_sleepBegan = Stopwatch.GetTimestamp();
        var thread = new Thread(Watch) { IsBackground = true, Name = "Machine watch" };
        thread.Start();
        return thread;
    }

    private static void Watch()
    {
        while (true)
        {
            Thread.Sleep(s_interval);
            lock (s_gate)
            {
                long now = Stopwatch.GetTimestamp();
                var late = Stopwatch.GetElapsedTime(s_sleepBegan, now) - s_interval;
                s_sleepBegan = now;
                if (late <= s_minStall)
                    continue;
                s_stalls.Enqueue(new Stall(now, late));
                if (s_stalls.Count > MaxStalls)
                    s_stalls.Dequeue();
            }
        }
    }

    private readonly record struct Stall(long EndedAt, TimeSpan Length);
}

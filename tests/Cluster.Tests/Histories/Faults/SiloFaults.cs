namespace Coordination.Cluster.Tests.Histories.Faults;

/// <summary>Faults of a silo's process.</summary>
internal static class SiloFaults
{
    private static readonly TimeSpan s_terminationTimeout = TimeSpan.FromSeconds(120);

    public static async Task KillAsync(SiloProcess silo, string name, FaultLog faultLog, Random random)
    {
        faultLog.Fault("silo killed", name);
        await silo.KillAsync();
        await DelayAsync(random, 1500);
        LaunchAgain(silo, name, faultLog);
    }

    public static async Task TerminateAsync(SiloProcess silo, string name, FaultLog faultLog, Random random)
    {
        faultLog.Fault("silo terminated", name);
        await TerminateAsync(silo);
        await DelayAsync(random, 500);
        LaunchAgain(silo, name, faultLog);
    }

    /// <summary>Replaces a silo of an older version by one of the current version.</summary>
    public static async Task UpgradeAsync(SiloProcess silo, string name, FaultLog faultLog, Random random)
    {
        faultLog.Fault("silo upgraded", name);
        await TerminateAsync(silo);
        silo.Version = SiloVersion.Current;
        await DelayAsync(random, 500);
        LaunchAgain(silo, name, faultLog);
    }

    /// <summary>Stops a silo for long enough that the others continue without it.</summary>
    public static async Task LeaveAsync(SiloProcess silo, string name, FaultLog faultLog, TimeSpan length)
    {
        faultLog.Fault("silo left", $"{name} for {length.TotalMilliseconds} ms");
        await TerminateAsync(silo);
        await Task.Delay(length);
        LaunchAgain(silo, name, faultLog);
    }

    public static async Task PauseAsync(SiloProcess silo, string name, FaultLog faultLog, TimeSpan length)
    {
        faultLog.Fault("silo paused", $"{name} for {length.TotalMilliseconds} ms");
        try
        {
            if (silo.HasExited)
                return;
            silo.Pause();
        }
        catch (Exception e) when (e is InvalidOperationException or IOException && silo.HasExited)
        {
            // The silo was declared dead and has just exited.
            return;
        }
        await Task.Delay(length);
        silo.Continue();
        faultLog.Note($"{name} continues");
    }

    /// <summary>Starts a silo that has exited by itself, because it was declared dead or could not reach the database.</summary>
    public static void LaunchIfExited(SiloProcess silo, string name, FaultLog faultLog)
    {
        if (!silo.HasExited)
            return;
        faultLog.Fault("silo ended by itself", $"{name} has exited with {silo.ExitCode}: {LastLine(silo.Output)}");
        LaunchAgain(silo, name, faultLog);
    }

    private static async Task TerminateAsync(SiloProcess silo)
    {
        try
        {
            if (!silo.HasExited)
                await silo.TerminateAsync(s_terminationTimeout);
        }
        catch (InvalidOperationException) when (silo.HasExited)
        {
            // The silo has just exited by itself.
        }
    }

    private static string LastLine(string output) => output.TrimEnd().Split('\n')[^1].Trim();

    private static void LaunchAgain(SiloProcess silo, string name, FaultLog faultLog)
    {
        silo.LaunchAgain();
        faultLog.Note($"{name} is started");
    }

    private static Task DelayAsync(Random random, int maxMilliseconds) =>
        random.Next(2) == 0 ? Task.CompletedTask : Task.Delay(random.Next(maxMilliseconds));
}

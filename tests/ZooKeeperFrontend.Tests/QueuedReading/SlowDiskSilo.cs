using System.Globalization;

namespace Coordination.ZooKeeperFrontend.Tests.QueuedReading;

/// <summary>A silo whose flushes are slow on Linux, so that the times of two writes show whether the second waited for the first.
/// </summary>
public sealed class SlowDiskSilo() : RunningSilo(new SiloOptions { TickTime = TimeSpan.FromSeconds(2) })
{
    public const int FlushMilliseconds = 5;

    protected override IReadOnlyDictionary<string, string> Preload => SlowDisk();

    public static Dictionary<string, string> SlowDisk() => !OperatingSystem.IsLinux() ? [] : new()
    {
        ["LD_PRELOAD"] = PreloadLibrary.Of("tests/Testing/slow.c"),
        ["SLOW_FLUSH_MICROSECONDS"] = (FlushMilliseconds * 1000).ToString(CultureInfo.InvariantCulture),
    };
}

using Coordination.Hosting.Monitoring;
using Coordination.Inspection.Diagnosing;
using static Coordination.Hosting.Diagnosing.Amounts;

namespace Coordination.Hosting.Diagnosing;

/// <summary>Finds out why writes are slow: the disk, the database or a link.</summary>
internal sealed class SpeedChecks(SampleHistory history, SlowLinks links, DiagnosisLimits limits, ModeHealth mode) : IChecks
{
    // A flush that hangs appears in no sample.
    private static readonly TimeSpan _hangsAfter = TimeSpan.FromSeconds(5);

    private bool HasDatabase => mode.FlushesInDatabase;

    public IEnumerable<Finding> Find(string address)
    {
        if (FindSlowFlushes(address) is { } evidence)
        {
            yield return HasDatabase
                ? Finding.Warning(
                    Causes.SlowDisk, "The database is slow, so writes are slow.", evidence,
                    "Check the disk, the CPU load, the locks and the synchronous standbys of PostgreSQL.")
                : Finding.Warning(
                    Causes.SlowDisk, $"The disk of {address} is slow.", evidence,
                    "Check whether the disk of its data folder is throttled, failing, or shared with another load.");
        }
        if (links.Slow.ToList() is [_, ..] slow)
        {
            var times = slow.Select(static link => $"{Milliseconds(link.RoundTrip.TotalMilliseconds)} to {link.Peer}");
            yield return Finding.Warning(
                Causes.SlowLink,
                $"The link from {address} to {string.Join(" and ", slow.Select(static link => link.Peer))} is slow.",
                $"The shortest round trip takes {string.Join(" and ", times)}; "
                + $"the limit is {Milliseconds(limits.SlowLink.TotalMilliseconds)}.",
                "Check the network, and the CPU load at both ends. If the distance is intended, raise --slow-link-threshold.");
        }
    }

    private string? FindSlowFlushes(string address)
    {
        if (limits.SlowDisk == TimeSpan.Zero || mode.ReportsStall)
            return null;
        var (one, many) = HasDatabase ? ("commit", "commits") : ("flush", "flushes");
        if (mode.RunningFlush is var running && running >= _hangsAfter && running >= limits.SlowDisk)
            return $"A {one} of {address} has not ended after {Duration(running)}.";
        return Trends.FindSlowFlushes(history, limits.SlowDisk) is var (flushes, average)
            ? $"The last {Count(flushes)} {many} of {address} took {Milliseconds(average)} on average"
                + $"{(HasDatabase ? ", without the network" : "")}; the limit is {Milliseconds(limits.SlowDisk.TotalMilliseconds)}."
            : null;
    }
}

using Coordination.Inspection.Diagnosing;
using Coordination.Server.Checkpoints;
using static Coordination.Hosting.Diagnosing.Amounts;

namespace Coordination.Hosting.Diagnosing;

/// <summary>Finds a disk that fills, and the history that this has cost.</summary>
internal sealed class DiskChecks(DiskSpaceMonitor disk, Checkpointer checkpointer) : IChecks
{
    private const string RejectedWrites =
        "Creates and growing sets fail on a standalone silo, and in an ensemble whose leader has a full disk.";

    public IEnumerable<Finding> Find(string address)
    {
        if (disk.Latest is not { } space || !(space.IsLow || space.IsFull))
            yield break;
        if (space is { IsFull: true, LacksInodes: true })
        {
            yield return Finding.Critical(
                Causes.LowDiskSpace, $"The disk of {address} is full.",
                $"The volume has no free inodes, so the silo cannot create a file. {RejectedWrites}",
                "Enlarge the volume of the data folder, or delete other files on it. The silo then continues by itself.");
            yield break;
        }
        if (space.IsFull)
        {
            yield return Finding.Critical(
                Causes.LowDiskSpace, $"The disk of {address} is full.",
                $"{Megabytes(space.Available)} of {Megabytes(space.Size)} are free after a cleanup, and the silo keeps "
                + $"{Megabytes(space.Margin)} for the next one. {RejectedWrites}",
                "Enlarge the volume of the data folder, or delete other files or znodes. Deleting znodes may free nothing if no "
                + "space at all is left. The silo then continues by itself.");
            yield break;
        }
        string cost = checkpointer.ShortenedReach is { } reach
            ? $"The log was trimmed early, and begins at {Utc(reach.Time)} with zxid 0x{reach.Zxid:x}. History and undo reach no "
                + "further back, and restore --log needs a later backup."
            : $"Below {Megabytes(space.TrimLimit)}, the log is trimmed early, which shortens the history.";
        yield return Finding.Warning(
            Causes.LowDiskSpace, $"The disk of {address} is running out of space.",
            $"{Megabytes(space.Available)} of {Megabytes(space.Size)} are free; the warning threshold is "
            + $"{Megabytes(space.WarningThreshold)}. {cost}",
            "Enlarge the volume of the data folder or delete other files, and write a backup to another disk. "
            + $"Below {Megabytes(space.Margin)}, creates and growing sets fail.");
    }
}

using Coordination.Storage.Disks;

namespace Coordination.Storage.Margins;

/// <summary>Decides how much of a disk the log and the checkpoint may use, so that <see cref="DiskSpace.Margin"/> stays
/// free.</summary>
/// <remarks>A volume whose size is unknown sets no limit.</remarks>
internal static partial class MarginRules
{
    public const long MinStepBytes = 1 << 20;
    public const long MaxStepBytes = 16 << 20;

    /// <summary>What the largest append of a member takes in a new segment. It also suffices to copy the checkpoint's
    /// WAL.</summary>
    public const long RoomForAppend = 32 << 20;

    // A smaller log has too little to free.
    private const long MinLogForFile = 8 << 20;
    // A znode of just over 1 kB has a page of its own in the checkpoint.
    private const int CheckpointPerLogByte = 5;
    // With the head of its frame, a small row takes up to three times its size.
    private const int DiskPerLogByte = CheckpointPerLogByte + 3;

    /// <summary>How many bytes of rows fit beside the margin, together with what they add to the checkpoint.</summary>
    /// <param name="space">The latest measurement.</param>
    /// <param name="lag">The bytes of the rows that the checkpoint lacks. It needs its room before they can be trimmed.</param>
    public static long FindAllowance(in DiskSpace space, long lag)
    {
        if (!space.IsKnown)
            return long.MaxValue;
        long owed = Math.Max(0, (CheckpointPerLogByte * lag) - space.UnusedInCheckpoint);
        return Math.Max(0, space.Available - space.Margin - owed) / DiskPerLogByte;
    }

    /// <summary>How many bytes of changes a transaction of the checkpoint may have. Appends may add as many after each cleanup,
    /// even within the margin.</summary>
    public static long FindStepBytes(in DiskSpace space) =>
        space.IsKnown ? Math.Clamp(space.Available / (2 * DiskPerLogByte), MinStepBytes, MaxStepBytes) : MaxStepBytes;

    /// <summary>Whether even a complete checkpoint leaves no room for a step, so that the folder must return space.</summary>
    public static bool IsNearMargin(in DiskSpace space) => FindAllowance(space, lag: 0) < MinStepBytes;

    /// <summary>Whether a file should hold <see cref="RoomForAppend"/> for a shortage that no measurement announces.</summary>
    /// <remarks>An almost full disk deletes the file, so this needs more room than that leaves.</remarks>
    public static bool NeedsMarginFile(in DiskSpace space) =>
        space.LogFile >= MinLogForFile && (!space.IsKnown || space.Available >= space.TrimLimit + (2 * RoomForAppend));

    /// <summary>Describes a disk that has rejected a write although it reports room, as with a quota.</summary>
    /// <param name="reported">The figures of the file system.</param>
    /// <param name="files">The length of the folder's files.</param>
    /// <returns>A volume that has little more room than these files, and half of its margin left.</returns>
    public static DiskSpace AssumeQuota(in DiskSpace reported, long files)
    {
        var quota = reported with { Size = files + RoomForAppend };
        long available = quota.Margin / 2;
        return reported.IsKnown && reported.Available <= available ? reported : quota with { Available = available };
    }

    /// <summary>Whether the tree must not grow, although a cleanup has ended.</summary>
    /// <remarks>Deletions leave unused pages in the checkpoint, which new znodes can take. But the log cannot, so it needs a part
    /// of the margin in any case.</remarks>
    /// <param name="space">The latest measurement.</param>
    /// <param name="wasFull">The limit is then higher, so that a disk at the limit does not alternate between both.</param>
    public static bool IsFull(in DiskSpace space, bool wasFull)
    {
        long needed = wasFull ? space.Margin + (space.Margin / 8) : space.Margin;
        return space.IsKnown && space.Available < Math.Max(needed - space.UnusedInCheckpoint, needed / 4);
    }
}

using System.Runtime.InteropServices;
using Coordination.Storage.Margins;

namespace Coordination.Storage.Disks;

/// <summary>The space of the volume that contains a data folder, in bytes.</summary>
/// <param name="Size">The size of the volume; 0 if the file system reports none.</param>
/// <param name="Available">What a user without privileges can still write.</param>
/// <param name="LogFile">The size of the log's files, including the spare segments.</param>
internal readonly record struct DiskSpace(long Size, long Available, long LogFile)
{
    // Half of it holds the checkpoint's WAL, two segments and the rows of one step of the checkpoint.
    private const long MinWarningThreshold = 128L << 20;
    private const long MaxWarningThreshold = 10L << 30;
    private const long MaxTrimLimit = 1L << 30;
    private const long MaxMargin = 64L << 20;

    /// <summary>The pages of the checkpoint that new znodes can take. They are no part of <see cref="Available"/>.</summary>
    public long UnusedInCheckpoint { get; init; }

    /// <summary>Whether no file can be created, however many bytes are available.</summary>
    public bool LacksInodes { get; init; }

    /// <inheritdoc cref="DiskMargin.IsFull"/>
    public bool IsFull { get; init; }

    /// <summary>Whether the figures mean anything. Some file systems report zeros.</summary>
    public bool IsKnown => Size > 0;

    /// <summary>How much should be available: a tenth of the volume, within limits.</summary>
    public long WarningThreshold => Math.Clamp(Size / 10, Math.Min(MinWarningThreshold, Size / 2), MaxWarningThreshold);

    /// <summary>With less available, the log is trimmed early. On a large volume, half the warning threshold would be too
    /// early.</summary>
    public long TrimLimit => Math.Min(WarningThreshold / 2, MaxTrimLimit);

    /// <summary>What stays free for a checkpoint and a trim. Only writes that do not grow the tree may use it.</summary>
    public long Margin => Math.Min(TrimLimit / 2, MaxMargin);

    /// <summary>Whether the operator should make room.</summary>
    public bool IsLow => IsKnown && Available < WarningThreshold;

    /// <summary>Whether the log must stop growing, at the cost of its history.</summary>
    public bool IsAlmostFull => IsKnown && Available < TrimLimit;

    /// <exception cref="IOException">The volume cannot be examined.</exception>
    public static DiskSpace Measure(string folder)
    {
        // On Windows, DriveInfo accepts no network path, and ignores volumes that are mounted in a folder.
        if (OperatingSystem.IsWindows())
        {
            return GetDiskFreeSpaceEx(Path.TrimEndingDirectorySeparator(folder) + '\\', out long available, out long size, out _)
                ? new DiskSpace(Saturate(size), Saturate(available), LogFile: 0)
                : throw new IOException($"cannot measure the disk of {folder}: {Marshal.GetLastPInvokeErrorMessage()}");
        }
        var volume = new DriveInfo(folder);
        return new DiskSpace(Read(() => volume.TotalSize), Read(() => volume.AvailableFreeSpace), LogFile: 0);
    }

    // The figures of the system are unsigned, and an elastic volume reports almost the largest number.
    private static long Saturate(long bytes) => bytes < 0 ? long.MaxValue : bytes;

    private static long Read(Func<long> figure)
    {
        try
        {
            return Saturate(figure());
        }
        catch (OverflowException)
        {
            return long.MaxValue;
        }
    }

    [DllImport("kernel32", EntryPoint = "GetDiskFreeSpaceExW", CharSet = CharSet.Unicode, SetLastError = true)]
    private static extern bool GetDiskFreeSpaceEx(string folder, out long available, out long size, out long free);
}

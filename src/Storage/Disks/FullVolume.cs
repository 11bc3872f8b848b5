namespace Coordination.Storage.Disks;

/// <summary>Recognizes and explains the failures on a volume without free bytes or inodes.</summary>
internal static class FullVolume
{
    // More than the indexes of two WALs need.
    private const long MinAvailable = 1 << 20;

    /// <summary>Whether a step has failed only for lack of space. A failed flush never has this cause.</summary>
    public static bool IsCauseOf(Exception failure) => failure switch
    {
        LogUnavailableException unavailable => unavailable.IsDiskFull,
        DataFolderException { InnerException: { } inner } => IsCauseOf(inner),
        _ => FileErrors.IsDiskFull(failure),
    };

    /// <summary>Says what the volume of a folder lacks; null if its figures show no lack.</summary>
    public static string? FindLack(string folder)
    {
        if (LinuxVolume.Of(folder) is { LacksInodes: true })
            return "the disk is full: it has no free inodes";
        try
        {
            return DiskSpace.Measure(folder) is { IsKnown: true, Available: < MinAvailable }
                ? "the disk is full: it has no free space"
                : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Returns the message of a failure, with a remedy if a full volume is its cause.</summary>
    public static string Explain(Exception failure) => IsCauseOf(failure)
        ? $"{failure.Message}. Enlarge the volume, or free space and inodes by deleting files outside the data folder"
        : failure.Message;
}

using Coordination.Storage.Disks;

namespace Coordination.Storage.Sqlite;

/// <summary>Removes the free pages of a checkpoint in use. No other write may run meanwhile.</summary>
/// <remarks>It does what SQLite's VACUUM does, which would put its copy into the system's folder for temporary files. That folder
/// is often small, in memory or read-only. Readers keep their state, and a crash leaves the old pages or the new ones.</remarks>
internal sealed class CheckpointShrinker(SqliteDatabase database)
{
    public const string CopyName = "shrinking.tmp";

    private const long MinFreeBytes = 16 << 20;

    // The copy and the WAL each need the size of the rows. The log keeps the other half of the available space.
    private const int RoomPerUsedByte = 4;

    private readonly string _folder = Path.GetDirectoryName(Path.GetFullPath(database.Path))!;

    private string CopyPath => Path.Combine(_folder, CopyName);

    /// <summary>Rewrites the rows if half of the pages are free. So it never copies more than the deletions have freed.</summary>
    /// <returns>Whether the file is longer than its pages, until the WAL is copied into it.</returns>
    /// <exception cref="LogUnavailableException">Nothing was changed.</exception>
    /// <exception cref="LogCorruptException">The transaction has failed.</exception>
    public bool Run(CancellationToken cancellationToken)
    {
        try
        {
            using var copy = WithoutChange(() => CopyIfDue(cancellationToken));
            if (copy is not null)
                database.ReplaceWith(copy, cancellationToken);
            return WithoutChange(() => new FileInfo(database.Path).Length > FileSpace.ReadAllBytes(database));
        }
        finally
        {
            DeleteCopy();
        }
    }

    // The silo has its tree in memory, so it continues even if this finds damage.
    private static T WithoutChange<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or LogCorruptException or DataFolderException)
        {
            throw new LogUnavailableException(failure.Message, failure);
        }
    }

    private SqliteDatabase? CopyIfDue(CancellationToken cancellationToken)
    {
        long free = FileSpace.ReadUnusedBytes(database);
        long used = FileSpace.ReadAllBytes(database) - free;
        if (free < Math.Max(used, MinFreeBytes))
            return null;
        // A crash can have left one.
        DeleteCopy();
        if (DiskSpace.Measure(_folder) is { IsKnown: true } space && space.Available < RoomPerUsedByte * used)
            return null;
        CheckpointFile.Copy(database.Path, CopyPath, cancellationToken);
        return SqliteDatabase.Open(CopyPath, SqliteAccess.Read, cacheKilobytes: 1024);
    }

    private void DeleteCopy()
    {
        try
        {
            foreach (string suffix in (string[])["-journal", "-wal", "-shm", ""])
                File.Delete(CopyPath + suffix);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The next run tries again, and reports the file if it needs the name.
        }
    }
}

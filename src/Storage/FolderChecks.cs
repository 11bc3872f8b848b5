using Coordination.Storage.Sqlite;

namespace Coordination.Storage;

/// <summary>What the files of a data folder must fulfil. A start (<see cref="DataFolder"/>) and all commands
/// (<see cref="Reading.StoredFolder"/>) use these checks, so that no command succeeds with what a silo rejects.</summary>
internal static class FolderChecks
{
    public static DataFolderException Missing(string file, string neededBy) =>
        new($"{file} is missing, but {neededBy} needs it. If you still have the file, put it back") { MayBeDamage = true };

    private const int LastRows = 16;
    private const int LastBytes = 4 << 20;

    /// <exception cref="DataFolderException">The checkpoint is missing.</exception>
    public static void CheckExists(string checkpoint, string log)
    {
        if (!File.Exists(checkpoint))
            throw Missing(checkpoint, neededBy: log);
    }

    /// <exception cref="LogCorruptException">The first or the last rows are damaged or lost.</exception>
    public static void CheckEnds(LogReader log) => log.CheckFirstAndLastRows(LastRows, LastBytes);

    /// <exception cref="LogCorruptException">A value file is missing or too short, or a reference is invalid.</exception>
    public static void CheckValueFiles(LogReader log) => log.Values.CheckFiles();

    /// <summary>No connection may write during the call.</summary>
    /// <exception cref="LogCorruptException">SQLite has ignored durable commits after the recovered frames.</exception>
    public static void CheckWal(LogReader log, int recoveredFrames)
    {
        if (WalRecovery.HasLostCommits(log.Path, recoveredFrames))
            throw new LogCorruptException($"{log.Path}-wal is damaged: rows after position {log.ReadTail().Position} are lost");
    }

    /// <exception cref="DataFolderException">The log does not continue the checkpoint.</exception>
    /// <exception cref="LogCorruptException">The log's copy of the checkpoint's last row is damaged.</exception>
    public static void CheckMatch(LogReader log, string checkpoint, Guid incarnation, LogTail last)
    {
        if (log.ReadState().Incarnation != incarnation)
            throw new DataFolderException($"{checkpoint} belongs to a different log than {log.Path}") { MayBeDamage = true };
        try
        {
            log.CheckPrefix(last);
        }
        catch (LogHistoryChangedException failure)
        {
            string message = $"{checkpoint} does not match {log.Path}; one of them may be an older copy: {failure.Message}";
            throw new DataFolderException(message, failure) { MayBeDamage = true };
        }
    }
}

using Coordination.Storage.Reading;

namespace Coordination.Storage.Folders;

/// <summary>What the files of a data folder must fulfil. A start (<see cref="DataFolder"/>) and all commands
/// (<see cref="Reading.StoredFolder"/>) use these checks, so that no command succeeds with what a silo rejects.</summary>
internal static class FolderChecks
{
    public static DataFolderException Missing(string file, string neededBy) =>
        new($"{file} is missing, but {neededBy} needs it. If you still have the file, put it back") { MayBeDamage = true };

    /// <exception cref="DataFolderException">The checkpoint is missing.</exception>
    public static void CheckExists(string checkpoint, string log)
    {
        if (!File.Exists(checkpoint))
            throw Missing(checkpoint, neededBy: log);
    }

    /// <exception cref="DataFolderException">The log does not continue the checkpoint.</exception>
    /// <exception cref="LogCorruptException">The log's copy of the checkpoint's last row is damaged.</exception>
    public static void CheckMatch(IFolderLog log, string checkpoint, Guid incarnation, LogTail last)
    {
        if (log.Incarnation != incarnation)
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

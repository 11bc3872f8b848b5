namespace Coordination.Storage.Folders;

/// <summary>The errors of reading the log of a data folder, which are the same for all its formats.</summary>
internal static class LogErrors
{
    public static LogCorruptException Missing(string path, long position) =>
        new($"{path}: the row at position {position} is missing") { Position = position };

    public static LogCorruptException Damaged(string path, long position) =>
        new($"{path}: the row at position {position} is corrupt: it does not match its checksum") { Position = position };

    public static LogHistoryChangedException OtherRow(string path, long position) =>
        new($"{path}: the row at position {position} is not the one that was applied");

    public static LogHistoryChangedException Trimmed(string path, LogTail prefix, LogTail trimmed) =>
        new($"{path}: the rows up to position {trimmed.Position} were trimmed, but only rows up to {prefix.Position} were applied");

    /// <exception cref="LogHistoryChangedException">A row after the prefix was trimmed.</exception>
    public static void CheckKept(string path, LogTail prefix, LogTail trimmed)
    {
        if (prefix.Position < trimmed.Position)
            throw Trimmed(path, prefix, trimmed);
    }

    /// <exception cref="LogHistoryChangedException">The log ends before the prefix, or a row after the prefix was
    /// trimmed.</exception>
    public static void CheckRange(string path, LogTail prefix, LogTail trimmed, LogTail tail)
    {
        if (prefix.Position > tail.Position)
        {
            throw new LogHistoryChangedException(
                $"{path}: the log ends at position {tail.Position}, but rows up to {prefix.Position} were applied");
        }
        CheckKept(path, prefix, trimmed);
    }
}

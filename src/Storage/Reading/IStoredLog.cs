using Coordination.Storage.Folders;
using Coordination.Storage.OldFolders;
using Coordination.Storage.Segments;

namespace Coordination.Storage.Reading;

/// <summary>The log of a data folder, as the checks of a start need it.</summary>
internal interface IFolderLog
{
    /// <summary>The path of log.db.</summary>
    string Path { get; }

    /// <inheritdoc cref="ILog.Incarnation"/>
    Guid Incarnation { get; }

    /// <summary>Checks that a prefix is part of this log, and that no row after it was trimmed.</summary>
    /// <exception cref="LogHistoryChangedException">The check failed.</exception>
    /// <exception cref="LogCorruptException">The last row of the prefix is damaged.</exception>
    void CheckPrefix(LogTail prefix);
}

/// <summary>The log of a data folder in any format, which is read without a change. It is not thread-safe.</summary>
internal interface IStoredLog : IFolderLog, IDisposable
{
    /// <inheritdoc cref="LogState.AllowsFounding"/>
    bool AllowsFounding { get; }

    /// <summary>Opens the log that the next start of a folder uses.</summary>
    /// <param name="folder">The data folder.</param>
    /// <param name="isInUse">Whether a silo may write meanwhile.</param>
    /// <param name="name">The name of the file.</param>
    /// <exception cref="DataFolderException">The log cannot be used.</exception>
    /// <exception cref="LogCorruptException">The log is too damaged to be opened, or cannot be read.</exception>
    static IStoredLog Open(string folder, bool isInUse, string name = LogFile.Name)
    {
        string path = IncomingFiles.Find(folder, name);
        return LogFile.Read(path) is { } file ? new StoredSegments(folder, path, file, isInUse) : new OldLog(path);
    }

    /// <returns>Null for a standalone silo.</returns>
    RaftRow? ReadRaft();

    /// <summary>Reads the row before the first one.</summary>
    LogTail ReadLastTrimmed();

    LogTail ReadTail();

    /// <summary>Reads the tail of the prefix that ends at a position; null if it was trimmed, or is after the last row.</summary>
    LogTail? ReadTailAt(long position);

    /// <summary>Reads the rows after a prefix, up to the tail or an earlier position.</summary>
    /// <inheritdoc cref="ILogSource.ReadAsync" path="/exception"/>
    IEnumerable<LogRow> Read(LogTail after, long through, CancellationToken cancellationToken);

    /// <summary>Reads a stopped log after a prefix whose own row may be damaged. The chain still verifies the rows. It can end
    /// with a <see cref="LogCorruptException"/> after the last row.</summary>
    IEnumerable<LogRow> ReadUnchecked(LogTail after);

    /// <summary>Checks of a stopped log what a start checks.</summary>
    /// <exception cref="LogCorruptException">Files or the last rows are damaged or lost.</exception>
    void CheckAsStart();

    /// <summary>Whether another process has written to the log since it was opened.</summary>
    bool HasChanged();
}

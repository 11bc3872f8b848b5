using Coordination.Storage.Disks;

namespace Coordination.Storage.Margins;

/// <summary>The files of a data folder and their disk, as a <see cref="DiskMargin"/> needs them. It is thread-safe.</summary>
internal interface IFolderSpace
{
    /// <summary>The last row that the checkpoint contains. Reading it waits for nothing.</summary>
    long CheckpointPosition { get; }

    /// <summary>Returns what the file system reports. An almost full disk first loses the margin file.</summary>
    /// <exception cref="IOException">The disk cannot be examined.</exception>
    DiskSpace Measure();

    /// <summary>Returns the length of all files.</summary>
    /// <exception cref="IOException">The folder cannot be read.</exception>
    long MeasureFiles();

    /// <summary>Returns the bytes of the rows that the checkpoint lacks.</summary>
    /// <exception cref="IOException">The log cannot be read.</exception>
    long MeasureLag();

    /// <summary>Returns the bytes that a trim of some rows would free. A segment counts only with its last row.</summary>
    /// <param name="first">The first of the rows.</param>
    /// <param name="firstKept">The row after them.</param>
    /// <exception cref="LogUnavailableException">The log cannot be read.</exception>
    long MeasureTrim(long first, long firstKept);

    /// <summary>Writes and deletes a file, to find out whether the disk has room for it. Appends wait meanwhile.</summary>
    bool CanStore(long bytes);

    /// <summary>Creates the margin file, unless it exists. It is empty, but <see cref="MarginRules.RoomForAppend"/> is allocated
    /// for it.</summary>
    /// <exception cref="IOException">The disk is full, or has failed.</exception>
    void KeepMarginFile();

    /// <returns>Whether there was one.</returns>
    bool DeleteMarginFile();

    /// <summary>Copies the WAL of the checkpoint, so that the next step overwrites it.</summary>
    void CopyCheckpointWal();

    /// <summary>Returns the space of spare segments and of the checkpoint's WAL to the file system.</summary>
    void ReturnUnused();
}

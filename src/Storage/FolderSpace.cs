using System.Security.Cryptography;
using Coordination.Storage.Sqlite;
using Microsoft.Win32.SafeHandles;

namespace Coordination.Storage;

/// <inheritdoc cref="IFolderSpace"/>
/// <remarks>A received checkpoint can close the files at any time. They need no room then. The checkpoint is null if its
/// file is too damaged to be opened.</remarks>
internal sealed class FolderSpace(string folder, SqliteLog log, SqliteCheckpoint? checkpoint) : IFolderSpace, IDisposable
{
    public const string ProbeName = "probe.tmp";
    public const string MarginName = "margin.tmp";

    private const int ProbeChunkLength = 64 << 10;
    // The next appends would take less again at once.
    private const long MinUnusedInLog = 4 << 20;

    private readonly Lock _marginGate = new();
    // Some systems keep the space of an empty file only while it is open.
    private SafeFileHandle? _marginFile;
    private bool _isDisposed;

    public long CheckpointPosition => checkpoint?.Position ?? 0;

    private string ProbePath => Path.Combine(folder, ProbeName);

    /// <summary>Deletes the files that a kill has left. The start may need their room.</summary>
    public void DeleteTemporary()
    {
        foreach (string path in ((string[])[ProbePath, Path.Combine(folder, MarginName)]).Where(File.Exists))
            File.Delete(path);
    }

    public DiskSpace Measure() => log.MeasureDisk(MeasureVolume) with
    {
        UnusedInCheckpoint = checkpoint?.UnusedBytes ?? 0,
        LacksInodes = LinuxVolume.Of(folder) is { LacksInodes: true },
    };

    // A value file can be deleted meanwhile.
    public long MeasureFiles() => new DirectoryInfo(folder).EnumerateFiles()
        .Sum(static file => file.Exists && file.Name != ProbeName ? file.Length : 0);

    public long MeasureLag()
    {
        try
        {
            return log.CountBytesAfter(CheckpointPosition);
        }
        catch (Exception failure) when (failure is LogUnavailableException or LogCorruptException or ObjectDisposedException)
        {
            throw new IOException(failure.Message, failure);
        }
    }

    public long MeasureTrim(long first, long firstKept) => first < firstKept ? log.MeasureTrim(first, firstKept) : 0;

    public bool CanStore(long bytes)
    {
        try
        {
            // For a moment, a probe that fails takes all free space.
            log.RunBetweenAppends(() => WriteProbe(bytes));
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ObjectDisposedException)
        {
            return false;
        }
    }

    public void KeepMarginFile()
    {
        lock (_marginGate)
        {
            if (!_isDisposed)
                _marginFile ??= Allocate(Path.Combine(folder, MarginName), MarginRules.RoomForAppend);
        }
    }

    public bool DeleteMarginFile()
    {
        lock (_marginGate)
        {
            using var file = _marginFile;
            _marginFile = null;
            return file is not null;
        }
    }

    public void CopyCheckpointWal() => Attempt(() => checkpoint?.CopyWal());

    public void ReturnUnused(long maxCopied)
    {
        // On a disk without a free byte, each file may need the space that the other one returns.
        bool isCheckpointDone = Attempt(() => checkpoint?.TruncateWal());
        Attempt(() => log.Shrink(maxCopied, MinUnusedInLog, MayHaveRoom));
        if (!isCheckpointDone)
            Attempt(() => checkpoint?.TruncateWal());
    }

    public void Dispose()
    {
        lock (_marginGate)
            _isDisposed = true;
        DeleteMarginFile();
    }

    // Programs that copy the folder can read the file.
    private static SafeFileHandle Allocate(string path, long bytes) => File.OpenHandle(
        path, FileMode.Create, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, FileOptions.DeleteOnClose, bytes);

    private static bool Attempt(Action change)
    {
        try
        {
            change();
            return true;
        }
        catch (Exception failure) when (failure is LogUnavailableException or ObjectDisposedException)
        {
            return false;
        }
    }

    private bool MayHaveRoom(long bytes)
    {
        try
        {
            var space = DiskSpace.Measure(folder, logFile: null);
            return !space.IsKnown || space.Available >= bytes;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }

    private DiskSpace MeasureVolume()
    {
        string logFile = Path.Combine(folder, LogFile.Name);
        var space = DiskSpace.Measure(folder, logFile);
        return space.IsAlmostFull && DeleteMarginFile() ? DiskSpace.Measure(folder, logFile) : space;
    }

    // The allocation fails at once on most full disks. But some file systems ignore it, compress the content, or report a lack
    // of space only at the flush.
    private void WriteProbe(long bytes)
    {
        using var file = Allocate(ProbePath, bytes);
        byte[] chunk = new byte[ProbeChunkLength];
        for (long offset = 0; offset < bytes; offset += chunk.Length)
        {
            RandomNumberGenerator.Fill(chunk);
            RandomAccess.Write(file, chunk, offset);
        }
        DiskSync.FlushData(file, ProbePath);
    }
}

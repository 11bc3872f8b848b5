using System.Security.Cryptography;
using Coordination.Storage.Disks;
using Coordination.Storage.Segments;
using Coordination.Storage.Sqlite;
using Microsoft.Win32.SafeHandles;

namespace Coordination.Storage.Margins;

/// <inheritdoc cref="IFolderSpace"/>
/// <remarks>A received checkpoint can close the files at any time. They need no room then. The checkpoint is null if its
/// file is too damaged to be opened.</remarks>
internal sealed class FolderSpace(string folder, SegmentLog log, SqliteCheckpoint? checkpoint) : IFolderSpace, IDisposable
{
    public const string ProbeName = "probe.tmp";
    public const string MarginName = "margin.tmp";

    private const int ProbeChunkLength = 64 << 10;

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

    public DiskSpace Measure()
    {
        var space = DiskSpace.Measure(folder);
        if (space.IsAlmostFull && DeleteMarginFile())
            space = DiskSpace.Measure(folder);
        return space with
        {
            LogFile = log.FileBytes,
            UnusedInCheckpoint = checkpoint?.UnusedBytes ?? 0,
            LacksInodes = LinuxVolume.Of(folder) is { LacksInodes: true },
        };
    }

    // A temporary file can be deleted meanwhile.
    public long MeasureFiles() => log.FileBytes + new DirectoryInfo(folder).EnumerateFiles()
        .Sum(static file => file.Exists && file.Name != ProbeName ? file.Length : 0);

    public long MeasureLag()
    {
        try
        {
            var view = log.View;
            return view.Bytes - view.CountBytesBefore(CheckpointPosition + 1);
        }
        catch (Exception failure) when (failure is LogUnavailableException or LogCorruptException or ObjectDisposedException)
        {
            throw new IOException(failure.Message, failure);
        }
    }

    public long MeasureTrim(long first, long firstKept)
    {
        var view = log.View;
        return view.Segments.Take(view.IndexOf(first)..view.IndexOf(firstKept)).Sum(static segment => segment.Length);
    }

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

    public void ReturnUnused()
    {
        // First, because the checkpoint may need this room to return its own.
        Attempt(log.DeleteSpares);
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

    private static void Attempt(Action change)
    {
        try
        {
            change();
        }
        catch (Exception failure) when (failure is LogUnavailableException or ObjectDisposedException)
        {
            // The next cleanup tries again.
        }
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

using Coordination.Storage.Disks;
using Coordination.Storage.Margins;

namespace Coordination.Storage.Backups;

/// <summary>A new file for a full backup, whose writes fail before they take the last space of its volume.</summary>
/// <remarks>In a derived class, <see cref="FileStream"/> passes every write of a buffer to the one overridden method.</remarks>
/// <param name="path">The file.</param>
/// <param name="options">How it is opened.</param>
/// <param name="dataFolders">The folders of silos that may share the volume.</param>
internal sealed class BackupFile(string path, FileStreamOptions options, IReadOnlyList<string> dataFolders)
    : FileStream(path, options)
{
    private const int BytesPerMeasurement = 1 << 20;

    private long _allowance;
    private bool _hasFigures;

    public override void Write(byte[] buffer, int offset, int count)
    {
        if (_allowance < count)
            _allowance = MeasureAllowance(count);
        _allowance -= count;
        base.Write(buffer, offset, count);
    }

    private long MeasureAllowance(int bytes)
    {
        string folder = Path.GetDirectoryName(Name)!;
        var space = DiskSpace.Measure(folder);
        // Some file systems always report zero. If the figure is right, the write fails by itself.
        _hasFigures |= space is { IsKnown: true, Available: > 0 };
        if (!_hasFigures)
            return long.MaxValue;
        // Another volume of exactly this size only keeps more space free.
        bool hasDataFolder = dataFolders.Any(data => DiskSpace.Measure(data).Size == space.Size);
        long kept = MarginRules.FindRoomAfterBackup(space, hasDataFolder);
        if (space.Available - kept >= bytes)
            return Math.Min(space.Available - kept, Math.Max(bytes, BytesPerMeasurement));
        throw new IOException(
            $"the backup does not fit into {folder}: after {Position >> 20} MB, it has stopped to leave {kept >> 20} MB of the "
            + "volume free. Delete other files, enlarge the volume, or use another one");
    }
}

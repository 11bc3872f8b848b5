using Coordination.Storage.Disks;

namespace Coordination.Storage.Backups;

/// <summary>Writes a file to the disk in small steps while it grows.</summary>
/// <remarks>Otherwise the kernel writes hundreds of megabytes at once, and the log, if it is on the same disk, waits for
/// them.</remarks>
internal sealed class RegularFlush
{
    private const long Interval = 2 << 20;

    private readonly FileStream? _file;
    private long _written;

    /// <param name="stream">The file. Pipes and other streams are not flushed.</param>
    public RegularFlush(Stream? stream) => _file = stream is FileStream { CanSeek: true } file ? file : null;

    /// <summary>Flushes the file if enough was written since the last time.</summary>
    /// <param name="length">The length of the last write.</param>
    public void Written(int length)
    {
        _written += length;
        if (_written < Interval)
            return;
        if (_file is not null)
            DiskSync.Flush(_file);
        _written = 0;
    }
}

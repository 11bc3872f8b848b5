namespace Coordination.Storage.Values;

/// <summary>Adds the value files to the measurements of a log's disk, and makes them yield when it is almost full.</summary>
/// <remarks>An early trim keeps a fraction of the log's size. Unlike log.db, value files shrink then. If the size did too, each
/// trim would cause another, or end the shortage until the log has filled the disk again. So their space counts as the log's until
/// the disk has room without it. It is thread-safe, and waits for no append.</remarks>
internal sealed class LogSpace(ValueFiles files, long sizeAtShortage)
{
    private long _sizeAtShortage = sizeAtShortage;
    private volatile bool _hasRoom = true;

    /// <summary>Whether value files may grow. They must not take the checkpoint's room while log.db has free pages.</summary>
    public bool HasRoom => _hasRoom;

    /// <inheritdoc cref="ValueState.SizeAtShortage"/>
    public long SizeAtShortage => Interlocked.Read(ref _sizeAtShortage);

    /// <param name="measure">Measures the volume and log.db.</param>
    public DiskSpace Measure(Func<DiskSpace> measure)
    {
        var space = measure();
        // Before any history is given up.
        bool hasDeleted = space.IsAlmostFull && files.DeleteSpares();
        if (hasDeleted)
            space = measure();
        _hasRoom = !space.IsAlmostFull;
        long size = space.LogFile + files.Bytes;
        long held = Math.Max(size, SizeAtShortage);
        var shortage = space with { LogFile = held, FreedEarly = held - size };
        Interlocked.Exchange(ref _sizeAtShortage, shortage.IsAlmostFull ? held : 0);
        return shortage.IsAlmostFull ? shortage : space with { LogFile = size };
    }
}

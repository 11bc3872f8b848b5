namespace Coordination.Server.Backups;

/// <summary>The rows that a change file may still need, and that an early trim therefore spares. Thread-safe.</summary>
/// <remarks>It takes no lock, because the recorder can hang in its folder.</remarks>
internal sealed class UnsavedRows(TimeProvider time)
{
    // Appends can wait meanwhile.
    private static readonly TimeSpan _maxWait = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _poll = TimeSpan.FromMilliseconds(20);

    private long _first;
    private long _requested;
    private volatile bool _isSuspended;

    /// <summary>The first of the rows. It is 0 until the recorder has found the end of its chain.</summary>
    public long First => Volatile.Read(ref _first);

    /// <summary>Whether a trim waits for a change file.</summary>
    public bool AreRequested => First < Volatile.Read(ref _requested);

    /// <summary>This silo writes the change files, which end before a row.</summary>
    public void RecordFrom(long first)
    {
        Volatile.Write(ref _first, first);
        _isSuspended = false;
    }

    /// <summary>Another silo writes the change files, which end before a row or later.</summary>
    public void AssumeFrom(long first)
    {
        Volatile.Write(ref _first, first);
        _isSuspended = true;
    }

    /// <summary>Asks for a change file with the rows before a position, and waits for it for a limited time.</summary>
    public async Task SaveAsync(long firstKept, CancellationToken cancellationToken)
    {
        Volatile.Write(ref _requested, firstKept);
        long began = time.GetTimestamp();
        while (AreRequested && !_isSuspended && time.GetElapsedTime(began) < _maxWait)
            await Task.Delay(_poll, time, cancellationToken);
    }
}

namespace Coordination.Server.Checkpoints;

/// <summary>Decides how many bytes of log the checkpoint waits for. The timers of <see cref="CheckpointOptions"/> apply in any
/// case.</summary>
/// <param name="isShared">Whether the checkpoint is in a database. Other silos would take it over from an owner that waits
/// longer than they expect.</param>
internal sealed class CheckpointLag(CheckpointOptions options, bool isShared)
{
    /// <summary>The checkpoint writes each byte twice. So a step waits for this many times the bytes that it writes: a large znode
    /// that is set all the time then costs the disk little more than its log.</summary>
    public const int LogPerWrittenByte = 8;

    /// <summary>A restart applies large entries quickly, but not as many bytes of small ones.</summary>
    public const int MaxLazyEntries = 32 << 10;

    // 192 MB by default. With what arrives during the step, the lag stays below the 512 MB that the diagnosis reports.
    private const int LazyFactor = 12;

    private long _lastStepBytes;
    private bool _replacesLargeValues;

    /// <summary>Whether the checkpoint waits longer, and then writes each znode once, in one long step.</summary>
    /// <param name="entries">The zxids that it is behind.</param>
    public bool IsLazy(long entries) => _replacesLargeValues && !isShared && entries < MaxLazyEntries;

    public long FindMaxBytes(bool isOwner, bool isLazy)
    {
        // Only the owner knows the size of its steps, so other silos assume the largest.
        long step = isOwner ? Math.Min(_lastStepBytes, options.MaxLagBytes) : options.MaxLagBytes;
        long usual = Math.Max(options.MaxLagBytes, LogPerWrittenByte * step);
        return isLazy ? Math.Min(LazyFactor * options.MaxLagBytes, usual + options.LogRetention) : usual;
    }

    /// <param name="read">The step's bytes of log.</param>
    /// <param name="written">The bytes of its changes.</param>
    /// <param name="isFull">Whether it had no room for more changes, so that waiting longer would only add steps.</param>
    public void Stepped(long read, long written, bool isFull)
    {
        _lastStepBytes = written;
        // The short rest after a step says nothing about the load.
        if (isFull || read >= Math.Max(options.MaxLagBytes, 2 * written))
            _replacesLargeValues = !isFull && LogPerWrittenByte * written >= options.MaxLagBytes;
    }
}

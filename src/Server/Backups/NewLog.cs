using System.Security.Cryptography;
using Coordination.Engine;
using Coordination.Engine.Checkpoint;
using Coordination.Storage;

namespace Coordination.Server.Backups;

/// <summary>The beginning of the log of a store that is created from other data.</summary>
internal static class NewLog
{
    // For elections in quick succession, and for clocks that differ.
    private const int SkippedEpochs = 100;

    // A service must be able to begin further epochs.
    private const int MaxEpoch = int.MaxValue - 1_000_000;

    // A double holds the zxids of all earlier epochs exactly.
    private const int FirstInexactEpoch = 1 << 21;

    private const int SecondsPerHour = 3600;

    // The seconds since then exceed the minutes since 1970, which earlier versions chose as the epoch, and last until 2092.
    private static readonly DateTimeOffset _clockStart = new(2024, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Begins a log at a zxid.</summary>
    /// <returns>The log, and the state of a checkpoint that contains it.</returns>
    public static (LogStart Log, CheckpointState State) BeginAt(long zxid, int formatLevel, DateTimeOffset now)
    {
        int epoch = Zxid.EpochOf(zxid);
        // A random checksum, because each new log begins another history.
        var trimmed = new LogTail(1, zxid - 1, new UInt128(RandomNumber(), RandomNumber()));
        var first = EpochRow.SkipTo(trimmed, zxid, now);
        return (new LogStart(trimmed, first), new CheckpointState(first.Position, zxid, first.Checksum, epoch, formatLevel));
    }

    /// <summary>Returns an epoch whose zxids are higher than all that the original service may have issued, or an earlier restore
    /// of the same data. Starts and elections begin epochs, on average less than one per second.</summary>
    /// <param name="last">The last known epoch of the original service. After its own restore, it is ahead of the clock.</param>
    /// <param name="known">When that epoch was the last one; null if it still is.</param>
    /// <exception cref="IOException">No epoch is left.</exception>
    internal static int NextEpoch(int last, DateTimeOffset now, DateTimeOffset? known = null)
    {
        long next = Math.Max(last + Math.Max(0, Clock(now) - Clock(known ?? now)), Clock(now)) + SkippedEpochs;
        return next <= MaxEpoch
            ? (int)next
            : throw new IOException($"no epoch is left after epoch {last} at the time {now:u}. Check the clock of this machine");
    }

    /// <summary>Returns the first epoch after a stopped ZooKeeper. Its zxids are below 2^53 if ZooKeeper's are, because clients in
    /// Node and PHP read them as doubles.</summary>
    /// <remarks>ZooKeeper's files show its last epoch, so the clock only has to pass the epochs of an earlier import of the same
    /// data. Counting hours leaves about two million epochs for later starts and elections. A ZooKeeper with larger zxids has
    /// started from an export, whose silos may have begun further epochs: it is treated like a backup.</remarks>
    /// <param name="last">The last epoch of ZooKeeper.</param>
    /// <param name="now">The current time.</param>
    /// <exception cref="IOException">No epoch is left.</exception>
    internal static int EpochAfterZooKeeper(long last, DateTimeOffset now)
    {
        int known = (int)Math.Min(last, int.MaxValue);
        long next = Math.Max(known, Clock(now) / SecondsPerHour) + SkippedEpochs;
        return next < FirstInexactEpoch ? (int)next : NextEpoch(known, now);
    }

    /// <summary>Whether <see cref="NextEpoch"/> can follow a zxid.</summary>
    public static bool LeavesEpochs(long zxid) => Zxid.EpochOf(zxid) <= MaxEpoch - SkippedEpochs;

    private static long Clock(DateTimeOffset time) => Math.Max(0, (long)(time - _clockStart).TotalSeconds);

    private static ulong RandomNumber() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
}

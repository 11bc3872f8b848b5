using Coordination.Engine;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Migration.Files;
using Coordination.Server.Sessions;
using Coordination.Storage;

namespace Coordination.Migration;

/// <summary>What a store knows about the ZooKeeper server whose data it has.</summary>
/// <param name="ImportedZxid">ZooKeeper's last zxid at the import; null after a takeover, an import by an earlier version, or
/// none.</param>
/// <param name="LastZxid">The last zxid of the store.</param>
/// <param name="LastTime">The time of its last write, in milliseconds since 1970; 0 if there was none.</param>
internal sealed record ImportedCopy(long? ImportedZxid, long LastZxid, long LastTime)
{
    // A restore takes its epoch from the seconds of the clock, which are far above this. Stored imports and takeovers without the
    // counter can have such an epoch, too.
    private const int MinCopiedEpoch = 1 << 24;

    /// <summary>The counter that stores <see cref="ImportedZxid"/>.</summary>
    public static string ZxidCounter => ImportGap.Counter;

    /// <summary>The counter that is 1 in the data of a follower, also after its takeover.</summary>
    public static string FollowerCounter { get; } = "follower of ZooKeeper".PadRight(257, '.');

    /// <summary>Whether the store has <see cref="FollowerCounter"/>.</summary>
    public bool HasFollowed { get; init; }

    /// <summary>Whether the store began with an empty tree.</summary>
    public bool BeganEmpty => ImportedZxid is null && !HasFollowed && Zxid.EpochOf(LastZxid) < MinCopiedEpoch;

    /// <summary>Whether a counter only marks the origin of the data.</summary>
    public static bool IsMarker(string counter) => counter == ZxidCounter || counter == FollowerCounter;

    public static async Task<ImportedCopy> ReadAsync(IDataStore store, CancellationToken cancellationToken)
    {
        var tail = await store.Log.ReadTailAsync(cancellationToken);
        var counters = new CounterReceiver();
        try
        {
            await store.Checkpoint.LoadAsync(counters, cancellationToken);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The znodes are not needed.
        }
        long lastTime = await ReadTimeAsync(store.Log, tail, cancellationToken);
        return new ImportedCopy(counters.ImportedZxid, tail.LastZxid, lastTime) { HasFollowed = counters.HasFollowed };
    }

    /// <summary>Returns the last zxid of a server that has transactions that the store lacks; otherwise null.</summary>
    /// <exception cref="IOException">The last log of the server cannot be read.</exception>
    public long? FindLaterWrite(ServerFolder server)
    {
        var logged = server.ReadLastTransaction();
        // An election alone leaves a snapshot at the beginning of an epoch.
        long last = Math.Max(logged.Zxid, server.Snapshots.FirstOrDefault(static file => (uint)file.Zxid != 0).Zxid);
        // The times prove nothing then: the silo may have served an empty tree while ZooKeeper's folders were not mounted.
        if (BeganEmpty && last != 0)
            return last;
        // A lower zxid is that of a server that was behind the imported one, or that has begun again with an empty folder.
        return last > ImportedZxid || (last != ImportedZxid && logged.Time > LastTime) ? last : null;
    }

    private static async Task<long> ReadTimeAsync(ILog log, LogTail tail, CancellationToken cancellationToken)
    {
        if (tail.Position == 0)
            return 0;
        // Only a running silo trims the row that was just the last one.
        if (await log.ReadTailAtAsync(tail.Position - 1, cancellationToken) is not { } before)
            return long.MaxValue;
        var row = await log.ReadAsync(before, cancellationToken).FirstAsync(cancellationToken);
        return new BatchReader(row.Body).TryRead(out var entry) ? entry.Header.Time : long.MaxValue;
    }

    private sealed class CounterReceiver : ICheckpointReceiver
    {
        public long? ImportedZxid { get; private set; }

        public bool HasFollowed { get; private set; }

        public void Session(SessionRecord session)
        {
        }

        public void Counter(string name, long next)
        {
            if (name == ZxidCounter)
                ImportedZxid = next;
            else if (name == FollowerCounter)
                HasFollowed = true;
        }

        // All counters precede the first znode.
        public void Znode(scoped in ZnodeRecord record) => throw new OperationCanceledException();
    }
}

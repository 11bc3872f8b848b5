using Coordination.Engine;

namespace Coordination.Server.Sessions;

/// <summary>The zxids between ZooKeeper's last imported transaction and the first zxid of the silos. A client knows one of them
/// only if ZooKeeper has committed transactions that the import lacks, as after the deletion of its last log.</summary>
internal static class ImportGap
{
    /// <summary>The counter that stores the last imported zxid. A counter reaches all silos and backups, in a format that all
    /// versions read. The name is too long for a client.</summary>
    public static string Counter { get; } = "imported zxid of ZooKeeper".PadRight(257, '.');

    /// <summary>Whether the client of an imported session has seen a zxid in the gap.</summary>
    /// <param name="attached">The zxid that last attached the session.</param>
    /// <param name="seen">The last zxid that the client has seen.</param>
    /// <param name="imported">The value of <see cref="Counter"/>; 0 without an import.</param>
    public static bool IsSeen(long attached, long seen, long imported)
    {
        // The import attaches its sessions at the silos' first zxid, and no other attachment begins an epoch. Later sessions have
        // lost nothing, although clients such as kazoo keep the lost zxid in them.
        if (imported == 0 || !BeginsEpoch(attached))
            return false;
        // After an election, ZooKeeper reports the start of an epoch that has no transaction.
        return seen > imported && seen < attached && !BeginsEpoch(seen);
    }

    private static bool BeginsEpoch(long zxid) => zxid == Zxid.FirstOf(Zxid.EpochOf(zxid));
}

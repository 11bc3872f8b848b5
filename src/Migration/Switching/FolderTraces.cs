using Coordination.Migration.Files;

namespace Coordination.Migration.Switching;

/// <summary>Reads what ZooKeeper's folders show even if they do not load. A file that cannot be read shows nothing.</summary>
internal static class FolderTraces
{
    /// <summary>The highest zxid of a transaction that the server has logged or applied; 0 if its files show none.</summary>
    /// <remarks>ZooKeeper names a log after its first transaction, and a snapshot after the last applied one, so even a damaged
    /// file shows one. The zxid that begins an epoch is no transaction. Both folders can have logs, if the server has last run
    /// with another configuration.</remarks>
    public static long ReadLastZxid(ZooKeeperLock folders) =>
        folders.Folders.SelectMany(ReadZxids).Where(static zxid => (uint)zxid != 0).DefaultIfEmpty().Max();

    /// <inheritdoc cref="ZooKeeperLock.ReadStamp"/>
    public static string ReadStamp(ZooKeeperLock folders)
    {
        try
        {
            return folders.ReadStamp();
        }
        catch (Exception failure) when (IsUnreadable(failure))
        {
            return failure.Message;
        }
    }

    private static List<long> ReadZxids(string path)
    {
        List<long> zxids = [];
        long logged = 0;
        try
        {
            var folder = ServerFolder.Open(path, dataLogDir: null);
            zxids.AddRange(folder.Snapshots.Concat(folder.Logs).Select(static file => file.Zxid));
            if (folder.Logs is not [.., var last])
                return zxids;
            // The transactions of all earlier logs precede the name of the last one.
            using var log = new TransactionLogReader(last);
            while (log.TryRead(out var transaction))
                logged = Math.Max(logged, TransactionLogReader.ZxidOf(transaction));
        }
        catch (Exception failure) when (IsUnreadable(failure))
        {
            // What was read up to here has intact checksums.
        }
        return [.. zxids, logged];
    }

    private static bool IsUnreadable(Exception failure) => failure is IOException or UnauthorizedAccessException;
}

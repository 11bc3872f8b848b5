using Coordination.Inspection.Control;
using Coordination.Migration.Files;
using Coordination.Migration.Replaying;
using Coordination.Protocol;

namespace Coordination.Migration.Following;

/// <summary>The transactions in the files of a stopped ensemble that its follower has not received.</summary>
/// <remarks>A leader does not wait for observers, so clients may have received the responses to them.</remarks>
/// <param name="Encoded">A <c>buffer</c> for each transaction.</param>
/// <param name="Count">Their number.</param>
internal sealed record MissingTransactions(byte[] Encoded, int Count)
{
    public const int MaxLength = 256 << 20;

    private const string UseImport = "Import the folders instead";

    /// <exception cref="IOException">The files are damaged, or do not continue the follower's data.</exception>
    public static MissingTransactions Read(ZooKeeperFolders folders, FollowerStatus follower, CancellationToken cancellationToken)
    {
        var end = folders.FindLastTransaction(cancellationToken);
        var folder = end.Folder;
        using var encoded = new JuteBuffer();
        int count = 0;
        long last = follower.Zxid;
        // The zxid that begins an epoch has no transaction.
        bool isFound = (uint)last == 0 || (last <= end.Zxid && folder.Snapshots.Any(snapshot => snapshot.Zxid == last));
        foreach (var file in folder.LogsAfter(last - 1))
        {
            using var log = new TransactionLogReader(file);
            for (bool isFirst = true; log.TryRead(out var transaction); isFirst = false)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var header = TransactionHeader.Of(transaction);
                if (header.Zxid == follower.Zxid && follower.Time != 0 && header.Time != follower.Time)
                    throw new IOException($"{folder.Path} belongs to another ensemble: transaction 0x{header.Zxid:x} differs");
                isFound |= header.Zxid == last || header.Zxid == last + 1;
                if (header.Zxid <= last)
                    continue;
                bool isLogMissing = isFirst && header.Zxid != last + 1 && (uint)header.Zxid != 1;
                if (!isFound || isLogMissing || HasSnapshotBetween(folder, last, header.Zxid))
                    throw Gap(folder, last);
                encoded.WriteBuffer(transaction);
                if (encoded.Length > MaxLength)
                    throw new IOException($"the silo is more than {MaxLength >> 20} MB behind {folder.Path}. {UseImport}");
                last = header.Zxid;
                count++;
            }
        }
        if (HasSnapshotBetween(folder, last, end.Zxid + 1))
            throw Gap(folder, last);
        return isFound
            ? new MissingTransactions(encoded.WrittenSpan.ToArray(), count)
            : throw new IOException($"{folder.Path} ends before the silo's zxid 0x{last:x}. Name the current folders of a majority");
    }

    /// <exception cref="MalformedRecordException">A transaction is malformed.</exception>
    public static List<byte[]> Decode(ReadOnlySpan<byte> encoded)
    {
        var transactions = new List<byte[]>();
        var trial = new ReplayedLog([]);
        for (var reader = new JuteReader(encoded); reader.Remaining > 0;)
        {
            transactions.Add(reader.ReadBufferAsArray() ?? []);
            trial.Add(transactions[^1]);
        }
        return transactions;
    }

    // A server that has received a snapshot from its leader does not have the transactions before it.
    private static bool HasSnapshotBetween(ServerFolder folder, long after, long before) => before != after + 1
        && folder.Snapshots.Any(snapshot => snapshot.Zxid > after && snapshot.Zxid < before && (uint)snapshot.Zxid != 0);

    private static IOException Gap(ServerFolder folder, long last) =>
        new($"the silo lacks transactions after zxid 0x{last:x} that are not in the logs of {folder.Path}. {UseImport}");
}

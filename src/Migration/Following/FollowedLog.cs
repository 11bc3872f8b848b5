using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Migration.Replaying;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Backups;
using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.Migration.Following;

/// <summary>Applies ZooKeeper's transactions to the replica, and appends them to the log.</summary>
/// <remarks>It applies them first. They are durable in the ensemble already, and a transaction that contradicts the state must not
/// reach the log. Not thread-safe.</remarks>
internal sealed class FollowedLog(ILog log, Replica replica, WritePipeline pipeline) : IDisposable
{
    private const int MaxRowBytes = 256 << 10;

    private readonly EntryTranslator _translator = new(replica.State);
    private readonly BatchWriter _batch = new();

    /// <summary>The last transaction; default if there was none since the start.</summary>
    public DecodedTransaction Last { get; private set; }

    public bool IsRowFull => _batch.Length >= MaxRowBytes;

    /// <summary>Applies a transaction, unless the replica contains it.</summary>
    /// <exception cref="InvalidDataException">The transaction cannot be applied. The replica must not be used any more.</exception>
    public void Apply(ReadOnlySpan<byte> transaction)
    {
        long zxid = TransactionHeader.Of(transaction).Zxid;
        if (zxid <= replica.LastZxid)
            return;
        try
        {
            Last = _translator.Translate(transaction);
            pipeline.Applier.ApplyEntries(new LogRow(0, zxid, zxid, _translator.Entry.Body, 0));
        }
        catch (Exception e) when (e is MalformedRecordException or LogCorruptException)
        {
            throw new InvalidDataException(
                $"ZooKeeper's transaction 0x{zxid:x} cannot be applied: {e.GetBaseException().Message}. "
                + "Follow the ensemble with an empty data folder", e);
        }
        _batch.AddEntry(_translator.Entry);
    }

    /// <summary>Appends the applied transactions as one row.</summary>
    public async Task FlushAsync()
    {
        if (_batch.Count == 0)
            return;
        var row = replica.Tail.Next(_batch.FirstZxid, _batch.LastZxid, _batch.Body.ToArray());
        _batch.Clear();
        await AppendAsync(row);
        replica.EndRow(row);
    }

    /// <summary>Skips all zxids that the ensemble may have issued, and hands the log over to the write pipeline.</summary>
    public async Task EndAsync(DateTimeOffset now)
    {
        await FlushAsync();
        var row = EpochRow.SkipTo(replica.Tail, Zxid.FirstOf(NextEpoch(now)), now);
        await AppendAsync(row);
        pipeline.Applier.ApplyRow(row);
        long next = row.LastZxid + 1;
        if (_translator.TryEndServer255(next, now))
        {
            row = replica.Tail.Next(next, next, _translator.Entry.Body.ToArray());
            await AppendAsync(row);
            pipeline.Applier.ApplyRow(row);
        }
        pipeline.Batches.Revalidate([]);
    }

    public void Dispose()
    {
        _translator.Dispose();
        _batch.Dispose();
    }

    // If an earlier version has received the snapshot, only a large epoch shows that the data has not begun empty.
    private int NextEpoch(DateTimeOffset now)
    {
        int last = Zxid.EpochOf(replica.LastZxid);
        bool isMarked = replica.State.NextOfCounter(ImportedCopy.FollowerCounter) != 0;
        return isMarked ? NewLog.EpochAfterZooKeeper(last, now) : NewLog.NextEpoch(last, now);
    }

    private async Task AppendAsync(LogRow row)
    {
        if (!await log.AppendAsync(row, replica.Tail))
            throw new InvalidOperationException("the log of a follower has another writer");
    }
}

using System.Collections.Concurrent;
using System.Threading.Channels;
using Coordination.Protocol;

namespace Coordination.Client.ChangeStreams;

/// <summary>All changes of one zxid, or none if the server only reports that it has reached the zxid.</summary>
/// <param name="Changes">The changes, in order.</param>
/// <param name="Zxid">The stream is complete up to this zxid.</param>
/// <param name="Bytes">The approximate size in memory.</param>
internal readonly record struct ChangeBatch(List<ZnodeChange> Changes, long Zxid, long Bytes);

/// <summary>Buffers the changes that one watch on one connection receives, until their reader takes them.</summary>
/// <remarks>If the reader falls too far behind, the feed ends, and the reader requests the changes again.</remarks>
internal sealed class ChangeFeed(int number, string chroot, string path, long maxBytes, Action? received)
{
    /// <summary>Only a cache receives this kind: a znode that the client may not read was created, or has got such an
    /// ACL.</summary>
    internal const ZnodeChangeKind Unreadable = (ZnodeChangeKind)5;

    private const int Progress = 0;
    private const int OverheadPerChange = 256;

    private readonly Channel<ChangeBatch> _batches =
        Channel.CreateUnbounded<ChangeBatch>(new UnboundedChannelOptions { SingleReader = true, SingleWriter = false });

    private List<ZnodeChange> _batch = [];
    private long _batchBytes;
    private long _bytes;
    // The zxid of the last batch. Only the reader of the connection uses it.
    private long _reached = -1;
    private volatile bool _hasEnded;

    internal int Number => number;

    /// <summary>Whether a stream would continue from this zxid or a later one. A cache reads everything again instead.</summary>
    internal bool CanResumeAfter(long zxid) => received is not null || (!_hasEnded && _reached >= zxid);

    /// <summary>Returns the received changes until the connection is lost or the reader is too far behind.</summary>
    internal async IAsyncEnumerable<ChangeBatch> ReadAsync(
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var batch in _batches.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
        {
            Interlocked.Add(ref _bytes, -batch.Bytes);
            yield return batch;
        }
    }

    /// <summary>Takes all batches that have arrived; null if the feed has ended, so that some may be missing.</summary>
    internal List<ChangeBatch>? TakeAll()
    {
        var batches = new List<ChangeBatch>();
        while (_batches.Reader.TryRead(out var batch))
            batches.Add(batch);
        Interlocked.Add(ref _bytes, -batches.Sum(static batch => batch.Bytes));
        return _hasEnded ? null : batches;
    }

    internal void End()
    {
        _hasEnded = true;
        _batches.Writer.TryComplete();
        received?.Invoke();
    }

    /// <summary>Processes a record from the server. Called by the thread that reads the connection.</summary>
    internal void Process(int kind, long zxid, ref JuteReader body)
    {
        if (kind == Progress)
        {
            Publish(zxid);
            return;
        }
        if (kind == (int)ZnodeChangeKind.HistoryLost)
        {
            Add(new ZnodeChange(ZnodeChangeKind.HistoryLost, path, zxid));
            Publish(zxid);
            return;
        }
        var change = Read((ZnodeChangeKind)kind, zxid, ref body);
        Add(change);
        if (change.IsLastOfZxid)
            Publish(zxid);
    }

    private void Add(ZnodeChange change)
    {
        _batch.Add(change);
        _batchBytes += OverheadPerChange + (change.Data?.Length ?? 0) + (change.Previous?.Length ?? 0);
    }

    private void Publish(long zxid)
    {
        var batch = new ChangeBatch(_batch, zxid, _batchBytes + OverheadPerChange);
        _batch = [];
        _batchBytes = 0;
        _reached = zxid;
        // A batch above the limit is accepted if the feed is empty.
        long queuedBytes = Interlocked.Add(ref _bytes, batch.Bytes) - batch.Bytes;
        if (queuedBytes > maxBytes)
            End();
        else if (_batches.Writer.TryWrite(batch))
            received?.Invoke();
    }

    private ZnodeChange Read(ZnodeChangeKind kind, long zxid, ref JuteReader body)
    {
        bool isLast = body.ReadBool();
        long time = body.ReadLong();
        string path = ChrootPath.ToClient(chroot, body.ReadString());
        bool isDataKnown = body.ReadBool();
        byte[]? data = body.ReadBufferAsArray();
        bool isPreviousKnown = body.ReadBool();
        byte[]? previous = body.ReadBufferAsArray();
        return new ZnodeChange(kind, path, zxid)
        {
            IsLastOfZxid = isLast,
            Time = DateTimeOffset.FromUnixTimeMilliseconds(time),
            IsDataKnown = isDataKnown,
            Data = Known(data),
            IsPreviousKnown = isPreviousKnown,
            Previous = Known(previous),
            Stat = body.ReadBool() ? Stat.Read(ref body) : null,
        };
    }

    // Without the cast, a null array would become an empty memory.
    private static ReadOnlyMemory<byte>? Known(byte[]? bytes) => bytes is null ? (ReadOnlyMemory<byte>?)null : bytes;
}

/// <summary>The change feeds of a client, by their numbers in the protocol.</summary>
internal sealed class ChangeFeeds
{
    private readonly ConcurrentDictionary<int, ChangeFeed> _feeds = new();
    private int _last;

    internal ChangeFeed Open(string chroot, string path, long maxBytes, Action? received = null)
    {
        var feed = new ChangeFeed(Interlocked.Increment(ref _last), chroot, path, maxBytes, received);
        _feeds[feed.Number] = feed;
        return feed;
    }

    internal void Close(ChangeFeed feed) => _feeds.TryRemove(feed.Number, out _);

    /// <summary>Passes a record from the server to its feed.</summary>
    /// <exception cref="MalformedRecordException">The record is invalid.</exception>
    internal void Process(long zxid, ref JuteReader body)
    {
        int number = body.ReadInt();
        int kind = body.ReadInt();
        // The server may have sent a record before the feed was closed.
        if (_feeds.TryGetValue(number, out var feed))
            feed.Process(kind, zxid, ref body);
    }

    /// <inheritdoc cref="ChangeFeed.CanResumeAfter"/>
    internal bool CanResumeAfter(long zxid) => _feeds.Values.All(feed => feed.CanResumeAfter(zxid));

    /// <summary>Ends all feeds, because their connection was lost.</summary>
    internal void EndAll()
    {
        foreach (var feed in _feeds.Values)
            feed.End();
    }
}

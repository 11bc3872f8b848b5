using Coordination.Engine.ChangeStreams;
using Coordination.Engine.Watches;
using Coordination.Protocol;
using Coordination.ZooKeeperFrontend.ChangeStreams;
using Coordination.ZooKeeperFrontend.Requests;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>The events that a connection has yet to send. It holds only references, which other connections share.</summary>
/// <remarks>The events come from the connection's own queue, from the feeds of its persistent watches, and from its update
/// watches. They are merged by their numbers, which are in the order of the log. Guarded by the outbox's gate.</remarks>
internal sealed class PendingEvents
{
    private const int BytesPerReference = 16;
    private const int KeptCapacity = 64;

    // The events of one-shot watches, and of persistent ones that no other watcher has. Their ACLs are checked.
    private Queue<SharedEvent>? _queue;
    // The active cursors, by the number of their next event.
    private PriorityQueue<EventFeed.Cursor, long>? _cursors;
    private long _queuedBytes;
    // Several watches can match one event.
    private long _lastWritten;
    private bool _hasEnded;

    /// <summary>Receives the path and the length of each event that is written.</summary>
    public Action<ReadOnlySpan<byte>, int>? Written { get; set; }

    /// <summary>Null until the connection has had an update.</summary>
    public PendingUpdates? Updates { get; private set; }

    public bool IsEmpty => _queue is not { Count: > 0 } && _cursors is not { Count: > 0 } && Updates is not { Count: > 0 };

    /// <summary>The number of the next event; <see cref="long.MaxValue"/> if there is none.</summary>
    public long NextNumber => Math.Min(NextOfUpdates, Math.Min(NextQueued, NextOfFeeds));

    /// <summary>The memory that no other connection shares.</summary>
    public long OwnBytes => ((long)BytesPerReference * (_queue?.Count ?? 0)) + (Updates?.OwnBytes ?? 0);

    private long NextOfUpdates => Updates?.NextPlace ?? long.MaxValue;

    private long NextQueued => _queue is { Count: > 0 } queue ? queue.Peek().Number : long.MaxValue;

    private long NextOfFeeds => _cursors is not null && _cursors.TryPeek(out _, out long number) ? number : long.MaxValue;

    public void Add(SharedEvent shared)
    {
        if (_hasEnded)
            return;
        shared.Hold();
        _queue ??= new Queue<SharedEvent>();
        _queue.Enqueue(shared);
        _queuedBytes += shared.Bytes;
    }

    /// <param name="cursor">A cursor that has just become active.</param>
    public void Add(EventFeed.Cursor cursor)
    {
        if (_hasEnded)
        {
            cursor.Discard();
            return;
        }
        _cursors ??= new PriorityQueue<EventFeed.Cursor, long>();
        _cursors.Enqueue(cursor, cursor.Next!.Number);
    }

    /// <inheritdoc cref="PendingUpdates.Add"/>
    public void Add(UpdateBatch? batch, long place, int watch, Watcher reader, bool isForCache = false)
    {
        if (_hasEnded)
            return;
        Updates ??= new PendingUpdates(reader.MayRead, Written);
        Updates.Add(batch, place, watch, isForCache);
    }

    /// <summary>Returns the memory of the events, or some amount above a limit.</summary>
    public long Measure(long limit = long.MaxValue)
    {
        long bytes = _queuedBytes + (Updates?.Bytes ?? 0);
        if (_cursors is null)
            return bytes;
        foreach (var (cursor, _) in _cursors.UnorderedItems)
        {
            bytes += cursor.Backlog;
            if (bytes > limit)
                break;
        }
        return bytes;
    }

    /// <summary>Writes the next events.</summary>
    /// <param name="buffer">Receives their frames.</param>
    /// <param name="lastNumber">No event with a higher number is written.</param>
    /// <param name="maxBytes">The work after which the caller gets control back. An event that is dropped counts, too.</param>
    /// <param name="deferred">The rest of a large update, whose header is at the end of the buffer.</param>
    /// <returns>The work that was done, in the same unit.</returns>
    public int Write(JuteBuffer buffer, long lastNumber, int maxBytes, out DeferredResponse? deferred)
    {
        deferred = null;
        int work = 0;
        while (work < maxBytes && deferred is null && !IsEmpty)
        {
            long next = NextNumber;
            if (next > lastNumber)
                break;
            if (next == NextQueued)
                work += WriteQueued(buffer);
            else if (next == NextOfFeeds)
                work += WriteFromFeed(buffer, lastNumber, maxBytes - work);
            else
                work += Updates!.Write(buffer, maxBytes - work, out deferred);
        }
        return work;
    }

    /// <summary>Keeps the present events, and ignores all later ones.</summary>
    public void End()
    {
        _hasEnded = true;
        if (_cursors is null)
            return;
        foreach (var (cursor, _) in _cursors.UnorderedItems)
            cursor.Stop();
    }

    /// <summary>Releases the present events, and ignores all later ones.</summary>
    public void Discard()
    {
        _hasEnded = true;
        while (_queue is not null && _queue.TryDequeue(out var shared))
            shared.Release();
        while (_cursors is not null && _cursors.TryDequeue(out var cursor, out _))
            cursor.Discard();
        Updates?.Discard();
        _queue = null;
        _cursors = null;
        _queuedBytes = 0;
    }

    private int WriteQueued(JuteBuffer buffer)
    {
        var shared = _queue!.Dequeue();
        _queuedBytes -= shared.Bytes;
        shared.Release();
        if (_queue is { Count: 0, Capacity: > KeptCapacity })
            _queue = null;
        return Write(buffer, shared, mayRead: true);
    }

    private int WriteFromFeed(JuteBuffer buffer, long lastNumber, int maxBytes)
    {
        var cursor = _cursors!.Dequeue();
        long last = Math.Min(lastNumber, NextNumber);
        int work = 0;
        while (work < maxBytes && cursor.Next is { } shared && shared.Number <= last)
        {
            // The ACL is the one that the znode had at the event (CVE-2024-23944).
            work += Write(buffer, shared, shared.Acl is null || cursor.Watcher.MayRead(shared.Acl));
            cursor.Advance();
        }
        if (cursor.Commit())
            _cursors.Enqueue(cursor, cursor.Next!.Number);
        return work;
    }

    private int Write(JuteBuffer buffer, SharedEvent shared, bool mayRead)
    {
        var watchEvent = shared.Event;
        int length = ResponseFrame.LengthOf(watchEvent);
        if (!mayRead || shared.Number <= _lastWritten)
            return length;
        _lastWritten = shared.Number;
        ResponseFrame.WriteEvent(buffer, watchEvent);
        Written?.Invoke(watchEvent.Path, length);
        return length;
    }
}

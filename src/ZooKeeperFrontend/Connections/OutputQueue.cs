using Coordination.Engine;
using Coordination.Engine.Tree;
using Coordination.Engine.Watches;
using Coordination.Protocol;
using Coordination.Server.Memory;
using Coordination.ZooKeeperFrontend.Requests;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>Everything that a connection has yet to send, in its order: frames, deferred responses and events.</summary>
/// <remarks>
/// <para>The frames form segments. Each has the number of the last event that was dispatched before its frames were written. All
/// pending events up to that number are sent before the segment, and no later one is. So an event precedes every response that
/// shows its change, and follows the response that has set its watch, however far the connection is behind.</para>
/// <para>Guarded by the outbox's gate.</para>
/// </remarks>
/// <param name="dispatched">The events of the silo.</param>
/// <param name="values">Counts the values of deferred responses.</param>
internal sealed class OutputQueue(SharedEvents dispatched, RetainedValues values)
{
    /// <summary>The length at which a chunk ends. With one more small frame, it still fits an array of 64 kB.</summary>
    public const int ChunkBytes = 48 * 1024;

    private const int KeptCapacity = 16 * 1024;
    // The smallest array of a segment, and its objects.
    private const int BytesPerSegment = 320;
    // Up to this much, copying the pending events costs less than a new segment.
    private const int MaxCopiedEvents = 4096;
    private const int MaxUpdatesBeforePing = 1 << 20;

    // The segments before the open one.
    private Queue<Segment>? _segments;
    private int _segmentBytes;
    private long _openAfterEvent;
    private int _deferredCount;
    private bool _hasEarlyPing;

    /// <summary>The frames of the open segment.</summary>
    public JuteBuffer Buffer { get; private set; } = new();

    public PendingEvents Events { get; } = new();

    /// <summary>The response whose header was taken, and whose record is not complete.</summary>
    public DeferredResponse? Incomplete { get; private set; }

    /// <summary>The memory of the frames, without events and without the records of deferred responses.</summary>
    public int Unsent => _segmentBytes + Buffer.Length;

    /// <summary>Whether a deferred response waits behind other frames.</summary>
    public bool HasDeferred => _deferredCount > 0;

    /// <summary>The <see cref="DeferredResponse.RetainedBytes"/> of those responses.</summary>
    public long Retained { get; private set; }

    /// <summary>The part of <see cref="Retained"/> that no other connection shares.</summary>
    public long OwnRetained { get; private set; }

    /// <summary>The unused memory in the buffers of large frames.</summary>
    public long Unused { get; private set; }

    public bool IsEmpty => Unsent == 0 && Incomplete is null && Events.IsEmpty && !_hasEarlyPing;

    private long NextAfterEvent =>
        _segments is { Count: > 0 } segments ? segments.Peek().AfterEvent : Buffer.Length > 0 ? _openAfterEvent : long.MaxValue;

    /// <summary>Makes the next frames follow all events so far.</summary>
    public void BeginFrames()
    {
        if (Events.IsEmpty)
            return;
        long last = dispatched.LastDispatched;
        if (last == _openAfterEvent)
            return;
        // Each segment follows fewer events than the open one. So none has to follow these.
        bool followAllFrames = Events.NextNumber > _openAfterEvent;
        if (followAllFrames && Events.Measure(MaxCopiedEvents) <= MaxCopiedEvents)
        {
            Events.Write(Buffer, last, int.MaxValue, out var deferred);
            Invariant.Check(deferred is null, "a large update was measured as small");
            return;
        }
        if (Buffer.Length > 0)
            CloseSegment(response: null);
        _openAfterEvent = last;
    }

    /// <summary>Lets the response to a ping overtake the queue, if many updates wait.</summary>
    /// <remarks>The updates of one entry can take longer to send than a session lasts, and only a response shows a client that its
    /// session is alive. The response has no zxid. Otherwise a client that reconnects would claim to have seen events that it has
    /// not received.</remarks>
    public bool TryAddEarlyPing()
    {
        if (_hasEarlyPing || Events.Updates is not { Bytes: > MaxUpdatesBeforePing })
            return false;
        _hasEarlyPing = true;
        return true;
    }

    /// <summary>Marks the end of a frame, after which <see cref="Buffer"/> may be another.</summary>
    public void EndFrame()
    {
        if (Buffer.Length >= ChunkBytes)
            CloseSegment(response: null);
    }

    /// <summary>Adds the record of the frame whose header is at the end of <see cref="Buffer"/>.</summary>
    public void Defer(DeferredResponse response)
    {
        CloseSegment(response);
        _deferredCount++;
        Retained += response.RetainedBytes;
        OwnRetained += response.OwnBytes;
        Hold(response);
    }

    /// <summary>Fills a chunk up to the header of a deferred response, which becomes <see cref="Incomplete"/>.</summary>
    /// <param name="chunk">An empty buffer, which may be exchanged for another.</param>
    /// <param name="chunkBytes">The length from which on nothing is added.</param>
    public void Take(ref JuteBuffer chunk, int chunkBytes)
    {
        if (_hasEarlyPing && Incomplete is null)
        {
            ResponseFrame.Write(chunk, ReservedXid.Ping, zxid: 0, ErrorCode.Ok);
            _hasEarlyPing = false;
        }
        int left = chunkBytes;
        while (left > 0 && Incomplete is null && !IsEmpty)
        {
            long afterEvent = NextAfterEvent;
            if (!Events.IsEmpty && Events.NextNumber <= afterEvent)
            {
                left -= Events.Write(chunk, afterEvent, left, out var update);
                Hold(update);
                Incomplete = update;
                continue;
            }
            int length = _segments is { Count: > 0 } segments ? segments.Peek().Frames.Length : Buffer.Length;
            if (chunk.Length > 0 && length > left)
                return;
            left -= length;
            TakeSegment(ref chunk);
        }
    }

    /// <summary>Releases <see cref="Incomplete"/>.</summary>
    public void EndIncomplete()
    {
        Release(Incomplete);
        Incomplete = null;
    }

    /// <summary>Returns the memory of the events, and of the values that the tree has dropped.</summary>
    public long MeasureBacklog()
    {
        // Several watches of the connection can hold the same events.
        long bytes = Math.Min(Events.Measure(), dispatched.Bytes) + MeasureValues(Incomplete);
        return _deferredCount == 0 ? bytes : bytes + _segments!.Sum(segment => MeasureValues(segment.Response));
    }

    /// <summary>Releases everything. Later events are ignored.</summary>
    public void Discard()
    {
        Events.Discard();
        EndIncomplete();
        while (_segments is not null && _segments.TryDequeue(out var segment))
            Release(segment.Response);
        Buffer.Clear(KeptCapacity);
        _segments = null;
        _segmentBytes = 0;
        Unused = 0;
        _deferredCount = 0;
        _hasEarlyPing = false;
        Retained = 0;
        OwnRetained = 0;
    }

    /// <summary>Empties a chunk that was sent.</summary>
    public static void Clear(JuteBuffer chunk) => chunk.Clear(KeptCapacity);

    /// <summary>A buffer grows by doubling, so a large page can leave half of it unused.</summary>
    public static int UnusedIn(JuteBuffer frames) => frames.Length > 2 * ChunkBytes ? frames.Unused : 0;

    private void CloseSegment(DeferredResponse? response)
    {
        _segments ??= new Queue<Segment>();
        _segments.Enqueue(new Segment(Buffer, response, _openAfterEvent));
        _segmentBytes += BytesPerSegment + Buffer.Length;
        Unused += UnusedIn(Buffer);
        Buffer = new JuteBuffer();
    }

    private void TakeSegment(ref JuteBuffer chunk)
    {
        if (_segments is not { Count: > 0 })
        {
            Buffer = Move(Buffer, ref chunk);
            return;
        }
        var segment = _segments.Dequeue();
        _segmentBytes -= BytesPerSegment + segment.Frames.Length;
        Unused -= UnusedIn(segment.Frames);
        Move(segment.Frames, ref chunk).Dispose();
        if (segment.Response is not { } response)
            return;
        Incomplete = response;
        _deferredCount--;
        Retained -= response.RetainedBytes;
        OwnRetained -= response.OwnBytes;
    }

    // Appends frames to a chunk, without copying if that is empty. Returns the buffer that is empty afterwards.
    private static JuteBuffer Move(JuteBuffer frames, ref JuteBuffer chunk)
    {
        if (chunk.Length == 0)
        {
            var empty = chunk;
            chunk = frames;
            return empty;
        }
        chunk.WriteRaw(frames.WrittenSpan);
        frames.Clear(KeptCapacity);
        return frames;
    }

    private long MeasureValues(DeferredResponse? response)
    {
        long bytes = 0;
        foreach (var value in response is null ? [] : response.Values)
            bytes += values.BytesOf(value);
        if (response is { Lists.Length: > 0 })
            bytes += ZnodeChildren.Snapshot.MeasureRetained(response.Lists);
        return bytes;
    }

    private void Hold(DeferredResponse? response)
    {
        foreach (var value in response is null ? [] : response.Values)
            values.Hold(value);
        foreach (var list in response?.Lists ?? [])
            values.Hold(list);
    }

    private void Release(DeferredResponse? response)
    {
        foreach (var value in response is null ? [] : response.Values)
            values.Release(value);
        foreach (var list in response?.Lists ?? [])
            values.Release(list);
    }

    /// <param name="Frames">Whole frames, and then the header of the response, if there is one.</param>
    /// <param name="Response">The deferred response at its end.</param>
    /// <param name="AfterEvent">The number of the last event that precedes it. It never decreases from one to the next.</param>
    private readonly record struct Segment(JuteBuffer Frames, DeferredResponse? Response, long AfterEvent);
}

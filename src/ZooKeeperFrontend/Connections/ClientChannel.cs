using System.IO.Pipelines;
using System.Net;
using Coordination.Engine.Watches;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Fairness;
using Coordination.Server.Memory;
using Coordination.Server.Sessions;
using Coordination.ZooKeeperFrontend.Activity;
using Coordination.ZooKeeperFrontend.Sharing;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>What the parts of a connection share: its outbox, the number of its writes in flight, and whether it is ending.
/// </summary>
/// <remarks>The thread that reads requests flushes the outbox itself. What the thread that applies entries adds, which is
/// responses to writes, events and updates, is flushed once per batch.</remarks>
internal sealed class ClientChannel(
    AttachedSession session, PipeReader input, Outbox outbox, Action abort, EndPoint? remote, ConnectionTraffic traffic,
    ConnectionActivity activity, Replica replica, SessionTracker tracker, FrontendOptions options, ServerStatistics statistics,
    FrontendLog log, SharedCapacity capacity) : IAfterApply
{
    // Longer data is sent from the tree. Below this length, a copy is faster.
    private const int MaxCopied = 32 * 1024;
    // What is copied for one response, and for all unsent ones, while memory is short.
    private const int MaxCopiedWhenShort = 4 * 1024;

    private static readonly TimeSpan _slowedAfterDisconnect = TimeSpan.FromSeconds(30);

    private TaskCompletionSource? _writesAnswered;
    private int _writesInFlight;
    private int _addedFrames;
    private int _addedResponses;
    private int _writtenEvents;
    private bool _isFlushScheduled;
    private bool _areEventsScheduled;
    private volatile bool _isEnding;

    public AttachedSession Session => session;

    public Outbox Outbox => outbox;

    public ConnectionActivity Activity => activity;

    /// <summary>The memory of the connection; null before <see cref="CountMemory"/>.</summary>
    public ConnectionMemory Memory { get; private set; } = null!;

    public bool IsMemoryShort => capacity.Memory.IsShort;

    /// <summary>The length above which data, an ACL or a list is not copied into the outbox.</summary>
    public int MaxCopiedBytes => IsMemoryShort ? MaxCopiedWhenShort : MaxCopied;

    /// <summary>The client's address.</summary>
    public EndPoint? Remote => remote;

    /// <summary>How many writes are submitted and not answered.</summary>
    public int WritesInFlight => Volatile.Read(ref _writesInFlight);

    /// <summary>Whether no further request is carried out.</summary>
    public bool IsEnding => _isEnding;

    /// <summary>Whether the client reads its responses fast enough for more to be written. The caller holds the outbox's gate, or
    /// accepts a value that is out of date.</summary>
    public bool HasRoom => !outbox.HasDeferred
        && (outbox.Unsent <= MaxCopiedWhenShort || (outbox.Unsent <= options.ReadPauseThreshold && !IsMemoryShort));

    /// <summary>Begins to count the memory of the connection, including that of its watches.</summary>
    public void CountMemory(string principal, Watcher watcher)
    {
        Memory = new ConnectionMemory(capacity.Memory, principal, outbox, watcher, DisconnectForMemory);
        outbox.Events.Written = CountEvent;
        outbox.Changed = OutboxChanged;
    }

    /// <summary>Counts an event that was written. The caller holds the outbox's gate.</summary>
    public void CountEvent(ReadOnlySpan<byte> path, int bytes)
    {
        activity.CountEvent(path, bytes);
        _writtenEvents++;
    }

    /// <summary>Counts packets.</summary>
    public void Count(int received, int sent)
    {
        statistics.Count(received, sent);
        traffic.Count(received, sent);
    }

    /// <summary>Measures requests, other than writes, that were read together and are answered now.</summary>
    public void MeasureReads(int requests, long readAt, in ResponseSizes sizes, RequestHeader last, long zxid) =>
        traffic.Measure(requests, readAt, statistics.MeasureReads(requests, readAt, sizes), last, zxid);

    /// <summary>Measures a write that is answered now.</summary>
    public void MeasureWrite(long readAt, in ResponseSizes sizes, RequestHeader header, long zxid) =>
        traffic.Measure(1, readAt, statistics.MeasureWrite(readAt, sizes), header, zxid);

    public void TouchSession() => session.Tracked.Touch(tracker.Now);

    /// <summary>Logs why the silo closes the connection.</summary>
    public void LogClosing(string reason) => log.Closing(remote, reason);

    public void WritesSubmitted(int count) => Interlocked.Add(ref _writesInFlight, count);

    /// <summary>The response to a write was written. The caller holds the outbox's gate.</summary>
    public void WriteAnswered()
    {
        Interlocked.Decrement(ref _writesInFlight);
        _addedResponses++;
        FrameAdded();
    }

    /// <summary>A frame was written while an entry is applied. The caller holds the outbox's gate.</summary>
    public void FrameAdded()
    {
        _addedFrames++;
        outbox.EndFrame();
        CallAfterApply();
    }

    /// <summary>The outbox has new pending events. The caller applies an entry, and holds the outbox's gate.</summary>
    public void EventsAdded()
    {
        if (_areEventsScheduled)
            return;
        _areEventsScheduled = true;
        capacity.Events.Add(this);
    }

    /// <summary>Sends one chunk of the outbox on this thread, and the rest in time slices.</summary>
    public void SendEvents()
    {
        lock (outbox.Gate)
            _areEventsScheduled = false;
        outbox.Flush(maxBytes: 0);
        Memory.Update();
    }

    /// <summary>Counts updates that wait outside the outbox. They grow only while an entry is applied. The caller holds the
    /// outbox's gate.</summary>
    public void CountBufferedUpdates(int change)
    {
        Memory.BufferedUpdates += change;
        if (change > 0)
            CallAfterApply();
    }

    /// <summary>Waits until all writes in flight are answered.</summary>
    public Task WhenWritesAnsweredAsync(CancellationToken cancellationToken)
    {
        lock (outbox.Gate)
        {
            if (_writesInFlight == 0)
                return Task.CompletedTask;
            _writesAnswered ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _writesAnswered.Task.WaitAsync(cancellationToken);
        }
    }

    /// <inheritdoc/>
    public void AfterApply()
    {
        TaskCompletionSource? writesAnswered = null;
        int added, responses;
        long? exceededLimit;
        lock (outbox.Gate)
        {
            _isFlushScheduled = false;
            (responses, _addedResponses) = (_addedResponses, 0);
            (added, _addedFrames) = (_addedFrames, 0);
            exceededLimit = outbox.Unsent > options.MaxUnsentBytes ? options.MaxUnsentBytes
                : outbox.Retained > options.MaxRetainedBytes ? options.MaxRetainedBytes
                : null;
            if (_writesInFlight == 0)
                (writesAnswered, _writesAnswered) = (_writesAnswered, null);
        }
        Count(0, added);
        // The client's timeout does not run while it waits for a response. An event is no sign of life of the client.
        if (responses > 0)
            TouchSession();
        // A connection that waits for its writes continues with requests whose responses are sent together with these.
        if (writesAnswered is null || _isEnding)
            outbox.Flush(maxBytes: 0);
        writesAnswered?.SetResult();
        Memory.Update();
        if (exceededLimit is { } limit)
        {
            log.ClientNotReading(session.Tracked.Id, limit);
            _isEnding = true;
            abort();
        }
        else if (_isEnding)
        {
            input.CancelPendingRead();
        }
    }

    /// <summary>Carries out no further request; responses are still sent.</summary>
    public void End() => _isEnding = true;

    /// <summary>Closes the connection, and sends nothing more: the client must not see a state that its next silo may not have
    /// applied yet.</summary>
    /// <remarks>May be called under the replica's lock, so the transport is aborted on another thread.</remarks>
    public void Abort()
    {
        _isEnding = true;
        outbox.Close();
        ThreadPool.UnsafeQueueUserWorkItem(static callback => callback(), abort, preferLocal: false);
    }

    private void CallAfterApply()
    {
        if (_isFlushScheduled)
            return;
        _isFlushScheduled = true;
        replica.CallAfterApply(this);
    }

    // An event is written under the gate, but shared counters are too slow for each of millions.
    private void OutboxChanged()
    {
        if (_writtenEvents > 0)
        {
            int events;
            lock (outbox.Gate)
            {
                events = _writtenEvents;
                _writtenEvents = 0;
            }
            Count(0, events);
        }
        Memory.Update();
    }

    // No event may be dropped on an open connection. After a lost one, the client renews its watches.
    private void DisconnectForMemory(DisconnectCause cause, long bytes)
    {
        Abort();
        outbox.Flush();
        long id = session.Tracked?.Id ?? 0;
        string principal = Memory.Account.Principal;
        capacity.Disconnected.Add(id, principal, _slowedAfterDisconnect);
        var reason = cause switch
        {
            DisconnectCause.Stalled => SlowReason.Stalled,
            DisconnectCause.Behind => SlowReason.Events,
            _ => SlowReason.Disconnected,
        };
        capacity.Slowed.Note(principal, id, reason, TimeSpan.Zero);
        LogClosing(cause switch
        {
            DisconnectCause.Stalled => $"the client does not read its responses or finish its request, and holds {bytes >> 10} kB",
            DisconnectCause.Behind => $"it keeps falling behind, and {bytes >> 10} kB of events and responses wait for it",
            _ => $"--connection-memory-limit is reached, and it holds {bytes >> 10} kB of input, unsent output and watches",
        });
    }
}

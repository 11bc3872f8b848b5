namespace Coordination.Engine.Watches;

/// <summary>The events of a path that several watchers watch persistently. Each watcher reads them with its own cursor.</summary>
/// <remarks>
/// <para>An event costs the thread that applies entries one step for each watcher that has read all earlier events, and nothing for
/// the others. So the more the watchers are behind, the less they delay the log.</para>
/// <para>A cursor is idle or active. An idle one is at the end, and the next event activates it. The feed stores the events from
/// the oldest active cursor on. Its lock is taken last.</para>
/// </remarks>
internal sealed class EventFeed
{
    private readonly Lock _lock = new();
    private readonly SharedEvents _events;
    // Guarded by the lock of the table.
    private readonly Dictionary<Watcher, Cursor> _cursors = [];
    private List<Cursor> _idle = [];
    // The node that the next event fills.
    private Node _end = new(0);
    // Invariant: it is _end, or a node with readers.
    private Node _oldest;

    public EventFeed(SharedEvents events)
    {
        _events = events;
        _oldest = _end;
    }

    /// <summary>The number of cursors that the next event activates. It can grow at any time.</summary>
    public int IdleCount => _idle.Count;

    /// <summary>Adds a watcher, which receives the events from now on. The caller holds the lock of the table.</summary>
    public void Add(Watcher watcher)
    {
        var cursor = new Cursor(this, watcher);
        _cursors.Add(watcher, cursor);
        lock (_lock)
            AddIdle(cursor);
    }

    /// <summary>Removes a watcher, which still receives the events until now. The caller holds the lock of the table.</summary>
    public void Remove(Watcher watcher)
    {
        if (_cursors.Remove(watcher, out var cursor))
            cursor.Stop();
    }

    /// <summary>Appends an event. The caller holds the lock of the table.</summary>
    /// <returns>The cursors that have become active, which the caller passes to their watchers.</returns>
    public IReadOnlyList<Cursor> Append(SharedEvent shared)
    {
        lock (_lock)
        {
            var node = _end;
            var end = new Node(node.Offset + shared.Bytes);
            _events.AddBytes(shared.Bytes);
            node.Fill(shared, end);
            Volatile.Write(ref _end, end);
            var activated = TakeIdle(node);
            Trim();
            return activated;
        }
    }

    private IReadOnlyList<Cursor> TakeIdle(Node first)
    {
        var idle = _idle;
        if (idle.Count == 0)
            return Array.Empty<Cursor>();
        _idle = new List<Cursor>(idle.Count);
        foreach (var cursor in idle)
            cursor.Activate(first);
        return idle;
    }

    private void AddIdle(Cursor cursor)
    {
        cursor.IdleIndex = _idle.Count;
        _idle.Add(cursor);
    }

    private void RemoveIdle(Cursor cursor)
    {
        var last = _idle[^1];
        last.IdleIndex = cursor.IdleIndex;
        _idle[cursor.IdleIndex] = last;
        _idle.RemoveAt(_idle.Count - 1);
    }

    private void Trim()
    {
        long before = _oldest.Offset;
        while (_oldest != _end && _oldest.Readers == 0)
            _oldest = _oldest.Next!;
        if (_oldest.Offset != before)
            _events.AddBytes(before - _oldest.Offset);
    }

    /// <summary>A watcher's position in a feed. While it is active, one thread at a time reads with it.</summary>
    internal sealed class Cursor(EventFeed feed, Watcher watcher)
    {
        // The node of the next event, and the one that counts this cursor among its readers. Both are null unless it is active.
        private Node? _position;
        private Node? _committed;
        // The first node that the watcher does not receive; null while its watch is set.
        private volatile Node? _limit;
        private bool _hasEnded;

        public Watcher Watcher => watcher;

        /// <summary>The next event; null if there is none now.</summary>
        public SharedEvent? Next
        {
            get
            {
                // The event is read first. If it was appended after the watch was removed, the limit is then visible, too.
                var next = _position!.Event;
                return _position == _limit ? null : next;
            }
        }

        /// <summary>The memory of the events that the watcher has yet to read.</summary>
        public long Backlog => (_limit ?? Volatile.Read(ref feed._end)).Offset - _position!.Offset;

        internal int IdleIndex { get; set; }

        /// <summary>Skips <see cref="Next"/>.</summary>
        public void Advance() => _position = _position!.Next;

        /// <summary>Lets the feed free the events that were read. A cursor without further events stops being active.</summary>
        /// <returns>Whether the cursor is still active. It has a <see cref="Next"/> event then.</returns>
        public bool Commit()
        {
            lock (feed._lock)
            {
                if (Next is null)
                {
                    Deactivate();
                    return false;
                }
                _committed!.Readers--;
                _committed = _position;
                _committed!.Readers++;
                feed.Trim();
                return true;
            }
        }

        /// <summary>Gives up the unread events of an active cursor, and all later ones.</summary>
        public void Discard()
        {
            lock (feed._lock)
            {
                _hasEnded = true;
                Deactivate();
            }
        }

        /// <summary>Gives up all events after the present ones.</summary>
        public void Stop()
        {
            lock (feed._lock)
            {
                if (_hasEnded)
                    return;
                _hasEnded = true;
                if (_committed is null)
                    feed.RemoveIdle(this);
                else
                    _limit = feed._end;
            }
        }

        internal void Activate(Node first)
        {
            _position = first;
            _committed = first;
            first.Readers++;
        }

        private void Deactivate()
        {
            _committed!.Readers--;
            _committed = null;
            _position = null;
            _limit = null;
            if (!_hasEnded)
                feed.AddIdle(this);
            feed.Trim();
        }
    }

    /// <summary>The place of an event. Cursors read it without the lock of the feed.</summary>
    /// <param name="offset">The memory of all earlier events of the feed.</param>
    internal sealed class Node(long offset)
    {
        private volatile SharedEvent? _event;

        public long Offset => offset;

        /// <summary>Null at the end of the feed.</summary>
        public SharedEvent? Event => _event;

        /// <summary>Null at the end of the feed.</summary>
        public Node? Next { get; private set; }

        /// <summary>The number of cursors that have committed their position here. Guarded by the lock of the feed.</summary>
        public int Readers { get; set; }

        public void Fill(SharedEvent shared, Node next)
        {
            Next = next;
            // Last, because a cursor that sees the event follows the link.
            _event = shared;
        }
    }
}

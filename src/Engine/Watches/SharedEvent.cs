using Coordination.Protocol;

namespace Coordination.Engine.Watches;

/// <summary>An event that is stored once, however many watchers have yet to receive it.</summary>
/// <param name="events">Counts the memory of the event while it is held.</param>
/// <param name="watchEvent">The event.</param>
/// <param name="acl">The ACL that the znode had at the event; null if every client may read it.</param>
/// <param name="number">Higher for each later event. A watcher with several matching watches recognizes a duplicate by it.</param>
internal sealed class SharedEvent(SharedEvents events, in WatchEvent watchEvent, Acl[]? acl, long number)
{
    // This object, the header of the path's array, and a node of a feed.
    private const int Overhead = 144;

    private readonly WatchEventType _type = watchEvent.Type;
    private readonly byte[] _path = watchEvent.Path.ToArray();
    private readonly long _zxid = watchEvent.Zxid;
    private int _holders;

    public WatchEvent Event => new(_type, _path, _zxid) { Shared = this };

    public Acl[]? Acl => acl;

    public long Number => number;

    /// <summary>The memory of the event.</summary>
    public int Bytes => Overhead + _path.Length;

    /// <summary>Counts the memory of the event until each caller has called <see cref="Release"/>.</summary>
    public void Hold()
    {
        if (Interlocked.Increment(ref _holders) == 1)
            events.AddBytes(Bytes);
    }

    public void Release()
    {
        int holders = Interlocked.Decrement(ref _holders);
        Invariant.Check(holders >= 0, "an event was released more often than held");
        if (holders == 0)
            events.AddBytes(-Bytes);
    }
}

/// <summary>Creates the shared events of a <see cref="WatchTable"/>, and counts the memory of those that are held.</summary>
internal sealed class SharedEvents
{
    private SharedEvent? _latest;
    private long _bytes;
    private long _lastDispatched;

    /// <summary>The memory of the events and updates that wait for a watcher. Needs no lock.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>No watcher has been notified of an event with a higher number. Reading needs no lock.</summary>
    public long LastDispatched
    {
        get => Volatile.Read(ref _lastDispatched);
        set => Volatile.Write(ref _lastDispatched, value);
    }

    /// <summary>Returns the same object for all watches that an event fires. The caller holds the lock of the table.</summary>
    public SharedEvent Share(in WatchEvent watchEvent, Acl[]? acl, long number)
    {
        if (_latest?.Number != number)
            _latest = new SharedEvent(this, watchEvent, acl, number);
        return _latest;
    }

    public void AddBytes(long bytes) => Interlocked.Add(ref _bytes, bytes);
}

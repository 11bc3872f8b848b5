namespace Coordination.Server.Fairness;

internal enum SlowReason
{
    /// <summary>Its writes wait for their share of the pipeline.</summary>
    Writes,

    /// <summary>Its connections hold the most memory of a budget that is almost used up.</summary>
    Memory,

    /// <summary>It was disconnected for that.</summary>
    Disconnected,

    /// <summary>It was disconnected because it held memory, and had stopped reading or sending.</summary>
    Stalled,

    /// <summary>It was disconnected because it fell too far behind with its events.</summary>
    Events,

    /// <summary>An operator has limited it.</summary>
    Limit,

    /// <summary>An operator has blocked it.</summary>
    Block,
}

/// <param name="SessionId">The session that was affected last; 0 for none.</param>
/// <param name="Delay">The sum of the delays of all its sessions since the slowdown began.</param>
internal sealed record SlowedClient(string Principal, SlowReason Reason, long SessionId, TimeSpan Delay);

/// <summary>Remembers the clients that this silo has slowed down recently, for the diagnosis and <c>top</c>.</summary>
internal sealed class SlowedClients(TimeProvider time)
{
    private const int MaxEntries = 1024;

    // Writes of a short burst wait, too.
    private static readonly TimeSpan _minWriteDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _keepWrites = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _keepOthers = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Principal, SlowReason Reason), (long Session, TimeSpan Delay, long Last)> _entries = [];
    private long _lastCleanup;

    public void Note(string principal, long sessionId, SlowReason reason, TimeSpan delay)
    {
        long now = time.GetTimestamp();
        lock (_lock)
        {
            if (time.GetElapsedTime(_lastCleanup, now) >= TimeSpan.FromSeconds(1))
                RemoveOld(now);
            if (_entries.TryGetValue((principal, reason), out var entry) || _entries.Count < MaxEntries)
                _entries[(principal, reason)] = (sessionId, entry.Delay + delay, now);
        }
    }

    /// <summary>Forgets the effects of the limits and the blocks that are no longer in force.</summary>
    public void ForgetLifted(Func<string, SlowReason, bool> isInForce)
    {
        lock (_lock)
        {
            foreach (var (principal, reason) in _entries.Keys)
            {
                if (reason is SlowReason.Limit or SlowReason.Block && !isInForce(principal, reason))
                    _entries.Remove((principal, reason));
            }
        }
    }

    /// <summary>Returns the clients, the gravest reason and the longest delay first.</summary>
    public List<SlowedClient> Read()
    {
        lock (_lock)
        {
            RemoveOld(time.GetTimestamp());
            return
            [
                .. _entries.Where(static entry => entry.Key.Reason != SlowReason.Writes || entry.Value.Delay >= _minWriteDelay)
                    .Select(static one => new SlowedClient(one.Key.Principal, one.Key.Reason, one.Value.Session, one.Value.Delay))
                    .OrderByDescending(static client => (client.Reason, client.Delay)),
            ];
        }
    }

    private void RemoveOld(long now)
    {
        _lastCleanup = now;
        foreach (var (key, entry) in _entries)
        {
            if (time.GetElapsedTime(entry.Last, now) > (key.Reason == SlowReason.Writes ? _keepWrites : _keepOthers))
                _entries.Remove(key);
        }
    }
}

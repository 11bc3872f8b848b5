namespace Coordination.ZooKeeperFrontend.Sharing;

/// <summary>Remembers something about sessions for a time, beyond the end of their connections.</summary>
internal sealed class MarkedSessions<T>(TimeProvider time)
    where T : class
{
    private const int MaxSessions = 100_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<long, (T Mark, long Since, TimeSpan Duration)> _sessions = [];
    private long _lastCleanup;

    public void Add(long sessionId, T mark, TimeSpan duration)
    {
        lock (_lock)
        {
            if (time.GetElapsedTime(_lastCleanup) >= TimeSpan.FromSeconds(1))
                RemoveOld();
            if (_sessions.Count < MaxSessions || _sessions.ContainsKey(sessionId))
                _sessions[sessionId] = (mark, time.GetTimestamp(), duration);
        }
    }

    public T? Find(long sessionId)
    {
        lock (_lock)
            return _sessions.TryGetValue(sessionId, out var one) && time.GetElapsedTime(one.Since) < one.Duration ? one.Mark : null;
    }

    private void RemoveOld()
    {
        _lastCleanup = time.GetTimestamp();
        foreach (var (id, (_, since, duration)) in _sessions)
        {
            if (time.GetElapsedTime(since) >= duration)
                _sessions.Remove(id);
        }
    }
}

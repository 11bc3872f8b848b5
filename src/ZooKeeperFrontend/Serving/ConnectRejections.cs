using System.Net;

namespace Coordination.ZooKeeperFrontend.Serving;

/// <summary>Sends clients to other silos. ZooKeeper's protocol has no redirection, but a client whose connection is closed tries
/// the next address that it knows.</summary>
/// <remarks>The silo cannot know whether there is one. So it rejects a client at most twice, and accepts the next attempt. Twice,
/// because the .NET client first tries the same server again, and kazoo and load balancers can choose it by chance.</remarks>
internal sealed class ConnectRejections(Drain drain, TimeProvider time)
{
    /// <summary>Sessions with a shorter timeout are not moved. The Java client sleeps for up to two seconds before an attempt, and
    /// its last one can follow a rejection at the end of the first quarter of the timeout.</summary>
    public const int MinTimeoutMilliseconds = 4000;

    private const int MaxRejections = 2;
    private const int MaxAddresses = 10_000;

    private static readonly TimeSpan _maxForSession = TimeSpan.FromSeconds(5);
    // Long enough for three attempts of a client whose pauses have grown to minutes.
    private static readonly TimeSpan _forAddress = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<long, Attempts> _sessions = [];
    private readonly Dictionary<IPAddress, Attempts> _addresses = [];

    /// <summary>Rejects sessions for a quarter of their timeouts. All silos begin this before the client is disconnected, so the
    /// time also limits the sum of their rejections.</summary>
    public void Add(IEnumerable<(long Id, int TimeoutMilliseconds)> sessions)
    {
        long now = time.GetTimestamp();
        lock (_lock)
        {
            foreach (var (id, attempts) in _sessions)
            {
                if (IsOver(attempts))
                    _sessions.Remove(id);
            }
            foreach (var (id, timeout) in sessions)
                _sessions[id] = new(now, TimeSpan.FromMilliseconds(Math.Min(timeout / 4, _maxForSession.TotalMilliseconds)), 0);
        }
    }

    /// <summary>Accepts all sessions again. A client that has left a drained silo may be moved back to it at once.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            _sessions.Clear();
            _addresses.Clear();
        }
    }

    /// <summary>Counts a connect request, and returns whether to close its connection without a response.</summary>
    /// <remarks>A draining silo also rejects new sessions, whose clients it can tell apart only by their addresses. It accepts the
    /// sessions of a silo that has failed, because they may have little time left.</remarks>
    public bool Rejects(long sessionId, EndPoint remote)
    {
        lock (_lock)
        {
            if (sessionId != 0)
                return Count(_sessions, sessionId);
            if (!drain.IsActive || remote is IInProcessEndPoint || remote is not IPEndPoint { Address: var address })
                return false;
            if (_addresses.Count >= MaxAddresses && !_addresses.ContainsKey(address))
                _addresses.Clear();
            if (!_addresses.TryGetValue(address, out var attempts) || IsOver(attempts))
                _addresses[address] = new(time.GetTimestamp(), _forAddress, 0);
            return Count(_addresses, address);
        }
    }

    private bool IsOver(Attempts attempts) => time.GetElapsedTime(attempts.Since) >= attempts.Duration;

    private bool Count<TKey>(Dictionary<TKey, Attempts> table, TKey key)
        where TKey : notnull
    {
        if (!table.Remove(key, out var attempts) || attempts.Rejected == MaxRejections || IsOver(attempts))
            return false;
        table[key] = attempts with { Rejected = attempts.Rejected + 1 };
        return true;
    }

    private readonly record struct Attempts(long Since, TimeSpan Duration, int Rejected);
}

/// <summary>Whether an administrator has asked the silo to give up its clients. This lasts until the end of the process.</summary>
internal sealed class Drain
{
    private volatile bool _isActive;

    public bool IsActive
    {
        get => _isActive;
        set => _isActive = value;
    }
}

/// <summary>The address of a client that is a part of the silo, and cannot connect to another.</summary>
internal interface IInProcessEndPoint
{
    /// <summary>Whether only the restrictions of the client's logins apply, and not that of its address.</summary>
    bool IgnoresRestrictedAddress => false;
}

namespace Coordination.Server.Memory;

/// <summary>The memory that all connections may hold together: input, unsent responses and events, and watches.</summary>
/// <remarks>Above two thirds of the limit, the largest consumers are slowed down. Above the limit, they are disconnected. The
/// largest is the largest connection of the principal that holds the most, so that many small connections of one application do not
/// displace the only one of another.</remarks>
internal sealed class MemoryBudget(long limit, TimeProvider time)
{
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    // The accounts whose bytes are not 0.
    private readonly HashSet<MemoryAccount> _holders = [];
    private long _used;
    private long _peak;
    private long _lastRanking;
    private long _disconnects;

    public long Limit => limit;

    public long Used => Volatile.Read(ref _used);

    /// <summary>The number of connections that were closed for their memory.</summary>
    public long Disconnects => Volatile.Read(ref _disconnects);

    public bool IsUnderPressure => Used > limit / 3 * 2;

    /// <summary>Returns the highest use since the last call.</summary>
    public long TakePeak()
    {
        lock (_lock)
        {
            (long peak, _peak) = (_peak, _used);
            return peak;
        }
    }

    /// <remarks>The caller holds no lock, because this may disconnect any account.</remarks>
    public void Change(MemoryAccount account, long bytes)
    {
        List<(MemoryAccount Account, long Bytes)> closed;
        lock (_lock)
        {
            if (account.IsClosed)
                return;
            Set(account, bytes);
            if (_used <= limit && !(IsUnderPressure && time.GetElapsedTime(_lastRanking) >= _interval))
                return;
            closed = Rank();
        }
        closed.ForEach(static one => one.Account.Disconnect(one.Bytes));
    }

    public void Close(MemoryAccount account)
    {
        lock (_lock)
        {
            account.IsClosed = true;
            Set(account, 0);
        }
    }

    private void Set(MemoryAccount account, long bytes)
    {
        Volatile.Write(ref _used, _used + bytes - account.Bytes);
        _peak = Math.Max(_peak, _used);
        account.Bytes = bytes;
        account.IsAmongLargest &= bytes > 0;
        _ = bytes > 0 ? _holders.Add(account) : _holders.Remove(account);
    }

    // Frees an eighth more than necessary, so that the ranking does not run for each change.
    private List<(MemoryAccount, long)> Rank()
    {
        _lastRanking = time.GetTimestamp();
        long rest = _used, kept = _used > limit ? limit / 8 * 7 : limit;
        var closed = new List<(MemoryAccount, long)>();
        foreach (var account in LargestFirst())
        {
            long bytes = account.Bytes;
            account.IsAmongLargest = rest > limit / 2;
            if (rest > kept)
            {
                closed.Add((account, bytes));
                account.IsClosed = true;
                Set(account, 0);
                _disconnects++;
            }
            rest -= bytes;
        }
        return closed;
    }

    // An account's rank is what its principal holds without its larger accounts.
    private List<MemoryAccount> LargestFirst()
    {
        var ranked = new List<(MemoryAccount Account, long Rank)>(_holders.Count);
        foreach (var group in _holders.GroupBy(static account => account.Principal))
        {
            long sum = 0;
            foreach (var account in group.OrderBy(static account => account.Bytes))
                ranked.Add((account, sum += account.Bytes));
        }
        return [.. ranked.OrderByDescending(static one => one.Rank).Select(static one => one.Account)];
    }
}

/// <summary>The memory of one connection in a <see cref="MemoryBudget"/>.</summary>
/// <param name="disconnect">Closes the connection and frees its memory, of which it receives the amount. It must not block.</param>
internal sealed class MemoryAccount(MemoryBudget budget, string principal, Action<long> disconnect) : IDisposable
{
    // Most connections never hold this much, and so never take the budget's lock.
    private const long Step = 8 << 10;

    public string Principal { get; set; } = principal;

    public bool IsSlowed => IsAmongLargest && budget.IsUnderPressure;

    internal long Bytes { get; set; }

    internal bool IsAmongLargest { get; set; }

    internal bool IsClosed { get; set; }

    /// <inheritdoc cref="MemoryBudget.Change"/>
    public void Update(long bytes)
    {
        if ((bytes -= bytes % Step) != Bytes)
            budget.Change(this, bytes);
    }

    public void Dispose() => budget.Close(this);

    internal void Disconnect(long bytes) => disconnect(bytes);
}

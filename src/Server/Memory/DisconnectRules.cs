namespace Coordination.Server.Memory;

/// <summary>Decides which clients are disconnected for their memory.</summary>
/// <remarks>A client that keeps up is disconnected only if the whole budget is used up, and its application holds more of it than
/// any other. A client makes progress by whole chunks, so reading a byte now and then does not count.</remarks>
internal static class DisconnectRules
{
    /// <summary>The most that can wait for a stalled client, although memory is free.</summary>
    public const long MaxBytesWhenStalled = 64 << 20;

    /// <summary>The most that can wait for any client.</summary>
    public const long MaxBacklog = 256 << 20;

    public static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    // Four seconds. That is longer than most pauses of a client's garbage collector, and than the first retransmissions of TCP.
    private const int ChecksUntilStalled = 16;
    // One second. At the limit a client must be disconnected in any case, so weaker evidence is enough.
    private const int ChecksUntilStalledAtLimit = 4;

    public static bool HasStoppedReading(MemoryAccount account) => account.Sending.Checks >= ChecksUntilStalled;

    /// <summary>The periodic check.</summary>
    public static void Check(MemoryBudget budget, MemoryAccount[] accounts)
    {
        foreach (var account in accounts)
        {
            account.Sending.CountCheck();
            account.Receiving.CountCheck();
        }
        foreach (var holding in Measure(accounts.Where(static account => account.Transit > 0)))
        {
            if (holding.Account.StalledChecks >= ChecksUntilStalled && IsInTheWay(budget, holding))
                budget.Disconnect(holding.Account, DisconnectCause.Stalled, holding.Bytes);
            else if (holding.Backlog > MaxBacklog)
                budget.Disconnect(holding.Account, DisconnectCause.Behind, holding.Bytes);
        }
        if (budget.Used > budget.Limit)
            Enforce(budget, accounts);
        if (budget.IsUnderPressure)
            MarkLargest(budget, accounts);
    }

    /// <summary>Disconnects clients until the use is down to the budget's target.</summary>
    /// <remarks>Shared memory is freed only with its last holder. So the use is read again after each disconnection.</remarks>
    public static void Enforce(MemoryBudget budget, MemoryAccount[] accounts)
    {
        var holdings = Measure(accounts);
        foreach (var holding in holdings.Where(static one => one.Account.StalledChecks >= ChecksUntilStalledAtLimit))
        {
            if (budget.Used <= budget.Target)
                return;
            budget.Disconnect(holding.Account, DisconnectCause.Stalled, holding.Bytes);
        }
        foreach (var holding in Rank(holdings.Where(static one => !one.Account.IsClosed)))
        {
            if (budget.Used <= budget.Target || budget.Owned <= budget.Shares.Harmless)
                return;
            var cause = holding.Backlog > holding.Own ? DisconnectCause.Behind : DisconnectCause.Largest;
            budget.Disconnect(holding.Account, cause, holding.Bytes);
        }
    }

    /// <summary>Chooses the clients that are slowed down. That limits only the growth of their own lasting memory.</summary>
    public static void MarkLargest(MemoryBudget budget, MemoryAccount[] accounts)
    {
        long rest = accounts.Sum(static account => account.Lasting);
        foreach (var holding in Rank(accounts.Select(static account => new Holding(account, account.Lasting, 0))))
        {
            holding.Account.IsAmongLargest = rest > budget.Shares.Unthrottled;
            rest -= holding.Own;
        }
    }

    private static bool IsInTheWay(MemoryBudget budget, Holding holding) => holding.Bytes > MaxBytesWhenStalled
        || budget.Used > budget.Target || (budget.HasWaiters && holding.Account.LargeTransit > 0);

    // Returns the accounts that hold anything, the largest first.
    private static List<Holding> Measure(IEnumerable<MemoryAccount> accounts) =>
    [
        .. accounts.Select(static account => new Holding(account, account.Bytes, account.Holder.MeasureBacklog()))
            .Where(static holding => holding.Bytes > 0).OrderByDescending(static holding => holding.Bytes),
    ];

    // A connection's rank is what its application holds without its larger connections. So many small connections of one
    // application do not displace the only one of another. The connections of an application mostly share their backlogs, so only
    // the longest counts.
    private static IEnumerable<Holding> Rank(IEnumerable<Holding> holdings)
    {
        var ranked = new List<(Holding Holding, long Rank)>();
        foreach (var application in holdings.GroupBy(static holding => holding.Account.Principal))
        {
            long own = 0;
            long backlog = 0;
            foreach (var holding in application.OrderBy(static holding => holding.Bytes))
            {
                own += holding.Own;
                backlog = Math.Max(backlog, holding.Backlog);
                ranked.Add((holding, own + backlog));
            }
        }
        return ranked.OrderByDescending(static one => (one.Rank, one.Holding.Bytes)).Select(static one => one.Holding);
    }

    private readonly record struct Holding(MemoryAccount Account, long Own, long Backlog)
    {
        public long Bytes => Own + Backlog;
    }
}

using Coordination.Engine.Watches;
using Coordination.Server.Background;

namespace Coordination.Server.Memory;

/// <summary>The memory that all clients hold together: requests, responses, events, updates, watches, subscriptions, grain calls,
/// kept lists and reads of the log.</summary>
/// <remarks>
/// <para>What clients share counts once. Requests and responses wait, or are sent in smaller chunks, so they stay near a quarter of
/// the limit. Watches and events cannot wait. <see cref="DisconnectRules"/> decides which clients lose them at the limit.</para>
/// <para>A large request or response reserves all its room in one step, and holds no lock meanwhile. It always gets the room if it
/// is the only one. Those that hold room wait only for the log or for their client, and a stalled client is disconnected. So
/// waiting cannot deadlock.</para>
/// <para>An upload keeps its room for as long as its client's link needs. So an application that holds no room does not wait for
/// the others: it gets its first reservation beyond the quarter, up to three quarters of the limit.</para>
/// </remarks>
internal sealed class MemoryBudget
{
    private const long MaxFirstReservation = 4 << 20;
    // Both values of the largest usual set fit.
    private const long MinRoomForUpdates = 4 << 20;
    private const int MaxLag = 32 << 20;
    private const int MaxLagWhenScarce = 256 << 10;
    private const int MaxWaitingBatches = 8192;

    private readonly MemoryLimits _limits;
    private readonly SharedEvents _events;
    private readonly IdleDetector _idle;
    private readonly Lock _lock = new();
    private readonly HashSet<MemoryAccount> _accounts = [];
    private readonly ReservationQueue _waiting = new();
    private long _limit;
    private long _accounted;
    private long _transit;
    private long _largeTransit;
    private long _unowned;
    private long _overhead;
    private long _peak;
    private long _disconnects;
    private int _isEnforcing;
    // The least lasting memory since the largest holders were last marked.
    private long _lastingAtMarking;

    public MemoryBudget(MemoryLimits limits, Replica replica)
    {
        _limits = limits;
        _events = replica.State.Watches.Events;
        _idle = replica.Idle;
        _limit = limits.ClientsBeside(limits.Base);
        LogReads = new LogReadRoom(() => Limit);
        Backups = new BackupRoom(limits.Backups);
        replica.State.UpdateSubscribers.MeasureRoom = () => RoomForUpdates;
    }

    /// <summary>Raised before each <see cref="Check"/>, for those whose memory changes with the tree or with time.</summary>
    public event Action? Checking;

    public long Limit => Volatile.Read(ref _limit);

    public MemoryShares Shares => new(Limit);

    /// <inheritdoc cref="MemoryLimits.MinClients"/>
    public long MinLimit => _limits.MinClients;

    /// <remarks>One read of the log can be larger than a small budget. That must not cost other clients their connections.
    /// </remarks>
    public long Used => Owned + Volatile.Read(ref _unowned) + Math.Min(LogReads.Bytes, Shares.MaxLogReads);

    /// <summary>What connections, logins, activations, admitted grain calls and samples need. No client should be disconnected for
    /// that, so it is not part of <see cref="Used"/>. It lowers the limit instead, like the tree.</summary>
    public long Overhead => Volatile.Read(ref _overhead);

    public LogReadRoom LogReads { get; }

    /// <summary>Changes neither <see cref="Used"/> nor <see cref="Limit"/>, so a backup disconnects no client.</summary>
    public BackupRoom Backups { get; }

    /// <summary>The part of <see cref="Used"/> that disconnections can free.</summary>
    public long Owned => Volatile.Read(ref _accounted) + _events.Bytes + Values.Bytes;

    public RetainedValues Values { get; } = new();

    /// <summary>The number of connections that were closed for their memory.</summary>
    public long Disconnects => Volatile.Read(ref _disconnects);

    public bool IsUnderPressure => Used > Shares.Pressure;

    /// <summary>Whether connections should keep their buffers small.</summary>
    public bool IsShort => Volatile.Read(ref _transit) > Shares.Transit || IsUnderPressure;

    /// <summary>Whether large requests or responses wait for room.</summary>
    public bool HasWaiters => !_waiting.IsEmpty;

    /// <inheritdoc cref="MemoryShares.Target"/>
    public long Target => Shares.Target;

    // The updates of one entry neither use up the budget, nor make a client that reads count as too far behind.
    private long RoomForUpdates => Math.Clamp((Target - Used) / 2, MinRoomForUpdates, DisconnectRules.MaxBacklog / 4 * 3);

    private long Lasting => Volatile.Read(ref _accounted) - Volatile.Read(ref _transit);

    /// <summary>Whether further updates may wait for a client.</summary>
    /// <remarks>Waiting updates are shared with other clients, and reading them from the log is not. So a client may be far behind
    /// while memory is free.</remarks>
    public bool HasRoomForLag(int batches, long bytes) =>
        batches < MaxWaitingBatches && (bytes <= MaxLagWhenScarce || (bytes <= MaxLag && Used <= Shares.RoomForLag));

    /// <summary>Returns the highest use that a check has seen since the last call.</summary>
    public long TakePeak() => Math.Max(Used, Interlocked.Exchange(ref _peak, Used));

    /// <summary>Counts memory that no disconnection frees, or with a negative amount stops counting it. The caller has a limit of
    /// its own.</summary>
    public void AddUnowned(long bytes) => Interlocked.Add(ref _unowned, bytes);

    /// <summary>Changes <see cref="Overhead"/>. The caller has a limit of its own.</summary>
    public void AddOverhead(long bytes) => Interlocked.Add(ref _overhead, bytes);

    /// <summary>Adapts the limit to the tree, and disconnects stalled clients. <see cref="DisconnectRules.CheckInterval"/> says how
    /// often it is called.</summary>
    public void Check(long treeUse)
    {
        Volatile.Write(ref _limit, _limits.ClientsBeside(treeUse + Overhead));
        Checking?.Invoke();
        Values.Refresh();
        Volatile.Write(ref _peak, Math.Max(_peak, Used));
        // A connection has bytes in transit while it has a backlog, or while the silo waits for its client.
        if (Volatile.Read(ref _transit) > 0 || IsUnderPressure)
        {
            // The rules count checks instead of time.
            _idle.NoteActivity();
            Apply(DisconnectRules.Check);
        }
        lock (_lock)
            GrantWaiting();
    }

    /// <summary>Slows clients down near the limit, and disconnects some above it. The caller holds no lock.</summary>
    public void Enforce()
    {
        if (Used > Limit)
        {
            Apply(DisconnectRules.Enforce);
        }
        else if (IsUnderPressure && Lasting > Volatile.Read(ref _lastingAtMarking) + Shares.MarkingStep)
        {
            // A leak can use up the last third before the next check.
            Volatile.Write(ref _lastingAtMarking, Lasting);
            Apply(DisconnectRules.MarkLargest);
        }
    }

    /// <summary>Reserves room for a large request or response, if that is possible without waiting.</summary>
    public bool TryReserve(MemoryAccount account, long bytes)
    {
        lock (_lock)
        {
            if (HasWaiters || !HasRoomFor(account, bytes))
                return false;
            Set(account, account.Lasting, account.Transit, bytes);
            return true;
        }
    }

    /// <summary>Waits for room. Applications take turns by bytes.</summary>
    /// <remarks>The caller ends the wait, and later the reservation, with <see cref="Release"/>.</remarks>
    public Reservation Reserve(MemoryAccount account, long bytes)
    {
        var reservation = new Reservation(account, bytes);
        lock (_lock)
        {
            _waiting.Add(reservation);
            GrantWaiting();
        }
        return reservation;
    }

    /// <summary>Grants a reservation before its turn, because its client needs a response. That must not endanger the limit.
    /// </summary>
    public void Expedite(Reservation reservation)
    {
        lock (_lock)
        {
            if (!reservation.Task.IsCompleted && Used + reservation.Bytes <= Shares.Pressure)
                Grant(reservation);
        }
    }

    /// <param name="account">The account whose reserved room is freed.</param>
    /// <param name="waiting">Its reservation, if that may still be waiting.</param>
    public void Release(MemoryAccount account, Reservation? waiting = null)
    {
        lock (_lock)
        {
            waiting?.TrySetCanceled();
            Set(account, account.Lasting, account.Transit, reserved: 0);
            GrantWaiting();
        }
    }

    /// <summary>Reports what an account holds in place of its reservation. It disconnects no client, so the caller may hold a
    /// lock of its own.</summary>
    /// <param name="keepsReservation">Whether the account has a reservation that it has not used yet.</param>
    public void Settle(MemoryAccount account, long lasting, long transit, bool keepsReservation)
    {
        lock (_lock)
        {
            Set(account, lasting, transit, keepsReservation ? account.Reserved : 0);
            GrantWaiting();
        }
    }

    internal void Open(MemoryAccount account)
    {
        lock (_lock)
        {
            _accounts.Add(account);
            AddOverhead(account.Overhead);
        }
    }

    internal void Change(MemoryAccount account, long lasting, long transit)
    {
        lock (_lock)
        {
            Set(account, lasting, transit, account.Reserved);
            _lastingAtMarking = Math.Min(_lastingAtMarking, Lasting);
            GrantWaiting();
        }
        Enforce();
    }

    /// <returns>False if the account was closed already.</returns>
    internal bool Close(MemoryAccount account)
    {
        lock (_lock)
        {
            Set(account, 0, 0, 0);
            AddOverhead(account.IsClosed ? 0 : -account.Overhead);
            account.IsClosed = true;
            GrantWaiting();
            return _accounts.Remove(account);
        }
    }

    internal void Disconnect(MemoryAccount account, DisconnectCause cause, long bytes)
    {
        if (!Close(account))
            return;
        Interlocked.Increment(ref _disconnects);
        account.Holder.Disconnect(cause, bytes);
        Values.RefreshLists();
    }

    // One thread at a time applies the rules. The others do not wait for it, and the next change or check applies them again.
    private void Apply(Action<MemoryBudget, MemoryAccount[]> rules)
    {
        if (Interlocked.Exchange(ref _isEnforcing, 1) == 1)
            return;
        try
        {
            MemoryAccount[] accounts;
            lock (_lock)
                accounts = [.. _accounts];
            rules(this, accounts);
        }
        finally
        {
            Volatile.Write(ref _isEnforcing, 0);
        }
    }

    private void Set(MemoryAccount account, long lasting, long transit, long reserved)
    {
        if (account.IsClosed)
            return;
        long bytes = account.Bytes;
        long counted = account.CountedTransit;
        long large = account.LargeTransit;
        account.Lasting = lasting;
        account.Transit = transit;
        account.Reserved = reserved;
        _accounted += account.Bytes - bytes;
        _transit += account.CountedTransit - counted;
        _largeTransit += account.LargeTransit - large;
        _waiting.Count(account, account.LargeTransit - large);
        if (account.Bytes > bytes)
            _idle.NoteActivity();
    }

    private bool HasRoomFor(MemoryAccount account, long bytes)
    {
        long others = _largeTransit - account.LargeTransit;
        return others == 0 || (others + bytes <= Shares.Transit && Used + bytes <= Target);
    }

    private void GrantWaiting()
    {
        if (!HasWaiters)
            return;
        while (_waiting.FindUnserved(MaxFirstReservation) is { } first && Used + first.Bytes <= Shares.FirstReservations)
            Grant(first);
        while (_waiting.FindNext() is { } next && HasRoomFor(next.Account, next.Bytes))
            Grant(next);
    }

    private void Grant(Reservation reservation)
    {
        var account = reservation.Account;
        Set(account, account.Lasting, account.Transit, reservation.Bytes);
        reservation.SetResult();
    }

    /// <summary>A place in the queue for room. Its task completes when the room is reserved.</summary>
    internal sealed class Reservation(MemoryAccount account, long bytes)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public MemoryAccount Account => account;

        public long Bytes => bytes;
    }
}

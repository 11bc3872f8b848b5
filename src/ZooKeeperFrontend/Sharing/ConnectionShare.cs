using System.Net.Sockets;
using Coordination.Engine.Requests;
using Coordination.Engine.Security;
using Coordination.Protocol;
using Coordination.Server.Fairness;
using Coordination.Server.Memory;
using Coordination.ZooKeeperFrontend.Authentication;
using Coordination.ZooKeeperFrontend.Connections;

namespace Coordination.ZooKeeperFrontend.Sharing;

/// <summary>One connection's part of the <see cref="SharedCapacity"/>: its time slices on threads, and its admission to the
/// pipeline.</summary>
/// <remarks>Only the task that reads the connection's requests calls it. A time slice is measured in work and not in time, so that
/// a thread that was preempted does not make its client look busy.</remarks>
internal sealed class ConnectionShare(
    SharedCapacity capacity, ClientChannel channel, ConnectionAuthentication authentication, Socket? socket) : IDisposable
{
    // In small requests: about a fifth of a millisecond.
    private const int Slice = 512;
    private const int BytesPerRequest = 256;
    private const int AlonePerSlice = 8;
    private const int SlowedSlice = 16;
    private const int SlicesPerSecond = 20;
    // What a connection may at least submit after each wait for admission.
    private const int Quantum = 32 << 10;

    private static readonly TimeSpan _slowedPause = TimeSpan.FromSeconds(1) / SlicesPerSecond;
    private static readonly TimeSpan _timeToLogIn = TimeSpan.FromSeconds(5);

    private readonly long _began = capacity.Time.GetTimestamp();
    private Caller? _caller;
    private object? _restrictions;
    private ClientRestriction? _restriction;
    private WriteFlow? _flow;
    // Admitted, but not yet passed to a write.
    private WriteGrant _credit;
    private bool _hasWaitedForCredit;
    private bool _isLight;
    private bool _hasCausedEvents;
    private bool _wasDisconnected;
    private long _lastInput = capacity.Time.GetTimestamp();
    private long _lastSilenceCheck;

    /// <summary>How many more requests the current time slice has.</summary>
    public int Left { get; private set; } = Slice;

    private MemoryAccount Account => channel.Memory.Account;

    private long SessionId => authentication.Caller.SessionId;

    private TimeSpan SessionTimeout => TimeSpan.FromMilliseconds(channel.Session.Tracked.TimeoutMilliseconds);

    // A ping waits behind the requests before it, and a client gives up after two thirds of its timeout without any response. So no
    // delay is longer than this, and one request is carried out after it. A request can meet two delays.
    private TimeSpan MaxDelay => SessionTimeout / 8;

    private bool IsSlowedForMemory =>
        Account.IsSlowed || (_wasDisconnected &= capacity.Disconnected.Find(SessionId) is not null);

    /// <summary>Applies a new login of the client, and new restrictions.</summary>
    public void Refresh()
    {
        if (ReferenceEquals(_caller, authentication.Caller) && _restrictions == capacity.Restrictions.Version)
            return;
        _wasDisconnected |= _caller is null && capacity.Disconnected.Find(SessionId) is not null;
        (_caller, _restrictions) = (authentication.Caller, capacity.Restrictions.Version);
        _restriction = capacity.Restrictions.Find(_caller.SharingIdentities, channel.Remote);
        if (_restriction is not null || _wasDisconnected)
            Left = 0;
        string principal = Principal.Of(_caller.SharingIdentities);
        if (principal == _flow?.Principal.Name)
            return;
        _flow?.Dispose();
        _flow = capacity.Admission.Open(principal, SessionId);
        Account.Principal = principal;
    }

    /// <summary>Notes that input has arrived.</summary>
    /// <param name="hasWaited">Whether the connection had to wait for it.</param>
    public void Received(bool hasWaited)
    {
        _isLight |= hasWaited;
        if (socket is null || !OperatingSystem.IsLinux())
            _lastInput = capacity.Time.GetTimestamp();
    }

    public void Charge(int requests, long bytes)
    {
        // An operator's limit counts requests of any size.
        Left -= requests + (_restriction is null ? (int)Math.Min(Slice, bytes / BytesPerRequest) : 0);
        if (Account.IsSlowed)
            Left = Math.Min(Left, SlowedSlice);
    }

    /// <summary>Charges a request that is carried out and answered alone, such as a sync.</summary>
    /// <remarks>It has system calls of its own, which a time slice of reads shares. It need not wait for anything, so full time
    /// slices of many connections would keep a socket thread for seconds.</remarks>
    public void ChargeAlone() => Charge(0, Slice / AlonePerSlice * BytesPerRequest);

    /// <summary>Whether an operator's block ends the connection at a request. The client can still log in as the
    /// superuser.</summary>
    public bool IsBlockedAt(OperationCode operation)
    {
        if (_restriction is not { Pacer: null } block || (capacity.Time.GetElapsedTime(_began) < _timeToLogIn
            && operation is OperationCode.Auth or OperationCode.Sasl or OperationCode.Ping))
        {
            return false;
        }
        // Longer than the session can last while its client tries the other silos.
        capacity.Restrictions.Block(SessionId, block, 10 * SessionTimeout);
        capacity.Slowed.Note(block.Client, SessionId, SlowReason.Block, TimeSpan.Zero);
        channel.LogClosing($"an operator has blocked {block.Client}");
        return true;
    }

    /// <summary>Waits for the next time slice, and longer if the connection is slowed down.</summary>
    public async ValueTask NextSliceAsync(CancellationToken cancellationToken)
    {
        int slice = _restriction is null ? Slice : Math.Clamp((_restriction.Pacer?.PerSecond ?? 0) / SlicesPerSecond, 1, Slice);
        var delay = _restriction?.Pacer?.Take(slice, MaxDelay) ?? TimeSpan.Zero;
        if (delay > TimeSpan.Zero)
        {
            // The pacer does not count what exceeds the longest delay.
            slice = delay >= MaxDelay - TimeSpan.FromMilliseconds(1) ? 1 : slice;
            capacity.Slowed.Note(_restriction!.Client, SessionId, SlowReason.Limit, delay);
        }
        else if (IsSlowedForMemory)
        {
            (slice, delay) = (Math.Min(slice, SlowedSlice), _slowedPause < MaxDelay ? _slowedPause : MaxDelay);
            // Otherwise the finding of its disconnection explains the delay.
            if (Account.IsSlowed)
                capacity.Slowed.Note(Account.Principal, SessionId, SlowReason.Memory, delay);
        }
        if (delay > TimeSpan.Zero)
        {
            await Task.Delay(delay, capacity.Time, cancellationToken);
            EndIfSilent();
        }
        await capacity.Slices.NextSlice(_isLight && !_hasCausedEvents);
        Left = slice;
        _isLight = false;
        _hasCausedEvents = false;
    }

    /// <summary>Whether a connection must <see cref="Yield"/> before it receives the rest of a request. A request is charged only
    /// when it is complete. If hundreds of connections begin a large one together, a socket thread would copy them all.</summary>
    public static bool NeedsSliceToReceive(int requestLength) =>
        requestLength > Slice * BytesPerRequest && !TimeSliceScheduler.IsInSlice;

    /// <summary>Lets the other connections go first, within a request that takes long.</summary>
    public TimeSliceScheduler.Awaitable Yield() => capacity.Slices.NextSlice();

    /// <summary>Reserves room in the pipeline for a write, if that is possible without waiting.</summary>
    public bool TryAdmit(int requestLength)
    {
        int cost = _flow!.CostOf(requestLength);
        // The predicted cost may have risen during the wait.
        if (_credit.Cost >= cost || _hasWaitedForCredit)
            return true;
        // Writes that have arrived together share a call of the admission.
        bool isBatch = _credit.Flow is not null;
        RefundCredit();
        _credit = capacity.Admission.TryAdmit(_flow, isBatch ? Math.Max(cost, Quantum / 4) : cost) ?? default;
        return _credit.Cost > 0;
    }

    /// <summary>Waits until <see cref="TryAdmit"/> succeeds.</summary>
    public async Task AdmitAsync(int requestLength, CancellationToken cancellationToken)
    {
        if (Left <= 0)
            await NextSliceAsync(cancellationToken);
        int cost = _flow!.CostOf(requestLength);
        // A row frees room for many grants at once, and a connection waits for one at a time. So few sessions need larger ones.
        int quantum = Quantum * 4 / Math.Min(4, 1 + _flow.Principal.Waiting.Count);
        var admission = capacity.Admission;
        var write = admission.Enqueue(_flow, Math.Max(cost, quantum));
        WriteGrant? grant = null;
        for (var wait = MaxDelay; grant is null; wait = MaxDelay / 8)
        {
            await admission.WaitAsync(write, wait, cancellationToken);
            bool givesUp = !KeepsWaiting() || cancellationToken.IsCancellationRequested;
            grant = givesUp ? admission.Withdraw(write) ?? default(WriteGrant) : admission.TryForce(write, cost);
        }
        _credit = grant.Value;
        _hasWaitedForCredit = _credit.Cost > 0;
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Waits until <see cref="ConnectionMemory.TryReserve"/> succeeds, or the connection ends.</summary>
    public async Task ReserveMemoryAsync(int bytes, CancellationToken cancellationToken)
    {
        await channel.Memory.ReserveAsync(bytes, MaxDelay, KeepsWaiting, cancellationToken);
        // The thread pool has ended the wait.
        Left = 0;
    }

    /// <summary>Takes the room that <see cref="TryAdmit"/> has reserved.</summary>
    public WriteGrant TakeGrant(int requestLength)
    {
        var grant = _credit with { Cost = Math.Min(_credit.Cost, _flow!.CostOf(requestLength)) };
        (_credit, _hasWaitedForCredit) = (_credit with { Cost = _credit.Cost - grant.Cost }, false);
        ChargeEvents();
        return grant;
    }

    /// <summary>Gives back the room for which no write has arrived.</summary>
    public void RefundCredit()
    {
        if (_credit.Cost > 0)
            _credit.Refund();
        (_credit, _hasWaitedForCredit) = (default, false);
    }

    public void Dispose()
    {
        RefundCredit();
        _flow?.Dispose();
    }

    // Events are sent in time slices, too. A writer that pays for their bytes, and waits in the same queue as its watchers, cannot
    // cause events faster than this silo sends them. A watcher whose client is slow is not in that queue, and so delays no writer.
    private void ChargeEvents()
    {
        int requests = _flow!.EventBytes / BytesPerRequest;
        if (requests == 0 || _restriction is not null)
            return;
        Left -= requests;
        _hasCausedEvents = true;
    }

    // The client's pings wait behind its delayed request, so the silo's delay must not count as silence.
    private bool KeepsWaiting()
    {
        EndIfSilent();
        if (!channel.IsEnding)
            channel.TouchSession();
        return !channel.IsEnding;
    }

    // Each request that is read keeps the session alive. So the requests that a dead client has left in the socket would keep its
    // locks for as long as the silo delays them. A live client would have sent a ping, unless the socket is full. Then it attaches
    // its session again.
    private void EndIfSilent()
    {
        if (capacity.Time.GetElapsedTime(_lastSilenceCheck) < MaxDelay)
            return;
        _lastSilenceCheck = capacity.Time.GetTimestamp();
        var silence = ClientSocket.MeasureSilence(socket) ?? capacity.Time.GetElapsedTime(_lastInput);
        if (silence <= 2 * SessionTimeout)
            return;
        channel.LogClosing($"its requests are delayed, and it has sent nothing for {silence.TotalSeconds:0} s");
        channel.End();
    }
}

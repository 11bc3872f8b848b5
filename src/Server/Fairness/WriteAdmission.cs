using Coordination.Engine.Requests;
using Coordination.Server.Memory;

namespace Coordination.Server.Fairness;

/// <summary>Decides whose write enters the pipeline next: first among principals, then among their sessions, by cost.</summary>
/// <remarks>The pipeline keeps the order of its requests, so it holds only an <see cref="AdmissionWindow"/>, and the other writes
/// wait in their clients' sockets. The service's own writes do not pass through here: attaching, closing and expiring sessions, and
/// the commands of operators. The lock is taken last, also under the replica's.</remarks>
internal sealed class WriteAdmission(Replica replica, SlowedClients slowed, MemoryLimits limits, TimeProvider time)
{
    private const int MaxExpressCost = 16 << 10;
    // Less than the window, so that many quiet flows cannot keep the others waiting.
    private const long MaxExpressInFlight = AdmissionWindow.Queued / 2;
    // Thousands of small writes, or one large one. Every quiet writer waits behind them.
    private const long MaxForcedOfPrincipal = AdmissionWindow.Queued;
    private const int MinRefundOfIdleFlow = 16 << 10;

    private readonly Lock _lock = new();
    private readonly AdmissionWindow _window = new(time, Math.Min(AdmissionWindow.MaxSize, limits.Log / 2));
    private readonly Dictionary<string, PrincipalFlows> _principals = [];
    // Invariant: it contains each principal with waiting writes once. While the window has room, each first write must yield.
    private readonly FairQueue<PrincipalFlows> _waiting = new();
    private readonly List<PrincipalFlows> _yielding = [];
    private long _expressInFlight;
    private long _forcedInFlight;
    private int _waitingWrites;

    public long WindowSize => _window.Size;

    public int WaitingWrites => Volatile.Read(ref _waitingWrites);

    public WriteFlow Open(string principal, long sessionId)
    {
        lock (_lock)
        {
            if (!_principals.TryGetValue(principal, out var flows))
                _principals.Add(principal, flows = new PrincipalFlows(principal));
            flows.Count++;
            return new WriteFlow(this, flows, sessionId);
        }
    }

    public void Close(WriteFlow flow)
    {
        lock (_lock)
        {
            if (--flow.Principal.Count == 0)
                _principals.Remove(flow.Principal.Name);
        }
    }

    /// <summary>Admits a write at once, if the window has room or the flow has sent little.</summary>
    public WriteGrant? TryAdmit(WriteFlow flow, int cost)
    {
        lock (_lock)
        {
            if (_window.HasRoom && !MustYield(flow, flow.Principal.Waiting.StartOf(flow.Tag)))
                return GrantAtOnce(flow, cost);
            if (cost > MaxExpressCost || _expressInFlight + cost > MaxExpressInFlight || flow.InFlight + flow.Waiting > 0
                || flow.Principal.Waiting.IsAhead(flow.Tag))
            {
                return null;
            }
            flow.Principal.Waiting.Charge(flow.Tag, cost);
            _waiting.Charge(flow.Principal.Tag, cost);
            _expressInFlight += cost;
            return Grant(flow, cost) with { Kind = GrantKind.Express };
        }
    }

    /// <summary>Waits until the flow is admitted.</summary>
    /// <returns>Null after the timeout.</returns>
    public async Task<WriteGrant?> AdmitAsync(WriteFlow flow, int cost, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var write = Enqueue(flow, cost);
        await WaitAsync(write, timeout, cancellationToken);
        if (Withdraw(write) is { } grant)
            return grant;
        cancellationToken.ThrowIfCancellationRequested();
        return null;
    }

    /// <summary>Gives a flow a place in the queue. The caller ends its wait with <see cref="Withdraw"/> or with a successful
    /// <see cref="TryForce"/>.</summary>
    public WaitingWrite Enqueue(WriteFlow flow, int cost)
    {
        var principal = flow.Principal;
        lock (_lock)
        {
            var write = new WaitingWrite(flow, cost, principal.Waiting.StartOf(flow.Tag));
            if (principal.Waiting.Count == 0)
                _waiting.Enqueue(principal, principal.Tag);
            principal.Returning.Remove(flow);
            principal.Waiting.Enqueue(write, flow.Tag);
            principal.Waiting.Charge(flow.Tag, cost);
            flow.Waiting++;
            _waitingWrites++;
            // A long flush frees much room at once. The principal with the most waiting flows would get most of that.
            if (_waiting.Count > 1 && _waitingWrites > _waiting.Count)
                _window.KeepShort();
            GrantWaiting();
            return write;
        }
    }

    /// <summary>Waits for the admission of a write, a timeout or the cancellation. It does not throw.</summary>
    public async Task WaitAsync(WaitingWrite write, TimeSpan timeout, CancellationToken cancellationToken)
    {
        long began = time.GetTimestamp();
        await write.Task.WaitAsync(timeout, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        slowed.Note(write.Flow.Principal.Name, write.Flow.SessionId, SlowReason.Writes, time.GetElapsedTime(began));
    }

    /// <summary>Ends a wait.</summary>
    /// <returns>The grant; null if the write is not admitted yet.</returns>
    public WriteGrant? Withdraw(WaitingWrite write)
    {
        lock (_lock)
        {
            if (write.Task.IsCompleted)
                return new WriteGrant(write.Flow, write.Cost);
            Remove(write);
            return null;
        }
    }

    /// <summary>Admits a waiting write beyond the window, because its client needs a response.</summary>
    /// <remarks>Without a limit, each waiting connection would add a write of any size. Shares would then follow the number of
    /// connections, and quiet writers would wait behind all those writes.</remarks>
    /// <param name="write">The place in the queue.</param>
    /// <param name="cost">The cost of the first request of the flow.</param>
    /// <returns>Null if the write keeps waiting in its place.</returns>
    public WriteGrant? TryForce(WaitingWrite write, int cost)
    {
        var flow = write.Flow;
        var principal = flow.Principal;
        lock (_lock)
        {
            if (write.Task.IsCompleted)
                return new WriteGrant(flow, write.Cost);
            if (principal.ForcedInFlight >= MaxForcedOfPrincipal || _forcedInFlight >= limits.Log / 4)
                return null;
            Remove(write);
            principal.Waiting.Charge(flow.Tag, cost);
            _waiting.Charge(principal.Tag, cost);
            principal.ForcedInFlight += cost;
            _forcedInFlight += cost;
            return Grant(flow, cost) with { Kind = GrantKind.Forced };
        }
    }

    public void Complete(in WriteGrant grant, in WriteOutcome outcome)
    {
        long events = outcome.Results.IsEmpty ? 0 : replica.EventsOfLastEntry;
        Release(grant, WriteCost.HiddenIn(outcome, events), WriteCost.EventBytesOf(outcome, events));
    }

    public void Release(in WriteGrant grant, int hiddenCost, int eventBytes = 0)
    {
        var flow = grant.Flow!;
        lock (_lock)
        {
            flow.HiddenCost = Predict(flow.HiddenCost, hiddenCost);
            flow.EventBytes = Predict(flow.EventBytes, eventBytes);
            flow.HasCompleted = true;
            _window.Release(grant.Cost);
            End(grant);
        }
    }

    public void Refund(in WriteGrant grant)
    {
        var flow = grant.Flow!;
        lock (_lock)
        {
            flow.Tag.Finish -= grant.Cost;
            flow.Principal.Tag.Finish -= grant.Cost;
            if (grant.Cost >= MinRefundOfIdleFlow)
                flow.Principal.Returning.Remove(flow);
            _window.Refund(grant.Cost);
            End(grant);
        }
    }

    // A prediction falls slowly, so that cheap writes between expensive ones do not hide them.
    private static int Predict(int predicted, int actual) => Math.Max(actual, predicted - (predicted / 8) - 1);

    // One row frees room for many grants, but a flow waits for one at a time. With few flows, each would get one grant for each
    // row, and its share would follow the size of its writes. So the room stays free for a flow that has received much less and is
    // about to ask again. That lasts at most until its grant is completed, so that a slow flow sets no pace.
    private static bool MustYield(WriteFlow flow, long start)
    {
        if (flow.Principal.Returning.Count == 0)
            return false;
        foreach (var other in flow.Principal.Returning)
        {
            if (other != flow && other.Tag.Finish + FairQueue<WaitingWrite>.Credit < start)
                return true;
        }
        return false;
    }

    private void Remove(WaitingWrite write)
    {
        write.IsWithdrawn = true;
        write.Flow.Waiting--;
        write.Flow.Tag.Finish -= write.Cost;
        _waitingWrites--;
    }

    private void End(in WriteGrant grant)
    {
        var flow = grant.Flow!;
        flow.InFlight -= grant.Cost;
        flow.InFlightSinceWait -= grant.Cost;
        if (flow.InFlightSinceWait <= 0)
            flow.Principal.Returning.Remove(flow);
        if (grant.Kind == GrantKind.Express)
            _expressInFlight -= grant.Cost;
        if (grant.Kind == GrantKind.Forced)
        {
            flow.Principal.ForcedInFlight -= grant.Cost;
            _forcedInFlight -= grant.Cost;
        }
        GrantWaiting();
    }

    // Room that no other flow wants is free of charge.
    private WriteGrant GrantAtOnce(WriteFlow flow, int cost)
    {
        var grant = Grant(flow, cost);
        if (flow.Principal.Returning.Count > 0)
        {
            flow.Principal.Waiting.Serve(flow.Tag, cost);
            GrantWaiting();
        }
        return grant;
    }

    private WriteGrant Grant(WriteFlow flow, int cost)
    {
        flow.InFlight += cost;
        _window.Admit(cost);
        return new WriteGrant(flow, cost);
    }

    private void GrantWaiting()
    {
        while (_waiting.Count > 0 && _window.HasRoom)
        {
            var principal = _waiting.Dequeue();
            if (!TryGrantFirst(principal))
                _yielding.Add(principal);
            else if (principal.Waiting.Count > 0)
                _waiting.Enqueue(principal, principal.Tag);
        }
        if (_yielding.Count == 0)
            return;
        foreach (var principal in _yielding)
            _waiting.Enqueue(principal, principal.Tag);
        _yielding.Clear();
    }

    // Returns false if the first write must yield, and stays in the queue.
    private bool TryGrantFirst(PrincipalFlows principal)
    {
        if (principal.Waiting.TryPeek(out var first) && !first.IsWithdrawn && MustYield(first.Flow, first.Start))
            return false;
        var write = principal.Waiting.Dequeue();
        if (write.IsWithdrawn)
            return true;
        _waiting.Charge(principal.Tag, write.Cost);
        write.Flow.Waiting--;
        _waitingWrites--;
        if (write.Flow.Waiting == 0)
            principal.Returning.Add(write.Flow);
        Grant(write.Flow, write.Cost);
        write.Flow.InFlightSinceWait = write.Flow.InFlight;
        write.SetResult();
        return true;
    }
}

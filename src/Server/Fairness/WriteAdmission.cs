using Coordination.Engine.Requests;

namespace Coordination.Server.Fairness;

/// <summary>Decides whose write enters the pipeline next: first among principals, then among their sessions, by cost.</summary>
/// <remarks>The pipeline keeps the order of its requests, so it holds only an <see cref="AdmissionWindow"/>, and the other writes
/// wait in their clients' sockets. The service's own writes do not pass through here: attaching, closing and expiring sessions, and
/// the commands of operators. The lock is taken last, also under the replica's.</remarks>
internal sealed class WriteAdmission(Replica replica, SlowedClients slowed, TimeProvider time)
{
    private const int MaxExpressCost = 16 << 10;
    // Less than the window, so that many quiet flows cannot keep the others waiting.
    private const long MaxExpressInFlight = AdmissionWindow.Queued / 2;

    private readonly Lock _lock = new();
    private readonly AdmissionWindow _window = new(time);
    private readonly Dictionary<string, PrincipalFlows> _principals = [];
    // Invariant: it contains each principal with waiting writes once, and is empty while the window has room.
    private readonly FairQueue<PrincipalFlows> _waiting = new();
    private long _expressInFlight;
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
            if (_window.HasRoom)
                return Grant(flow, cost);
            if (cost > MaxExpressCost || _expressInFlight + cost > MaxExpressInFlight || flow.InFlight + flow.Waiting > 0
                || flow.Principal.Waiting.IsAhead(flow.Tag))
            {
                return null;
            }
            flow.Principal.Waiting.Charge(flow.Tag, cost);
            _waiting.Charge(flow.Principal.Tag, cost);
            _expressInFlight += cost;
            return Grant(flow, cost) with { IsExpress = true };
        }
    }

    /// <summary>Waits for the flow's turn.</summary>
    /// <returns>Null after the timeout.</returns>
    public async Task<WriteGrant?> AdmitAsync(WriteFlow flow, int cost, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var write = new WaitingWrite(flow, cost);
        long began = time.GetTimestamp();
        Enqueue(write);
        await write.Task.WaitAsync(timeout, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        slowed.Note(flow.Principal.Name, flow.SessionId, SlowReason.Writes, time.GetElapsedTime(began));
        lock (_lock)
        {
            if (write.Task.IsCompleted)
                return new WriteGrant(flow, cost);
            write.IsWithdrawn = true;
            flow.Waiting--;
            _waitingWrites--;
            flow.Tag.Finish -= cost;
        }
        cancellationToken.ThrowIfCancellationRequested();
        return null;
    }

    /// <summary>Admits a write beyond the window, because its client needs a response.</summary>
    public WriteGrant Force(WriteFlow flow, int cost)
    {
        lock (_lock)
        {
            flow.Principal.Waiting.Charge(flow.Tag, cost);
            _waiting.Charge(flow.Principal.Tag, cost);
            return Grant(flow, cost);
        }
    }

    public void Complete(in WriteGrant grant, in WriteOutcome outcome) =>
        Release(grant, WriteCost.HiddenIn(outcome, outcome.Results.IsEmpty ? 0 : replica.EventsOfLastEntry));

    public void Release(in WriteGrant grant, int hiddenCost)
    {
        var flow = grant.Flow!;
        lock (_lock)
        {
            // It falls slowly, so that cheap writes between expensive ones do not hide them.
            flow.HiddenCost = Math.Max(hiddenCost, flow.HiddenCost - (flow.HiddenCost / 8) - 1);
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
            _window.Refund(grant.Cost);
            End(grant);
        }
    }

    private void Enqueue(WaitingWrite write)
    {
        var (flow, principal) = (write.Flow, write.Flow.Principal);
        lock (_lock)
        {
            if (principal.Waiting.Count == 0)
                _waiting.Enqueue(principal, principal.Tag);
            principal.Waiting.Enqueue(write, flow.Tag);
            principal.Waiting.Charge(flow.Tag, write.Cost);
            flow.Waiting++;
            _waitingWrites++;
            GrantWaiting();
        }
    }

    private void End(in WriteGrant grant)
    {
        grant.Flow!.InFlight -= grant.Cost;
        _expressInFlight -= grant.IsExpress ? grant.Cost : 0;
        GrantWaiting();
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
            if (principal.Waiting.Dequeue() is { IsWithdrawn: false } write)
            {
                _waiting.Charge(principal.Tag, write.Cost);
                write.Flow.Waiting--;
                _waitingWrites--;
                Grant(write.Flow, write.Cost);
                write.SetResult();
            }
            if (principal.Waiting.Count > 0)
                _waiting.Enqueue(principal, principal.Tag);
        }
    }
}

using Coordination.Server.Fairness;

namespace Coordination.Server.Memory;

/// <summary>The large requests and responses that wait for room, and the room that each application holds.</summary>
/// <remarks>A reservation has two places: in the fair queue of all, and among those of its application. It stays in both until it
/// is first there, even if it has been granted or cancelled. Guarded by the lock of the budget.</remarks>
internal sealed class ReservationQueue
{
    private readonly FairQueue<MemoryBudget.Reservation> _all = new();
    // The applications that have waited since the queue was last empty.
    private readonly Dictionary<string, Application> _waiting = [];
    private readonly Dictionary<string, long> _held = [];
    // The applications whose first reservation may be their only use of room.
    private readonly Queue<Application> _unserved = [];

    public bool IsEmpty => _all.Count == 0;

    /// <summary>Notes a change of an account's <see cref="MemoryAccount.LargeTransit"/>.</summary>
    public void Count(MemoryAccount account, long change)
    {
        if (change == 0)
            return;
        string principal = account.ChargedPrincipal ?? account.Principal;
        account.ChargedPrincipal = account.LargeTransit == 0 ? null : principal;
        long held = _held.GetValueOrDefault(principal) + change;
        if (held == 0)
            _held.Remove(principal);
        else
            _held[principal] = held;
        if (change < 0 && _waiting.TryGetValue(principal, out var application))
            MarkUnserved(application);
    }

    public void Add(MemoryBudget.Reservation reservation)
    {
        if (!_waiting.TryGetValue(reservation.Account.Principal, out var application))
        {
            application = new Application();
            _waiting.Add(reservation.Account.Principal, application);
        }
        _all.Enqueue(reservation, application.Tag);
        _all.Charge(application.Tag, reservation.Bytes);
        application.Reservations.Enqueue(reservation);
        MarkUnserved(application);
    }

    /// <summary>Returns the reservation whose turn it is. Applications take turns by bytes.</summary>
    public MemoryBudget.Reservation? FindNext()
    {
        while (_all.TryPeek(out var next))
        {
            if (!next.Task.IsCompleted)
                return next;
            _all.Dequeue();
        }
        _waiting.Clear();
        _unserved.Clear();
        return null;
    }

    /// <summary>Returns the first reservation of an application that holds no other room.</summary>
    /// <param name="maxBytes">A larger one waits for its turn.</param>
    public MemoryBudget.Reservation? FindUnserved(long maxBytes)
    {
        while (_unserved.TryPeek(out var application))
        {
            var reservations = application.Reservations;
            while (reservations.TryPeek(out var ended) && ended.Task.IsCompleted)
                reservations.Dequeue();
            if (reservations.TryPeek(out var first) && first.Bytes <= maxBytes && IsAlone(first.Account))
                return first;
            _unserved.Dequeue();
            application.IsMarked = false;
        }
        return null;
    }

    // Whether no other account of the same application holds room.
    private bool IsAlone(MemoryAccount account) =>
        _held.GetValueOrDefault(account.Principal) == (account.ChargedPrincipal == account.Principal ? account.LargeTransit : 0);

    private void MarkUnserved(Application application)
    {
        if (application.IsMarked)
            return;
        application.IsMarked = true;
        _unserved.Enqueue(application);
    }

    private sealed class Application
    {
        public FairTag Tag { get; } = new();

        public Queue<MemoryBudget.Reservation> Reservations { get; } = [];

        public bool IsMarked { get; set; }
    }
}

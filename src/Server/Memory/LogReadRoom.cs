using Coordination.Storage;

namespace Coordination.Server.Memory;

/// <summary>The part of the <see cref="MemoryBudget"/> for clients that read the log: replays of change streams, and the history.
/// </summary>
/// <remarks>
/// <para>Readers get a quarter of the budget, and wait only for each other. Applications take turns. One that holds little need not
/// wait for the others, as long as all together stay within three eighths. Work that has begun gets a further sixteenth.</para>
/// <para>A reader learns from the log how much it needs, so it waits for more while it holds some. All could then wait for each
/// other. So one reader at a time has an overdraft, with which it never waits. It has limits of its own. If it is slow, the others
/// give up after <see cref="MaxWait"/>, which frees their memory.</para>
/// </remarks>
/// <param name="limit">Returns the limit of the budget.</param>
internal sealed class LogReadRoom(Func<long> limit)
{
    /// <summary>What an application can hold without waiting for others.</summary>
    public const long Allowance = 8 << 20;

    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Application> _applications = [];
    // The applications with waiting readers, the next one first.
    private readonly LinkedList<Application> _rotation = [];
    private Lease? _overdrawn;
    private long _needed;
    private long _optional;

    public long Bytes => Volatile.Read(ref _needed) + Volatile.Read(ref _optional);

    public bool HasWaiters => _rotation.Count > 0;

    private MemoryShares Shares => new(limit());

    public Lease Open(string principal)
    {
        lock (_lock)
        {
            if (!_applications.TryGetValue(principal, out var application))
            {
                application = new Application(principal);
                _applications.Add(principal, application);
            }
            application.Leases++;
            return new Lease(this, application);
        }
    }

    private bool TryGrant(Lease lease, long bytes, bool hasBegun)
    {
        bool holdsLittle = lease.Application.Bytes + (hasBegun ? 0 : bytes) <= Allowance;
        var shares = Shares;
        long max = holdsLittle ? shares.SmallLogReads : shares.LogReads;
        if (hasBegun)
            max += shares.LogReadHeadroom;
        if (_needed + bytes > max && _overdrawn != lease)
        {
            if (_overdrawn is not null || _needed - lease.Bytes > shares.MaxLogReads)
                return false;
            _overdrawn = lease;
        }
        Count(lease, bytes);
        return true;
    }

    private void Count(Lease lease, long bytes)
    {
        lease.Bytes += bytes;
        lease.Application.Bytes += bytes;
        _needed += bytes;
        Engine.Invariant.Check(lease.Bytes >= 0, "a reader of the log has released more memory than it held");
    }

    private void GrantWaiting()
    {
        if (_needed <= Shares.LogReads || _overdrawn?.Bytes == 0)
            _overdrawn = null;
        var place = _rotation.First;
        while (place is not null)
        {
            var next = place.Next;
            var waiter = place.Value.Waiters.First!;
            bool isGranted = TryGrant(waiter.Value.Lease, waiter.Value.Bytes, waiter.Value.HasBegun);
            if (isGranted)
            {
                Remove(waiter);
                waiter.Value.SetResult();
                next ??= place.List is null ? null : place;
            }
            place = next;
        }
    }

    // Also moves the waiter's application behind the others.
    private void Remove(LinkedListNode<Waiter> waiter)
    {
        var application = waiter.Value.Lease.Application;
        application.Waiters.Remove(waiter);
        _rotation.Remove(application.Place);
        if (application.Waiters.Count > 0)
            _rotation.AddLast(application.Place);
    }

    private async ValueTask ReserveAsync(Lease lease, long bytes, bool hasBegun, CancellationToken cancellationToken)
    {
        var waiters = lease.Application.Waiters;
        LinkedListNode<Waiter> waiter;
        lock (_lock)
        {
            bool isNext = hasBegun || waiters.Count == 0 || _overdrawn == lease;
            bool isGranted = bytes == 0 || (isNext && TryGrant(lease, bytes, hasBegun));
            if (isGranted)
                return;
            if (waiters.Count == 0)
                _rotation.AddLast(lease.Application.Place);
            var added = new Waiter(lease, bytes, hasBegun);
            waiter = hasBegun ? waiters.AddFirst(added) : waiters.AddLast(added);
        }
        await waiter.Value.Task.WaitAsync(MaxWait, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            if (waiter.Value.Task.IsCompleted)
                return;
            Remove(waiter);
            GrantWaiting();
        }
        cancellationToken.ThrowIfCancellationRequested();
        throw new LogUnavailableException(
            $"other readers of the log hold {Bytes >> 20} MB, and no {bytes >> 10} kB became free in {MaxWait.TotalSeconds} s");
    }

    /// <summary>The memory of one reader, which makes one call at a time.</summary>
    internal sealed class Lease(LogReadRoom room, Application application) : IDisposable
    {
        private long _optional;

        internal Application Application => application;

        internal long Bytes { get; set; }

        /// <summary>Waits for the memory of a new piece of work, after the other readers of the application.</summary>
        /// <exception cref="LogUnavailableException">The wait was too long.</exception>
        public ValueTask ReserveAsync(long bytes, CancellationToken cancellationToken) =>
            room.ReserveAsync(this, bytes, hasBegun: false, cancellationToken);

        /// <summary>Waits for more memory for work that has begun. That goes first, because its end frees memory.</summary>
        /// <inheritdoc cref="ReserveAsync" path="/exception"/>
        public ValueTask GrowAsync(long bytes, CancellationToken cancellationToken) =>
            room.ReserveAsync(this, bytes, hasBegun: true, cancellationToken);

        /// <summary>Counts memory that was allocated under another lease.</summary>
        public void Adopt(long bytes)
        {
            lock (room._lock)
                room.Count(this, bytes);
        }

        public void Release(long bytes)
        {
            lock (room._lock)
            {
                room.Count(this, -bytes);
                room.GrantWaiting();
            }
        }

        /// <summary>Sets the amount of memory that the reader could do without. All readers get an eighth of the budget for it.
        /// </summary>
        public bool TrySetOptional(long bytes)
        {
            lock (room._lock)
            {
                long total = room._optional - _optional + bytes;
                if (bytes > _optional && total > room.Shares.OptionalLogReads)
                    return false;
                room._optional = total;
                _optional = bytes;
                return true;
            }
        }

        public void Dispose()
        {
            lock (room._lock)
            {
                TrySetOptional(0);
                Release(Bytes);
                application.Leases--;
                if (application.Leases == 0)
                    room._applications.Remove(application.Principal);
            }
        }
    }

    internal sealed class Application(string principal)
    {
        public string Principal => principal;

        public LinkedListNode<Application> Place => field ??= new LinkedListNode<Application>(this);

        public LinkedList<Waiter> Waiters { get; } = [];

        public int Leases { get; set; }

        public long Bytes { get; set; }
    }

    internal sealed class Waiter(Lease lease, long bytes, bool hasBegun)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public Lease Lease => lease;

        public bool HasBegun => hasBegun;

        public long Bytes => bytes;
    }
}

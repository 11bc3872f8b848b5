using System.Runtime.CompilerServices;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Orleans;

namespace Coordination.Grains;

/// <summary>A client's session with the grains. It keeps track of the highest zxid that the client has seen, so that reads include
/// the client's own writes and never go back, whichever silos the grains are on.</summary>
/// <remarks>Thread-safe. All threads share the highest zxid.</remarks>
public sealed class GrainSession
{
    private const int MaxAttachAttempts = 3;

    private readonly CounterCalls _counters = new(TimeProvider.System);
    private readonly IGrainFactory _grains;
    private readonly SessionOpening _opening;
    private readonly ConditionalWeakTable<IZnodeObserver, SeeingObserver> _observers = [];
    private SessionTicket _ticket;
    // Null as long as the session's grain has responded in time.
    private volatile ISessionRouteGrain? _route;
    private volatile Task _attaching = Task.CompletedTask;

    /// <summary>Continues an open session.</summary>
    /// <param name="grains">The grain factory.</param>
    /// <param name="ticket">The ticket of the session.</param>
    /// <param name="opening">The timeout, credentials and name to attach the session with; null for its current timeout, no
    /// credentials and the default name.</param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public GrainSession(IGrainFactory grains, SessionTicket ticket, SessionOpening? opening = null)
    {
        _grains = grains;
        _ticket = ticket;
        _opening = WithName(opening ?? new SessionOpening(ticket.TimeoutMilliseconds));
    }

    /// <summary>The ticket of the session, with the highest zxid seen so far.</summary>
    public SessionTicket Ticket => Volatile.Read(ref _ticket);

    /// <summary>The ticket for a write. Reads have no use for the name, and do not send it.</summary>
    private SessionTicket NamedTicket => Ticket with { ClientName = _opening.ClientName };

    private ISessionGrain Grain => _grains.GetGrain<ISessionGrain>(Ticket.SessionId);

    // A healthy silo responds much sooner, and the rest of the timeout is enough to find another.
    private TimeSpan Patience => TimeSpan.FromMilliseconds(Math.Clamp(Ticket.TimeoutMilliseconds / 10, 100, 2000));

    private ISequencerGrain Sequencer => _grains.GetGrain<ISequencerGrain>(0);

    /// <summary>Opens a session.</summary>
    /// <param name="grains">The grain factory.</param>
    /// <param name="id">The session id: not 0, and not that of an open session.</param>
    /// <param name="opening">The timeout, credentials and name, also for later attachments.</param>
    /// <exception cref="ZnodeException">A session with that id exists already, or the write failed.</exception>
    /// <exception cref="ArgumentException">The factory belongs to a cluster without Coordination's silos, or the name is
    /// invalid.</exception>
    public static async Task<GrainSession> OpenAsync(IGrainFactory grains, long id, SessionOpening opening)
    {
        opening = WithName(opening);
        var grain = ForeignCluster.Explain(grains, () => grains.GetGrain<ISessionGrain>(id));
        return new(grains, await grain.OpenAsync(opening).ConfigureAwait(false), opening);
    }

    /// <summary>Gets a znode to be used by this session.</summary>
    /// <param name="path">The absolute path.</param>
    public SessionZnode Znode(string path) => new(this, _grains.GetGrain<IZnodeGrain>(path));

    /// <summary>Reports a zxid that the client has learned by other means than this session. Later reads are as of that zxid or a
    /// higher one.</summary>
    /// <param name="zxid">The zxid. It has no effect if the session has seen a higher one.</param>
    public void Saw(long zxid)
    {
        for (var ticket = Ticket; zxid > ticket.Seen; ticket = Ticket)
            Interlocked.CompareExchange(ref _ticket, ticket with { Seen = zxid }, ticket);
    }

    /// <summary>Makes later reads include every write that was acknowledged to any client before this call; ZooKeeper's
    /// sync.</summary>
    /// <exception cref="ZnodeException">CONNECTIONLOSS: the log cannot be read now.</exception>
    public async Task SyncAsync() => Saw(await Sequencer.GetLastZxidAsync().ConfigureAwait(false));

    /// <summary>Takes a block of numbers from a named counter, like <see cref="ISequencerGrain.TakeAsync(string, int)"/>.</summary>
    /// <remarks>If a silo fails or does not respond, the call is repeated for up to 30 seconds, which can leave blocks unused. All
    /// applications of a cluster share the counters, which have no ACL.</remarks>
    /// <exception cref="ArgumentException">The name or the count is out of bounds.</exception>
    /// <exception cref="ZnodeException">A silo has rejected the call, or CONNECTIONLOSS: no attempt has succeeded.</exception>
    public async Task<NumberBlock> TakeNumbersAsync(string counter, int count)
    {
        var block = await _counters.RepeatAsync(
            counter, _ => _counters.TakeAsync(Sequencer, counter, count, () => Task.FromResult(NamedTicket)),
            CancellationToken.None).ConfigureAwait(false);
        Saw(block.Zxid);
        return block;
    }

    /// <summary>Applies all operations with one zxid, or none, like <see cref="IMultiGrain.CommitAsync"/>.</summary>
    /// <exception cref="ZnodeException">None was applied.</exception>
    public Task<CommittedMulti> CommitAsync(params ZnodeOperation[] operations) => WriteAsync(
        ticket => _grains.GetGrain<IMultiGrain>(0).CommitAsync(operations, ticket), static multi => multi.Zxid);

    /// <summary>Keeps the session alive. Call it several times per session timeout. If the silo that owns the session is gone or
    /// does not respond, it attaches the session to another.</summary>
    /// <returns>Whether the session is still open. If not, its ephemeral znodes are deleted.</returns>
    /// <exception cref="ZnodeException">The write failed. CONNECTIONLOSS: the state of the session is unknown; try again, because
    /// the session timeout continues.</exception>
    public async Task<bool> KeepAliveAsync()
    {
        HeartbeatName.Send(_opening.ClientName!);
        var usual = Hedging.Observe(KeepAliveAsUsualAsync());
        await ((Task)usual).WaitAsync(Patience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return usual.IsCompletedSuccessfully
            || usual.Exception?.InnerException is ZnodeException { Code: ErrorCode.AuthFailed or ErrorCode.NoAuth }
            ? await usual.ConfigureAwait(false)
            : await KeepAliveElsewhereAsync(usual).ConfigureAwait(false);
    }

    /// <summary>Attaches the session to this client again, and detaches it from any other.</summary>
    /// <returns>Whether the session is still open.</returns>
    /// <exception cref="ZnodeException">The write failed.</exception>
    public Task<bool> AttachAsync() => AttachAsync(_route, _opening);

    /// <summary>Closes the session and deletes its ephemeral znodes in one zxid.</summary>
    /// <exception cref="ZnodeException">The session was attached to another client, or the write failed.</exception>
    public async Task CloseAsync()
    {
        var ticket = Ticket;
        SessionProof.Send(ticket.Password);
        await (_route?.CloseAsync(ticket) ?? Grain.CloseAsync(ticket.AttachZxid)).ConfigureAwait(false);
    }

    /// <summary>Gets the reference by which grains call an observer of this client. It is valid while the observer and the session
    /// are referenced.</summary>
    internal IZnodeObserver ReferenceTo(IZnodeObserver observer) =>
        _observers.GetValue(observer, key => new SeeingObserver(this, key, _grains)).Reference;

    /// <summary>Writes, and writes again if only this object has moved the session meanwhile. SESSIONMOVED applies nothing.
    /// </summary>
    internal async Task<T> WriteAsync<T>(Func<SessionTicket, Task<T>> call, Func<T, long> zxidOf)
    {
        for (int attempt = 0; ; attempt++)
        {
            var ticket = NamedTicket;
            try
            {
                return await CallAsync(call, zxidOf, ticket).ConfigureAwait(false);
            }
            catch (ZnodeException error) when (error.Code == ErrorCode.SessionMoved && attempt < MaxAttachAttempts)
            {
                if (Ticket.AttachZxid == ticket.AttachZxid)
                    await _attaching.WaitAsync(3 * Patience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (Ticket.AttachZxid == ticket.AttachZxid)
                    throw;
            }
        }
    }

    internal async Task<T> CallAsync<T>(Func<SessionTicket, Task<T>> call, Func<T, long> zxidOf, SessionTicket? ticket = null)
    {
        try
        {
            var response = await call(ticket ?? Ticket).ConfigureAwait(false);
            Saw(zxidOf(response));
            return response;
        }
        catch (ZnodeException error)
        {
            // An error also reveals state: that the znode does not exist, or has another version.
            Saw(error.Zxid);
            throw;
        }
    }

    // A late response must not replace an attachment that was made meanwhile.
    private async Task<bool> KeepAliveAsUsualAsync()
    {
        var (ticket, route) = (Ticket, _route);
        SessionProof.Send(ticket.Password);
        SeenZxid.Send(ticket.Seen);
        long? seen = route is null ? null : await route.PingAsync(ticket).ConfigureAwait(false);
        bool isOwned = route is null ? await Grain.PingAsync(ticket.AttachZxid).ConfigureAwait(false) : seen is null;
        return isOwned || Ticket.AttachZxid != ticket.AttachZxid
            || await AttachAsync(route, _opening with { Seen = seen ?? _opening.Seen }).ConfigureAwait(false);
    }

    // Only the pings overlap. An attachment names the zxid that its silo had, so that it fails if it arrives after another. With a
    // slow log, that other one is often an earlier attempt, which has then kept the session alive.
    private async Task<bool> KeepAliveElsewhereAsync(Task<bool> usual)
    {
        using var timeout = new CancellationTokenSource(Math.Max(Ticket.TimeoutMilliseconds, 1000));
        List<Task<bool>> attempts = [usual];
        while (attempts.Count <= MaxAttachAttempts && !timeout.IsCancellationRequested)
        {
            attempts.Add(Hedging.Observe(AttemptAsync()));
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token);
            patience.CancelAfter(attempts.Count > MaxAttachAttempts ? Timeout.InfiniteTimeSpan : 3 * Patience);
            while (!patience.IsCancellationRequested && !attempts[^1].IsCompleted && FindResult() is null)
            {
                Task any = Task.WhenAny([attempts[^1], .. attempts.Where(static attempt => !attempt.IsCompleted)]);
                if (FindResult() is null)
                    await any.WaitAsync(patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            if (FindResult() is { } isOpen)
                return isOpen;
        }
        throw new ZnodeException(
            ErrorCode.ConnectionLoss, $"session 0x{Ticket.SessionId:x}", 0,
            attempts.FindLast(static attempt => attempt.IsFaulted)?.Exception!.InnerException
                ?? new TimeoutException("no silo has responded within the session timeout"));

        bool? FindResult() => attempts.Find(static attempt => attempt.IsCompletedSuccessfully)?.Result;

        async Task<bool> AttemptAsync()
        {
            var (route, seen) = await Hedging.FirstAsync(PingAnyAsync, timeout.Token).ConfigureAwait(false);
            if (usual.IsCompletedSuccessfully)
                return await usual.ConfigureAwait(false);
            if (seen is not null)
                return await AttachAsync(route, _opening with { Seen = seen }).ConfigureAwait(false);
            _route = route;
            return true;
        }

        async Task<(ISessionRouteGrain, long?)> PingAnyAsync()
        {
            var route = _grains.GetGrain<ISessionRouteGrain>(Random.Shared.NextInt64());
            return (route, await route.PingAsync(Ticket).ConfigureAwait(false));
        }
    }

    private Task<bool> AttachAsync(ISessionRouteGrain? route, SessionOpening opening)
    {
        var attaching = AdoptAsync();
        _attaching = attaching;
        return attaching;

        async Task<bool> AdoptAsync()
        {
            byte[] password = Ticket.Password;
            SeenZxid.Send(Ticket.Seen);
            var call = route?.AttachAsync(Ticket.SessionId, password, opening) ?? Grain.AttachAsync(password, opening);
            if (await call.ConfigureAwait(false) is not { } attached)
                return false;
            for (var ticket = Ticket; attached.AttachZxid > ticket.AttachZxid; ticket = Ticket)
            {
                _route = route;
                Interlocked.CompareExchange(ref _ticket, attached with { Seen = Math.Max(attached.Seen, ticket.Seen) }, ticket);
            }
            return true;
        }
    }

    private static SessionOpening WithName(SessionOpening opening)
    {
        string name = opening.ClientName ?? ClientNames.Default;
        ClientNames.Validate(name, nameof(opening));
        return opening with { ClientName = name };
    }
}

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
    private readonly IGrainFactory _grains;
    private readonly SessionOpening _opening;
    private readonly ConditionalWeakTable<IZnodeObserver, SeeingObserver> _observers = [];
    private SessionTicket _ticket;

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
    internal SessionTicket NamedTicket => Ticket with { ClientName = _opening.ClientName };

    private ISessionGrain Grain => _grains.GetGrain<ISessionGrain>(Ticket.SessionId);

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

    /// <summary>Takes a block of numbers from a named counter, like <see cref="ISequencerGrain.TakeAsync"/>.</summary>
    /// <exception cref="ArgumentException">The name or the count is out of bounds.</exception>
    /// <exception cref="ZnodeException">The write failed.</exception>
    public async Task<NumberBlock> TakeNumbersAsync(string counter, int count)
    {
        var block = await Sequencer.TakeAsync(counter, count).ConfigureAwait(false);
        Saw(block.Zxid);
        return block;
    }

    /// <summary>Keeps the session alive. Call it several times per session timeout. If the silo that owned the session is gone, it
    /// attaches the session again.</summary>
    /// <returns>Whether the session is still open. If not, its ephemeral znodes are deleted.</returns>
    /// <exception cref="ZnodeException">The write failed. CONNECTIONLOSS: the state of the session is unknown; try again, because
    /// the session timeout continues.</exception>
    public async Task<bool> KeepAliveAsync()
    {
        var ticket = Ticket;
        SessionProof.Send(ticket.Password);
        HeartbeatName.Send(_opening.ClientName!);
        return await Grain.PingAsync(ticket.AttachZxid).ConfigureAwait(false) || await AttachAsync().ConfigureAwait(false);
    }

    /// <summary>Attaches the session to this client again, and detaches it from any other.</summary>
    /// <returns>Whether the session is still open.</returns>
    /// <exception cref="ZnodeException">The write failed.</exception>
    public async Task<bool> AttachAsync()
    {
        var attached = await Grain.AttachAsync(Ticket.Password, _opening).ConfigureAwait(false);
        if (attached is null)
            return false;
        for (var ticket = Ticket; attached.AttachZxid > ticket.AttachZxid; ticket = Ticket)
            Interlocked.CompareExchange(ref _ticket, attached with { Seen = Math.Max(attached.Seen, ticket.Seen) }, ticket);
        return true;
    }

    /// <summary>Closes the session and deletes its ephemeral znodes in one zxid.</summary>
    /// <exception cref="ZnodeException">The session was attached to another client, or the write failed.</exception>
    public async Task CloseAsync()
    {
        var ticket = Ticket;
        SessionProof.Send(ticket.Password);
        await Grain.CloseAsync(ticket.AttachZxid).ConfigureAwait(false);
    }

    /// <summary>Gets the reference by which grains call an observer of this client. It is valid while the observer and the session
    /// are referenced.</summary>
    internal IZnodeObserver ReferenceTo(IZnodeObserver observer) =>
        _observers.GetValue(observer, key => new SeeingObserver(this, key, _grains)).Reference;

    private static SessionOpening WithName(SessionOpening opening)
    {
        string name = opening.ClientName ?? ClientNames.Default;
        ClientNames.Validate(name, nameof(opening));
        return opening with { ClientName = name };
    }
}

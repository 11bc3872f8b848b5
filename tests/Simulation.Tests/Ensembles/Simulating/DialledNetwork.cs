using Coordination.Consensus;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Servers;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>A network in which several servers can have one id. Messages need a connection, which a server opens by dialling an
/// address, and which both sides must accept.</summary>
internal sealed class DialledNetwork(World world) : Network(world)
{
    private const int DialInterval = 500;

    private readonly List<SimulatedServer> _machines = [];
    // One for each direction of a connection, the newest last.
    private readonly List<Link> _links = [];

    public override void Connect(SimulatedServer server)
    {
        if (_machines.Contains(server))
        {
            server.After(0, _ => Dial(server));
            return;
        }
        _machines.Add(server);
        KeepDialling(server);
    }

    /// <summary>Connects two running servers without a handshake.</summary>
    public void Join(SimulatedServer one, SimulatedServer other)
    {
        foreach (var link in (Link[])[new(one, other), new(other, one)])
        {
            _links.Add(link);
            link.From.After(0, member => member.Connected(link.Peer));
        }
    }

    public override void Disconnect(SimulatedServer closing) => Close(link => link.From == closing || link.To == closing);

    public override void Reject(SimulatedServer server, MemberId peer) =>
        Close(link => (link.From == server && link.Peer == peer) || (link.To == server && link.From.Id == peer));

    public override bool IsConnected(SimulatedServer server, MemberId peer) => FindRecipient(server, peer) is not null;

    protected override SimulatedServer? FindRecipient(SimulatedServer sender, MemberId to) => _links.FindLast(
        link => link.From == sender && link.IsOpen && (link.Peer == to || link.Peer with { Folder = 0 } == to))?.To;

    protected override bool CanTransfer(SimulatedServer sender, MemberId to) =>
        Reach(sender, sender.Member!.Addresses.FindConnected(to.Server))?.Id == to;

    private bool Greet(SimulatedServer caller, SimulatedServer called, int dialled)
    {
        var first = caller.Screen;
        var second = called.Screen;
        var answering = new NewPeer(called.Id, second?.Introduce(), dialled);
        var calling = new NewPeer(caller.Id, first?.Introduce(), Dialled: null);
        var ofFirst = Reconsider(first?.Examine(answering) ?? Objection.None, caller, called);
        var ofSecond = Reconsider(second?.Examine(calling) ?? Objection.None, called, caller);
        string? firstReason = first?.Conclude(answering, ofFirst, ofSecond);
        string? secondReason = second?.Conclude(calling, ofSecond, ofFirst);
        return firstReason is null && secondReason is null && called.Id.Server == dialled;
    }

    private Objection Reconsider(Objection objection, SimulatedServer server, SimulatedServer other) =>
        objection == Objection.UnnamedAddress && server.Repair.CopyRules is AcceptsLaterList
        && AcceptsLaterList.Applies(server.Member!, other, answers: host => FindMachine(host) is not null)
            ? Objection.None
            : objection;

    private SimulatedServer? FindMachine(string host) =>
        _machines.Find(machine => machine.Screen is not null && machine.PublicHost == host);

    private void KeepDialling(SimulatedServer server)
    {
        if (server.Suspended is not null)
            Dial(server);
        server.After(0, _ => Dial(server));
        World.Clock.After(DialInterval, () => KeepDialling(server));
    }

    private void Dial(SimulatedServer server)
    {
        _links.RemoveAll(static link => !link.IsOpen);
        var others = server.Member?.Addresses.ToDial
            ?? server.Options.Where(other => other.Id != server.Id.Server).ToLookup(static other => other.Id);
        foreach (var addresses in others)
        {
            if (FindRecipient(server, new MemberId(addresses.Key, 0)) is null && Reach(server, addresses) is { } other)
                Join(server, other);
        }
    }

    private SimulatedServer? Reach(SimulatedServer caller, IEnumerable<EnsembleServer> addresses)
    {
        foreach (var address in addresses)
        {
            var called = FindMachine(address.Host);
            if (called is null || IsCut(caller.Id, called.Id) || IsCut(called.Id, caller.Id))
                continue;
            if (Greet(caller, called, address.Id))
                return called;
        }
        return null;
    }

    private void Close(Predicate<Link> isClosed)
    {
        foreach (var link in _links.FindAll(isClosed))
            link.From.After(0, member => member.Disconnected(link.Peer));
        _links.RemoveAll(isClosed);
    }

    private sealed record Link(SimulatedServer From, SimulatedServer To)
    {
        private readonly (object?, object?) _runs = (RunOf(From), RunOf(To));

        public MemberId Peer { get; } = To.Id;

        public bool IsOpen => _runs == (RunOf(From), RunOf(To));

        private static object? RunOf(SimulatedServer server) => (object?)server.Member ?? server.Suspended;
    }
}

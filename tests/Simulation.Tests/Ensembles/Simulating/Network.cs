using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Rows;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>Loses, repeats, delays and reorders messages. Links can be narrow, and cut in one direction.</summary>
internal class Network(World world)
{
    private readonly Dictionary<(int From, int To), long> _cutUntil = [];
    private readonly Dictionary<(MemberId From, MemberId To), List<ForwardRequest>> _forwarded = [];
    private readonly Dictionary<int, long> _lastArrival = [];

    public NarrowLinks Narrow { get; } = new(world);

    public void Cut(int from, int to, long duration) => _cutUntil[(from, to)] = world.Clock.Now + duration;

    public void Heal()
    {
        _cutUntil.Clear();
        Narrow.Heal();
        foreach (var server in world.Servers)
            Connect(server);
    }

    /// <summary>Connects a server to the running ones, if either knows the address of the other.</summary>
    public virtual void Connect(SimulatedServer server)
    {
        if (server.Member is null)
            return;
        foreach (var other in world.Servers.Where(other => other != server && other.Member is not null))
        {
            if ((!server.Knows(other) && !other.Knows(server)) || IsCut(server.Id, other.Id) || IsCut(other.Id, server.Id))
                continue;
            var (one, two) = (server.Id, other.Id);
            server.After(0, member => member.Connected(two));
            other.After(0, member => member.Connected(one));
        }
    }

    /// <summary>Closes all connections of a server.</summary>
    public virtual void Disconnect(SimulatedServer closing)
    {
        var peer = closing.Id;
        int inFlight = world.IsQuiet ? world.LinkDelay + 9 : 0;
        foreach (var server in world.Servers.Where(server => server.Id != peer))
            server.After(inFlight + world.Random.Next(10), member => member.Disconnected(peer));
    }

    /// <summary>Closes the connections to a member with another history, which must not exist in this network.</summary>
    public virtual void Reject(SimulatedServer server, MemberId peer) =>
        throw new SimulationFailure($"lost row: {server.Id} finds another history at {peer}");

    public virtual bool IsConnected(SimulatedServer server, MemberId peer) => false;

    public void Send(SimulatedServer sender, Message message)
    {
        if (message is CheckpointRequest)
        {
            sender.After(world.Random.Next(50), _ => Transfer(sender, message.Header));
            return;
        }
        if (message is RepairResponse)
        {
            if (!IsLost(message.Header))
                Deliver(sender, message.To, _ => FindRecipient(sender, message.To)?.Restore(Damage.Checkpoint));
            return;
        }
        if (message is ForwardRequest request && world.HasFaults)
            RepeatEarlierTerm(sender, request);
        bool isLost = IsLost(message.Header);
        if (world.IsTraced && message is not (HeartbeatRequest or HeartbeatResponse))
            world.Trace($"{message}{(isLost ? " is lost" : "")}");
        if (isLost)
            return;
        if (FindRecipient(sender, message.To) is { Suspended: { } suspended } recipient)
        {
            world.Clock.After(1 + world.LinkDelay, () =>
            {
                if (recipient.Suspended == suspended)
                    suspended.Receive(message);
            });
            return;
        }
        if (Narrow.TryCarry(sender, message, each => Deliver(sender, each.To, member => member.Receive(each))))
            return;
        Deliver(sender, message.To, member => member.Receive(message));
        if (world.HasFaults && world.Chance(0.03))
            Deliver(sender, message.To, member => member.Receive(message));
    }

    protected World World => world;

    protected bool IsCut(MemberId from, MemberId to) => _cutUntil.GetValueOrDefault((from.Server, to.Server)) > world.Clock.Now;

    protected virtual SimulatedServer? FindRecipient(SimulatedServer sender, MemberId to) => world.Servers[to.Server - 1];

    protected virtual bool CanTransfer(SimulatedServer sender, MemberId to) => true;

    // Random delays are too short for a message to reach the same leader in a later term, when its numbers are in use again.
    private void RepeatEarlierTerm(SimulatedServer sender, ForwardRequest request)
    {
        if (!_forwarded.TryGetValue((request.From, request.To), out var earlier))
            _forwarded[(request.From, request.To)] = earlier = [];
        if (earlier is [var first, ..] && first.Term < request.Term)
        {
            foreach (var old in earlier.Take(world.Random.Next(4)))
                Deliver(sender, old.To, member => member.Receive(old));
            earlier.Clear();
        }
        earlier.Add(request);
    }

    private bool IsLost(Header header) => IsCut(header.From, header.To) || (world.HasFaults && world.Chance(0.02));

    private void Transfer(SimulatedServer sender, Header header, ReceivedCheckpoint? checkpoint = null)
    {
        var leader = sender.Member!;
        bool leads = leader.Node.Role == NodeRole.Leader && leader.Node.Term == header.Term;
        checkpoint ??= new ReceivedCheckpoint(leader.Log.Committed, leader.Log.CommittedState!, "");
        // Like the real sender. Under load, a slow disk never has the rows that are committed at the moment.
        if (leads && leader.DurableCommitIndex < checkpoint.Tail.Position)
        {
            sender.After(10, _ => Transfer(sender, header, checkpoint));
            return;
        }
        bool isSent = leads && !IsLost(header) && !sender.Damage.HasFlag(Damage.Checkpoint) && CanTransfer(sender, header.To);
        world.Trace($"checkpoint up to {checkpoint.Tail.Position} from {header}{(isSent ? "" : " fails")}");
        if (isSent)
            Deliver(sender, header.To, member => member.Receive(header, checkpoint));
        sender.After(100, member => member.ReportCheckpoint(header.To, isSent));
    }

    private void Deliver(SimulatedServer sender, MemberId to, Action<Ensemble.Members.Member> receive)
    {
        if (FindRecipient(sender, to) is not { } recipient)
            return;
        int delay = world.HasFaults && world.Chance(0.03) ? world.Random.Next(1_000) : 1 + world.Random.Next(8);
        long arrival = world.Clock.Now + delay + world.LinkDelay;
        // A healthy connection keeps the order. The ensemble promises progress only with such connections.
        if (world.IsQuiet || !world.HasFaults)
            arrival = _lastArrival[to.Server] = Math.Max(arrival, _lastArrival.GetValueOrDefault(to.Server));
        world.Clock.At(arrival, () =>
        {
            if ((to.Folder == 0 || recipient.Id == to) && FindRecipient(sender, to) == recipient)
                recipient.After(0, receive);
        });
    }
}

using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Simulation.Tests.Raft.Members;

namespace Coordination.Simulation.Tests.Raft.Simulating;

/// <summary>A server with its disk, which can crash, pause and lose its data.</summary>
internal sealed class SimulatedServer(int number, World world, Network network)
{
    private const int TickLength = 50;

    private readonly Queue<DiskWrite> _writes = [];
    private long _diskBusyUntil;
    private long _pausedUntil;

    public MemberId Id { get; private set; } = new(number, 1);

    public SimulatedDisk Disk { get; private set; } = new(world);

    /// <summary>Null while the server is down.</summary>
    public RaftNode? Node { get; private set; }

    /// <summary>The last index that was compared with the other members.</summary>
    public long Applied { get; set; }

    public void Start()
    {
        if (Node is not null)
            return;
        world.Trace($"{Id} starts");
        var options = new RaftOptions
        {
            Seed = world.Random.Next(),
            MaxMessageBytes = LimitChecker.MaxMessageBytes,
            MaxInflightMessages = 4,
            MaxInflightBytes = LimitChecker.MaxInflightBytes,
            MaxUncommittedBytes = world.Checker.Limits.MaxUncommittedBytes,
            ReportsFlushes = true,
            Rules = world.Mutation.Rules,
        };
        Node = new RaftNode(Id, world.Mutation.Change(options), Disk.State, Disk);
        _diskBusyUntil = 0;
        Tick(Node);
    }

    public void Crash()
    {
        world.Trace($"{Id} crashes");
        Node = null;
        // The disk may have completed some writes without a report.
        while (_writes.TryDequeue(out var write) && world.Chance(0.5))
            Disk.Write(write, world.Mutation.StateOf(write));
        _writes.Clear();
        Disk.LosePower();
    }

    public void LoseDisk()
    {
        Crash();
        world.Trace($"{Id} loses its disk");
        if (!world.Mutation.KeepsIdentity)
            Id = Id with { Folder = Id.Folder + 1 };
        Disk = new SimulatedDisk(world);
        Applied = 0;
    }

    public void Pause(long duration) => _pausedUntil = world.Clock.Now + duration;

    public void StallDisk(long duration) => _diskBusyUntil = world.Clock.Now + duration;

    public void Resume()
    {
        _pausedUntil = 0;
        _diskBusyUntil = 0;
    }

    /// <summary>Proposes an entry. Like the real store, a follower sends it to the leader.</summary>
    public void Propose(string text) => Call(node =>
    {
        var entry = TestEntry.After(node.Last, node.Term, text);
        if (node.Propose(node.Last, entry) == ProposalResult.NotLeader && node.Leader != MemberId.None)
            network.Send(this, new ProposalRequest(new Header(node.Id, node.Leader, 0), node.Last, entry));
    });

    public void Receive(Message message) => Call(node =>
    {
        if (message is ProposalRequest request && request.To == node.Id)
            node.Propose(request.Previous, request.Entry);
        else
            node.Receive(message);
    });

    /// <summary>Calls the node, unless the server is down, and carries out its output.</summary>
    public void Call(Action<RaftNode> action)
    {
        var node = Node;
        if (node is null)
            return;
        if (_pausedUntil > world.Clock.Now)
        {
            world.Clock.At(_pausedUntil, () => CallIfRunning(node, action));
            return;
        }
        action(node);
        var output = node.TakeOutput();
        world.Checker.Check(this, node, output);
        foreach (var message in output.Messages)
            network.Send(this, message);
        if (output.Write is { } write)
            StartWrite(node, write);
    }

    private void CallIfRunning(RaftNode node, Action<RaftNode> action)
    {
        if (Node == node)
            Call(action);
    }

    private void StartWrite(RaftNode node, DiskWrite write)
    {
        foreach (var message in write.Messages.Where(world.Mutation.IsSentBeforeFlush))
            network.Send(this, message);
        _writes.Enqueue(write);
        int duration = world.HasFaults && world.Chance(0.02) ? world.Random.Next(400) : world.Random.Next(4);
        _diskBusyUntil = Math.Max(_diskBusyUntil, world.Clock.Now) + duration;
        world.Clock.At(_diskBusyUntil, () => CallIfRunning(node, EndWrite));
    }

    private void EndWrite(RaftNode node)
    {
        var write = _writes.Dequeue();
        Disk.Write(write, world.Mutation.StateOf(write));
        foreach (var message in write.Messages.Where(message => !world.Mutation.IsSentBeforeFlush(message)))
            network.Send(this, message);
        node.CompleteWrite(write);
    }

    private void Tick(RaftNode node) => world.Clock.After(TickLength + world.Random.Next(-4, 5), () => CallIfRunning(node, _ =>
    {
        node.Tick();
        Tick(node);
    }));
}

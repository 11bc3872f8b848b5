using Coordination.Consensus;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Servers;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>A run whose faults a scenario chooses, because random ones rarely combine as it needs. The seed decides the
/// timing.</summary>
internal sealed class RepairRun(World world, Network network)
{
    private const long MaxWait = 20_000;

    public World World => world;

    public Network Network => network;

    public IReadOnlyList<SimulatedServer> Servers => world.Servers;

    public SimulatedServer Leader => Servers.Where(static server => server.Member?.Node.Role == NodeRole.Leader)
        .MaxBy(static server => server.Member!.Node.Term)!;

    /// <summary>The fewest voters since all servers had joined.</summary>
    public int MinVoters { get; private set; }

    private bool IsHealthy => world.Checker.State is { } state && Servers.All(server =>
        server is { Member.Log.CommittedState: not null, Damage: Damage.None } && state.Membership.IsVoter(server.Id));

    /// <returns>The violation; null if there is none.</returns>
    public static string? Play(Action<RepairRun> scenario, int seed, Mutation mutation, Func<World, Network> createNetwork)
    {
        try
        {
            var created = CreateWorld(seed, mutation, new VirtualClock());
            scenario(new RepairRun(created, createNetwork(created)));
            return null;
        }
        catch (Exception failure) when (failure is SimulationFailure or InvariantViolationException)
        {
            return failure is InvariantViolationException ? $"invariant: {failure.Message}" : failure.Message;
        }
    }

    public static void Expect(bool condition, string failure) => _ = condition ? 0 : throw new SimulationFailure(failure);

    /// <summary>Starts an ensemble of the first servers, and adds the others.</summary>
    /// <returns>The leader, and then the others.</returns>
    public SimulatedServer[] Start(int count, int? founders = null)
    {
        EnsembleServer[] all = [.. Enumerable.Range(1, count).Select(
            static id => new EnsembleServer(id, $"host{id}", 2888, 3888, SiloRole.Participant, ""))];
        world.Servers.AddRange(all.Select(server => new SimulatedServer(server, all[..(founders ?? count)], world, Network)));
        StartAll();
        AwaitWrites();
        foreach (var added in all.Skip(founders ?? count))
            Execute(new Command(CommandKind.Add) { Server = added });
        AwaitHealth();
        MinVoters = count;
        return [Leader, .. Servers.Where(server => server != Leader)];
    }

    /// <summary>Begins a second history on the same network, with a checker of its own, and without servers.</summary>
    public RepairRun Fork()
    {
        var fork = CreateWorld(world.Random.Next(), world.Mutation, world.Clock);
        fork.Checker.Ledger.Inherit(world.Checker.Ledger);
        return new RepairRun(fork, network);
    }

    /// <summary>Creates a stopped server with an <c>--ensemble</c>, in place of the one with its id.</summary>
    public SimulatedServer Place(MemberId id, SimulatedDisk disk, string options)
    {
        var list = ServerList.Parse(options);
        var server = new SimulatedServer(list.Single(each => each.Id == id.Server), list, world, network);
        server.Mount(id.Folder, disk);
        world.Servers.Find(each => each.Id.Server == id.Server)?.Crash(closesConnections: true);
        world.Servers.RemoveAll(each => each.Id.Server == id.Server);
        world.Servers.Add(server);
        world.Servers.Sort(static (one, other) => one.Id.CompareTo(other.Id));
        return server;
    }

    public void StartAll() => world.Servers.ForEach(static server => server.Start());

    public void StopAll() => world.Servers.ForEach(static server => server.Crash(closesConnections: true));

    public void Execute(Command command)
    {
        var call = Leader.Member!.ExecuteAsync(command);
        Until(() => call.IsCompleted, $"{command.Kind} does not end");
    }

    /// <summary>Waits until all servers vote with intact folders, and write.</summary>
    public void AwaitHealth()
    {
        Until(() => IsHealthy, "not all servers are repaired");
        AwaitWrites();
    }

    public void AwaitWrites(int count = 10)
    {
        int appends = world.Checker.Appends + count;
        Until(() => world.Checker.Appends >= appends, "no writes");
    }

    public void Pass(long time)
    {
        long end = world.Clock.Now + time;
        world.Clock.At(end, static () => { });
        Until(() => world.Clock.Now >= end, "the time does not pass", time + MaxWait);
    }

    public void Until(Func<bool> condition, string otherwise, long maxWait = MaxWait)
    {
        for (long end = world.Clock.Now + maxWait; !condition(); world.Clock.RunNext())
        {
            Expect(world.Clock.Now < end, $"progress: {otherwise}");
            MinVoters = Math.Min(MinVoters, world.Checker.State?.Servers.Count(static server => server.IsVoter) ?? 0);
        }
    }

    /// <summary>Cuts a server off until the network heals.</summary>
    public void Isolate(SimulatedServer server)
    {
        foreach (var other in Servers)
        {
            Network.Cut(server.Id.Server, other.Id.Server, int.MaxValue);
            Network.Cut(other.Id.Server, server.Id.Server, int.MaxValue);
        }
    }

    private static World CreateWorld(int seed, Mutation mutation, VirtualClock clock) =>
        new(seed, mutation, trace: null) { Clock = clock, HasFaults = false, HasProposals = true, MaxCounter = 1_000_000 };
}

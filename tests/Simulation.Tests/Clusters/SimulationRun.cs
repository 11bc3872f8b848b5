using Coordination.Simulation.Tests.Clusters.Faults;
using Coordination.Simulation.Tests.Clusters.Mutating;
using Coordination.Simulation.Tests.Clusters.Silos;

namespace Coordination.Simulation.Tests.Clusters;

/// <summary>A run with faults, a recovery without faults, and the final checks.</summary>
internal sealed record SimulationRun(int Seed, SimulationShape Shape, IReadOnlyList<Fault> Faults, Mutations Mutations)
{
    private static readonly TimeSpan _settling = TimeSpan.FromSeconds(1);

    /// <summary>Whether the sessions of crashed clients must end before the faults do.</summary>
    public bool ChecksDeadClients { get; init; }

    /// <summary>Whether all faults are those of the database, so that no running silo may be declared dead.</summary>
    public bool HasOnlyHealthySilos { get; init; }

    /// <summary>Creates the run of a seed.</summary>
    public static SimulationRun Of(int seed, Mutations? mutations = null, bool hasLogGrain = false)
    {
        var random = new Random(seed);
        var shape = SimulationShape.Of(random);
        if (hasLogGrain)
            shape = shape with { HasLogGrain = true, Silos = Math.Max(2, shape.Silos) };
        return new SimulationRun(seed, shape, FaultPlan.Of(random, shape), mutations ?? Mutations.None);
    }

    /// <summary>Creates a run with the log grain that takes a fraction of the time, for series of many seeds.</summary>
    public static SimulationRun ShortOf(int seed)
    {
        var random = new Random(seed);
        var shape = SimulationShape.Of(random);
        shape = shape with
        {
            HasLogGrain = true,
            Silos = Math.Max(2, shape.Silos),
            FaultTime = TimeSpan.FromSeconds(random.Next(8, 13)),
            ThinkTime = TimeSpan.FromMilliseconds(random.Next(30, 200)),
            IsRecoveryQuiet = true,
        };
        return new SimulationRun(seed, shape, FaultPlan.Of(random, shape), Mutations.None);
    }

    /// <param name="isTraced">Whether the outcome has a trace. That does not change the run.</param>
    public SimulationOutcome Play(bool isTraced = true)
    {
        using var world = new World(Seed, Shape, Mutations);
        world.Simulator.IsTraced = isTraced;
        world.Start(Faults);
        world.Simulator.RunUntil(Shape.FaultTime);
        if (ChecksDeadClients)
            CheckDeadClients(world);
        world.EndFaults();
        world.Simulator.RunUntil(Shape.FaultTime + Shape.RecoveryTime);
        if (HasOnlyHealthySilos)
            world.Simulator.Check(!world.HasDeclaredRunningSiloDead, () => "a silo that has no fault was declared dead");
        CheckProgress(world);
        PauseClients(world);
        world.Simulator.RunUntil(world.Simulator.Now + Shape.MaxTimeout + Shape.Lease + 2 * Shape.Tick + _settling);
        CheckSessions(world);
        world.Simulator.RunUntil(world.Simulator.Now + _settling);
        CheckEnd(world);
        return new SimulationOutcome(
            world.Simulator.Failure, world.Simulator.Trace, world.Checker.Counts, world.Simulator.Now, world.Simulator.Steps);
    }

    private static void CheckDeadClients(World world)
    {
        foreach (long session in world.AbandonedSessions.Where(world.Checker.History.State.Sessions.ContainsKey))
        {
            world.Simulator.Fail(new SimulationFailure(
                $"session {session:x} has outlived its client by more than the bound; "
                + string.Join(", ", world.Silos.Where(silo => silo.IsListening)
                    .Select(silo => $"{silo.Name}: {DescribeSession(silo, session)}"))));
        }
    }

    // After the recovery, all clients must be able to write.
    private void CheckProgress(World world)
    {
        var simulator = world.Simulator;
        foreach (var client in world.Clients)
        {
            simulator.Check(
                client.LastWrite > Shape.FaultTime + Shape.RecoveryTime / 2,
                () => $"{client.Name} has written nothing since {client.LastWrite.TotalMilliseconds} ms");
        }
    }

    private static void PauseClients(World world)
    {
        foreach (var client in world.Clients)
            client.Process.PauseUntil(TimeSpan.MaxValue);
    }

    // All clients have been silent for longer than the maximum timeout.
    private static void CheckSessions(World world)
    {
        foreach (var session in world.Checker.History.State.Sessions.Values)
        {
            world.Simulator.Fail(new SimulationFailure(
                $"session {session.Id:x} with a timeout of {session.TimeoutMilliseconds} ms is still open; "
                + string.Join(", ", world.Silos.Select(silo => $"{silo.Name}: {DescribeSession(silo, session.Id)}"))));
        }
    }

    private static string DescribeSession(SimulatedSilo silo, long session) =>
        silo.Tracker.Find(session) is not { } tracked ? "does not answer for it"
        : $"heard it {silo.Tracker.Now - tracked.LastHeard} ms ago, {silo.Pipeline.RequestsInFlight} requests in flight, "
            + $"{(tracked.Connection is { HasWritesInFlight: true } ? "owes" : "owes nothing")}"
            + string.Concat(silo.Tracker.Expiries.Where(expiry => expiry.Key == session).Select(
                expiry => $", and it ends in {expiry.Value - silo.Tracker.Now} ms"));

    private void CheckEnd(World world)
    {
        var simulator = world.Simulator;
        simulator.Check(
            world.Silos.Count() == Shape.Silos && world.Silos.All(silo => silo.IsListening), () => "a silo does not come back");
        if (simulator.Failure is not null)
            return;
        foreach (var silo in world.Silos)
        {
            simulator.Check(
                silo.Replica.Tail == world.Database.Tail,
                () => $"{silo.Name} is at row {silo.Replica.Tail.Position} of {world.Database.Tail.Position}");
        }
        simulator.Check(
            world.Silos.Min(silo => silo.Level) == world.Checker.History.FormatLevel,
            () => $"the format level is {world.Checker.History.FormatLevel}, and all read {world.Silos.Min(silo => silo.Level)}");
        world.Checker.CheckRejectedWrites();
        world.Checker.CheckCheckpoint(world.Database);
    }
}

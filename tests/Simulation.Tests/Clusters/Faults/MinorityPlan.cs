using Coordination.Simulation.Tests.Clusters.Mutating;

namespace Coordination.Simulation.Tests.Clusters.Faults;

/// <summary>Runs in which all clients die, and a minority misbehaves for as long as their sessions may last.</summary>
internal static class MinorityPlan
{
    private static readonly TimeSpan _start = TimeSpan.FromSeconds(3);

    public static SimulationRun Of(Misbehavior misbehavior, int seed, Mutations mutations)
    {
        var random = new Random(seed);
        var shape = new SimulationShape
        {
            Clients = 8,
            Lease = TimeSpan.FromMilliseconds(random.Next(1_500, 2_500)),
            MinTimeout = TimeSpan.FromSeconds(3),
            ThinkTime = TimeSpan.FromMilliseconds(500),
            MaxFailureDelay = TimeSpan.FromMilliseconds(100),
            // A silo that is behind must not be ended by a trimmed log.
            LogRetention = 1 << 24,
        };
        var lease = shape.Lease;
        var (kind, target, length, period) = misbehavior switch
        {
            Misbehavior.StuckApply => (FaultKind.StallApply, 0, 2 * lease, lease),
            Misbehavior.FailingAppends => (FaultKind.FailAppends, 0, 2 * lease, lease),
            Misbehavior.LostResponses => (FaultKind.LoseResponses, 0, 2 * lease, lease),
            Misbehavior.FlappingLink => (FaultKind.CutSilo, 0, lease / 2, lease),
            Misbehavior.RepeatedPauses => (FaultKind.PauseSilo, 0, lease / 2, lease),
            Misbehavior.RepeatedRestarts => (FaultKind.CrashSilo, 0, TimeSpan.Zero, 2 * lease),
            Misbehavior.FailingAdopter => (FaultKind.PauseSilo, 1, lease / 2, lease),
            Misbehavior.ChangingLeaders => (FaultKind.ChangeLeader, 0, lease / 50, lease * 0.6),
            _ => (FaultKind.TakeDatabaseDown, 0, TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(2) + (lease * 0.7)),
        };
        // The formula of docs/internals/architecture.md. Each outage adds its length and a fifth of the lease.
        var maxStall = TimeSpan.FromSeconds(Math.Max(5, lease.TotalSeconds));
        var bound = (2 * (shape.MaxTimeout + shape.Tick)) + (3 * maxStall) + (9 * lease);
        if (kind is FaultKind.ChangeLeader or FaultKind.TakeDatabaseDown)
            bound *= period / (period - length - (lease / 5));

        var faults = Enumerable.Range(0, shape.Clients).Select(client => new Fault(_start, FaultKind.CrashClient, client, default))
            .ToList();
        if (misbehavior >= Misbehavior.FailingAdopter)
            faults.Add(new Fault(_start, FaultKind.PauseSilo, 0, bound));
        for (var at = _start; at < _start + bound; at += period)
            faults.Add(new Fault(at, kind, target, length));
        return new SimulationRun(seed, shape with { FaultTime = _start + bound }, faults, mutations) { ChecksDeadClients = true };
    }
}

namespace Coordination.Simulation.Tests.Clusters.Faults;

/// <summary>The faults of a run. They are planned in advance, so that a failing run can be repeated with fewer faults.</summary>
internal static class FaultPlan
{
    /// <summary>Creates the plan of a seed, with a random selection of kinds and rates.</summary>
    public static IReadOnlyList<Fault> Of(Random random, SimulationShape shape)
    {
        var faults = new List<Fault>();
        foreach (var kind in Enum.GetValues<FaultKind>().Where(kind => kind < FaultKind.StallApply || IsOfGrain(kind, shape)))
        {
            if (random.Next(2) == 0)
                continue;
            // Most faults end a term, and the next one needs a quiet moment.
            int limit = (int)shape.FaultTime.TotalSeconds / (shape.HasLogGrain ? 4 : 1);
            int maxCount = kind == FaultKind.RestoreDatabase ? 2 : random.Next(1, limit);
            var maxLength = TimeSpan.FromMilliseconds(random.Next(50, 8_000));
            for (int i = 0; i < maxCount; i++)
                faults.Add(new Fault(Share(random, shape.FaultTime), kind, random.Next(16), Share(random, maxLength)));
        }
        return [.. faults.OrderBy(fault => fault.At)];
    }

    private static bool IsOfGrain(FaultKind kind, SimulationShape shape) =>
        shape.HasLogGrain && kind is FaultKind.FailAppends or >= FaultKind.DisturbGrainCalls;

    private static TimeSpan Share(Random random, TimeSpan max) => TimeSpan.FromTicks(random.NextInt64(1, max.Ticks));
}

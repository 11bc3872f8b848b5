namespace Coordination.Cluster.Tests.Histories.Faults;

/// <summary>Adds, stops, kills and freezes one silo at a time. No session of a live client may end by that.</summary>
internal static class SingleSiloFaults
{
    private const int Kinds = 4;

    /// <summary>Injects each kind at least once, and continues until the cancellation.</summary>
    public static async Task InjectAsync(ITestCluster cluster, FaultLog log, Random random, CancellationToken stopping)
    {
        int[] kinds = [.. Enumerable.Range(0, Kinds)];
        random.Shuffle(kinds);
        for (int round = 0; round < Kinds || !stopping.IsCancellationRequested; round++)
        {
            int index = random.Next(cluster.Silos.Count);
            var (silo, name) = (cluster.Silos[index], $"silo {index}");
            await ((round < Kinds ? kinds[round] : random.Next(1, Kinds)) switch
            {
                0 => AddAsync(),
                1 => SiloFaults.TerminateAsync(silo, name, log, random),
                2 => SiloFaults.KillAsync(silo, name, log, random),
                // The first one outlasts the sessions.
                _ => SiloFaults.PauseAsync(silo, name, log, TimeSpan.FromSeconds(round < Kinds ? 13 : random.Next(1, 16))),
            });
            // A silo that was declared dead exits, or starts again, a moment after it continues.
            await Task.Delay(TimeSpan.FromSeconds(2), CancellationToken.None);
            await Wait.UntilAsync(async () =>
            {
                SiloFaults.LaunchIfExited(silo, name, log);
                return await Record.ExceptionAsync(silo.WaitUntilReadyAsync) is null;
            });
            await Task.Delay(random.Next(2000, 5000), CancellationToken.None);
        }

        Task AddAsync()
        {
            log.Fault("silo added");
            return cluster.AddSiloAsync();
        }
    }
}

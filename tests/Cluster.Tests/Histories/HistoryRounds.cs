using System.Diagnostics;
using Coordination.Cluster.Tests.Histories.Faults;

namespace Coordination.Cluster.Tests.Histories;

/// <summary>Repeats runs with successive seeds for as long as the environment says.</summary>
internal static class HistoryRounds
{
    // With the maximum duration each.
    private const int FaultsPerRun = 4;

    internal static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    /// <summary>Repeats runs on clusters.</summary>
    /// <param name="output">Receives a summary of each run.</param>
    /// <param name="startAsync">Starts a cluster, given the maximum duration of a fault.</param>
    internal static Task RunClustersAsync(ITestOutputHelper output, Func<TimeSpan, Task<ClusterServers>> startAsync) => RunAsync(
        output, async settings => await startAsync(settings.MaxFaultDuration), clients: 9,
        settings => FaultsPerRun * settings.MaxFaultDuration);

    /// <summary>Repeats runs.</summary>
    /// <param name="output">Receives a summary of each run.</param>
    /// <param name="startAsync">Starts the servers of a run.</param>
    /// <param name="clients">The number of clients.</param>
    /// <param name="runLength">How long faults are injected.</param>
    internal static async Task RunAsync(
        ITestOutputHelper output, Func<HistorySettings, Task<IServers>> startAsync, int clients,
        Func<HistorySettings, TimeSpan> runLength)
    {
        var settings = HistorySettings.FromEnvironment();
        var started = Stopwatch.StartNew();
        int seed = settings.FirstSeed;
        do
        {
            await using var servers = await startAsync(settings);
            var run = new HistoryRun(servers, seed, clients, sessionTimeout: 8 * Tick, maxTimeout: 20 * Tick);
            var violations = await run.RunAsync(runLength(settings));
            output.WriteLine(run.Summary());
            if (violations.Count > 0)
                Assert.Fail($"{string.Join("\n", violations)}\n\n{string.Join("\n", run.Faults)}\n\n{run.Summary()}");
            seed++;
        }
        while (settings.Duration is { } duration && started.Elapsed < duration);
    }
}

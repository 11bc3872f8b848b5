using System.Diagnostics;
using Coordination.Cluster.Tests.Histories.Clients;
using Coordination.Cluster.Tests.Histories.Faults;
using Coordination.Cluster.Tests.Load;
using Coordination.Cluster.Tests.Upgrading;

namespace Coordination.Cluster.Tests.Histories;

/// <summary>Clients record their requests and responses while silos and clients fail at random. The record has to match the
/// log.</summary>
[Trait("Length", "long")]
public sealed class HistoryTests(ITestOutputHelper output)
{
    // Four faults of the maximum duration.
    private static readonly TimeSpan s_length = 4 * ClusterSettings.MaxFault;

    [Theory]
    [AllModes(Always = true)]
    public Task Silos_keep_all_promises(ClusterMode mode) => mode switch
    {
        ClusterMode.Standalone => RunAsync(StandaloneFaults.StartAsync, s_length),
        ClusterMode.Ensemble => RunAsync(EnsembleFaults.StartAsync, 2 * s_length),
        _ => RunAsync(() => PostgresFaults.StartAsync(OptionsOf(forwards: mode == ClusterMode.LogGrain)), s_length),
    };

    [Fact]
    [Trait("Length", "release")]
    [Trait("Part", "soak")]
    public Task Ensemble_keeps_all_promises_for_two_minutes() => RunAsync(EnsembleFaults.StartAsync, TimeSpan.FromMinutes(2));

    [Fact]
    [Trait("Length", "release")]
    [Trait("Part", "soak")]
    public Task Ensemble_keeps_all_promises_with_slow_disks_and_links() => RunAsync(
        static () => EnsembleFaults.StartAsync(
            IFaults.Options with { FlushDelay = TimeSpan.FromMilliseconds(4), RoundTrip = TimeSpan.FromMilliseconds(10) }),
        4 * s_length);

    // A long check is divided into runs of five minutes, whose records fit into memory.
    [Fact]
    public Task Ensemble_of_the_manual_keeps_all_promises() => RunAsync(
        static () => EnsembleFaults.StartAsync(ClusterOptions.Default),
        TimeSpan.FromSeconds(Math.Max(s_length.TotalSeconds, Math.Min(ClusterSettings.HistoryDuration.TotalSeconds, 300))));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Length", "release")]
    [Trait("Part", "soak")]
    public Task Cluster_keeps_all_promises_when_its_database_is_replaced(bool forwards) =>
        RunAsync(() => PostgresFaults.StartForReplacementAsync(OptionsOf(forwards)), s_length);

    [Fact]
    public async Task Cluster_keeps_all_promises_during_an_upgrade()
    {
        var released = await ReleasedVersion.LatestAsync();
        await RunAsync(() => PostgresFaults.StartAsync(OptionsOf(forwards: true) with { Version = released.Silo }), s_length);
    }

    [Fact]
    public Task Cluster_keeps_all_promises_while_its_format_level_is_raised() =>
        RunAsync(static () => PostgresFaults.StartAsync(IFaults.Options with { Version = SiloVersion.AtFirstLevel }), s_length);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Length", "release")]
    [Trait("Part", "soak")]
    public Task Cluster_keeps_all_promises_when_silos_lose_each_other(bool forwards) =>
        RunAsync(() => PostgresFaults.StartWithSiloNetworksAsync(OptionsOf(forwards)), s_length);

    private static ClusterOptions OptionsOf(bool forwards) => IFaults.Options with { ForwardsWrites = forwards };

    private async Task RunAsync(Func<Task<IFaults>> startAsync, TimeSpan length)
    {
        var started = Stopwatch.StartNew();
        int seed = ClusterSettings.Seed;
        do
        {
            output.WriteLine($"COORDINATION_CLUSTER_SEED={seed}");
            await using var faults = await startAsync();
            await using var load = await WriteLoad.StartAsync(faults.Cluster, new LoadOptions
            {
                ClientsPerSilo = faults.Cluster.Mode == ClusterMode.Standalone ? 6 : 3,
                SessionTimeout = faults.SessionTimeout,
                Servers = faults.EndPoints,
                HasFailingClients = true,
                ReportsEvents = faults.MayLoseWrites,
                Seed = seed,
            });
            await faults.WaitForTermAsync(load.Faults);
            using (var stopping = new CancellationTokenSource(length))
                await faults.InjectAsync(load.Faults, new Random(seed), stopping.Token);
            await new ProbingClient(load.Faults.Run, faults.SessionTimeout)
                .DemandServiceAsync(faults.EndPoints, load.Faults.LastAt);
            load.Faults.Note("all silos have recovered");
            output.WriteLine(await load.VerifyAsync(database: faults.Database, loss: faults.Loss, archive: faults.Archive));
            output.WriteLine($"{faults.Cluster.Output.AsSpan().Count("to the log grain on this silo")} terms of the log grain");
            if (faults.Cluster is EnsembleCluster ensemble)
                Assert.False(ensemble.Output.Contains("failed unexpectedly", StringComparison.Ordinal), ensemble.Output);
            seed++;
        }
        while (started.Elapsed < ClusterSettings.HistoryDuration);
    }
}

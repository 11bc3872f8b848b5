using System.Net;

namespace Coordination.Cluster.Tests.Sharing.Healthy;

/// <summary>What can happen on an ordinary day.</summary>
public enum OrdinaryEvent
{
    None,

    /// <summary>The follower of the instances pauses for five seconds.</summary>
    Pause,

    RollingRestart,

    /// <summary>The leader is killed, and starts again.</summary>
    NewLeader,

    /// <summary>All instances share a link of 500 Mbit/s to their server.</summary>
    SlowLink,

    /// <summary>500 further instances start together, and stop together.</summary>
    Crowd,

    /// <summary>A .NET application deletes 2,000 znodes of 10 kB in one request.</summary>
    LargeDeletion,

    /// <summary>A .NET application sends a multi of the maximum length.</summary>
    LargestMulti,
}

/// <summary>No limit harms a load that ZooKeeper serves with the same heap, which is that of the chart.</summary>
/// <remarks>With tests/Testing/zookeeper.sh as COORDINATION_TEST_COMMAND, the standalone rows run against ZooKeeper.</remarks>
[Trait("Runs", "alone")]
public sealed class HealthyLoadTests(ITestOutputHelper output)
{
    private const int HeapMegabytes = 768;
    private const int MinRounds = 3;

    private static readonly Dictionary<string, Func<HealthyLoad>> s_loads = new()
    {
        [nameof(SolrState)] = static () => new SolrState(),
        [nameof(CuratorCaches)] = static () => new CuratorCaches(),
        [nameof(KafkaController)] = static () => new KafkaController(),
        [nameof(HBaseAssignments)] = static () => new HBaseAssignments(),
        [nameof(HelixViews)] = static () => new HelixViews(),
        [nameof(ServiceDiscovery)] = static () => new ServiceDiscovery(),
    };

    // The times are the defaults. The last variable replaces the options of zookeeper.sh by Java's defaults.
    private static readonly ClusterOptions s_options = new()
    {
        TickTime = ClusterOptions.Default.TickTime,
        Lease = ClusterOptions.Default.Lease,
        NeedsNewProcesses = true,
        Environment = static _ => new Dictionary<string, string>
        {
            ["DOTNET_GCHeapHardLimit"] = $"0x{HeapMegabytes << 20:x}",
            ["_JAVA_OPTIONS"] = $"-Xmx{HeapMegabytes}m -XX:-UseSerialGC -XX:+UseG1GC -XX:TieredStopAtLevel=4",
        },
    };

    public static TheoryData<string> Loads => [.. s_loads.Keys];

    public static IEnumerable<object[]> LoadsAndEvents => s_loads.Keys.SelectMany(
        static _ => Enum.GetValues<OrdinaryEvent>().Where(static one => one is > OrdinaryEvent.None and <= OrdinaryEvent.Crowd),
        static (load, happening) => new object[] { load, happening });

    [Theory]
    [InlineData(nameof(ServiceDiscovery), ClusterMode.Ensemble, OrdinaryEvent.Pause)]
    [InlineData(nameof(HelixViews), ClusterMode.Standalone, OrdinaryEvent.None)]
    [Trait("Length", "long")]
    public Task Sample_of_the_loads_is_served(string load, ClusterMode mode, OrdinaryEvent happening) =>
        RunAsync(load, mode, happening);

    [Theory]
    [MemberData(nameof(Loads))]
    [Trait("Length", "release")]
    [Trait("Part", "loads")]
    public Task Load_is_served_standalone(string load) => RunAsync(load, ClusterMode.Standalone, OrdinaryEvent.None);

    [Theory]
    [MemberData(nameof(Loads))]
    [Trait("Length", "release")]
    [Trait("Part", "loads")]
    public Task Load_is_served_on_a_database(string load) => RunAsync(load, ClusterMode.LogGrain, OrdinaryEvent.None);

    [Theory]
    [MemberData(nameof(LoadsAndEvents))]
    [Trait("Length", "release")]
    [Trait("Part", "loads")]
    public Task Load_is_served_by_an_ensemble_during_an_event(string load, OrdinaryEvent happening) =>
        RunAsync(load, ClusterMode.Ensemble, happening);

    [Theory]
    [InlineData(Transport.Tcp, OrdinaryEvent.LargeDeletion)]
    [InlineData(Transport.Tcp, OrdinaryEvent.LargestMulti)]
    [InlineData(Transport.Tcp, OrdinaryEvent.RollingRestart)]
    [InlineData(Transport.Orleans, OrdinaryEvent.LargeDeletion)]
    [InlineData(Transport.Orleans, OrdinaryEvent.LargestMulti)]
    [InlineData(Transport.Orleans, OrdinaryEvent.RollingRestart)]
    [Trait("Length", "release")]
    [Trait("Part", "loads")]
    public Task DotNet_application_is_served_during_an_event(Transport transport, OrdinaryEvent happening) => RunAsync(
        () => new DotNetApplication(transport, hasPlans: happening == OrdinaryEvent.LargeDeletion),
        ClusterMode.Ensemble, happening,
        // At full speed, the 200 receiving threads of this process starve its pings. On narrow links, the deletion also outlasts
        // the session timeout.
        narrowsAll: transport == Transport.Tcp && happening == OrdinaryEvent.LargeDeletion);

    [Fact]
    [Trait("Length", "long")]
    public async Task Load_is_served_beside_noisy_neighbours_with_the_default_limits()
    {
        await using var cluster = await TestCluster.StartAsync(ClusterMode.Standalone, s_options);
        await using var load = new CuratorCaches();
        await load.StartAsync(cluster, 0, 0);

        await RunRoundsAsync(load, MakeNoiseAsync(cluster));

        await load.VerifyAsync();
        Assert.Empty(load.Losses);
    }

    [Fact]
    [Trait("Length", "release")]
    [Trait("Part", "loads")]
    public async Task Update_watches_of_a_large_znode_resume_together_on_a_slow_link()
    {
        await using var networks = await SiloNetworks.MakeAsync(3);
        await using var cluster = await TestCluster.StartAsync(ClusterMode.Ensemble, s_options with { Networks = networks });
        networks.NarrowToClients(0, megabitsPerSecond: 500);
        await using var writer = await cluster.ConnectAsync(0);
        long known = (await writer.CreateAsync("/state", new byte[900_000])).Zxid;
        long changed = (await writer.SetDataAsync("/state", new byte[900_000])).Zxid;

        await Task.WhenAll(Enumerable.Range(0, 400).Select(async _ =>
        {
            await using var client = await cluster.ConnectAsync(0);
            await client.WatchZnodeFromAsync(1, "/state", known);
            if (!await client.Updates.WaitToReadAsync().AsTask().WaitAsync(2 * Wait.Timeout))
                Assert.Fail($"the connection was closed{cluster.Output}");
            var update = await client.Updates.ReadAsync();
            Assert.Equal((changed, 900_000), (update.Zxid, update.Data?.Length));
        }));

        Assert.DoesNotMatch(@"Closing connection .* kB|Memory use", cluster.Output);
    }

    private static async Task MakeNoiseAsync(ITestCluster cluster)
    {
        string longPath = $"/noisy/{new string('p', 2000)}";
        await using var client = await cluster.ConnectAsync(0);
        await client.CreateAsync("/noisy", new byte[500_000]);
        await client.CreateAsync(longPath, null);
        await using var flood = new Flood(cluster.EndPoints[0], IPAddress.Parse("127.0.0.2"));
        byte[] unread = Flood.Repeat([.. Flood.Set(longPath, 1), .. Flood.Get("/noisy")], 50);
        byte[] large = Flood.Set("/noisy", 500_000);
        await flood.StartAsync(100, static number => number == 0 ? Flood.WatchTree("/noisy") : null, reads: false);
        await flood.StartAsync(100, _ => unread, reads: false);
        await flood.StartAsync(50, _ => large);
        await flood.StartAsync(2, number => Flood.WatchMissing($"{longPath}/{Guid.NewGuid()}-{number}"));
        await Wait.UntilAsync(
            async () => (await FourLetterWord.AskAsync(cluster.EndPoints[0], "diag", Wait.Timeout))
                .Contains("has disconnected ip:127.0.0.2"),
            () => $"the noise has reached no limit{cluster.Output}");
    }

    private static async Task RunRoundsAsync(HealthyLoad load, Task happening)
    {
        try
        {
            for (int round = 0; round < MinRounds || !happening.IsCompleted; round++)
                await Task.WhenAll(load.RunRoundAsync(round).WaitAsync(2 * Wait.Timeout), Task.Delay(load.Pace));
        }
        finally
        {
            await happening;
        }
    }

    private static async Task CauseAsync(OrdinaryEvent happening, ITestCluster cluster, HealthyLoad load, int watched, int leader)
    {
        await Task.Delay(load.Pace / 2);
        switch (happening)
        {
            case OrdinaryEvent.Pause:
                cluster.Silos[watched].Pause();
                await Task.Delay(TimeSpan.FromSeconds(5));
                cluster.Silos[watched].Continue();
                break;
            case OrdinaryEvent.RollingRestart:
                foreach (var silo in cluster.Silos)
                {
                    Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
                    await silo.StartAgainAsync();
                }
                break;
            case OrdinaryEvent.NewLeader:
                await cluster.Silos[leader].KillAsync();
                await cluster.Silos[leader].StartAgainAsync();
                break;
            case OrdinaryEvent.Crowd:
                await load.ComeAndGoAsync(500);
                break;
            case OrdinaryEvent.LargeDeletion:
                await ((DotNetApplication)load).DeletePlansAsync();
                break;
            case OrdinaryEvent.LargestMulti:
                await ((DotNetApplication)load).CommitLargestMultiAsync();
                break;
        }
    }

    private Task RunAsync(string name, ClusterMode mode, OrdinaryEvent happening) => RunAsync(s_loads[name], mode, happening);

    private async Task RunAsync(Func<HealthyLoad> create, ClusterMode mode, OrdinaryEvent happening, bool narrowsAll = false)
    {
        await using var networks = happening == OrdinaryEvent.SlowLink || narrowsAll ? await SiloNetworks.MakeAsync(3) : null;
        await using var cluster = await TestCluster.StartAsync(mode, s_options with
        {
            Networks = networks,
            Silos = mode == ClusterMode.LogGrain ? 2 : 3,
        });
        int leader = mode == ClusterMode.Ensemble ? await cluster.FindLeaderAsync() : 0;
        int watched = (leader + 1) % cluster.Silos.Count;
        foreach (int silo in narrowsAll ? Enumerable.Range(0, cluster.Silos.Count) : [watched])
            networks?.NarrowToClients(silo, megabitsPerSecond: narrowsAll ? 200 : 500);
        await using var load = create();
        try
        {
            await load.StartAsync(cluster, watched, leader);
            await RunRoundsAsync(load, CauseAsync(happening, cluster, load, watched, leader));
            await load.VerifyAsync();
        }
        catch (Exception failure)
        {
            // The disposal of the load can throw, too, which would hide the cause.
            output.WriteLine($"{failure}{cluster.Output}");
            throw;
        }

        Assert.All(cluster.Silos, static silo => Assert.False(silo.HasExited, silo.Output));
        // ZooKeeper closes all connections when its leader stops. A silo closes only its own, and none for their load.
        bool stopsServers = happening is OrdinaryEvent.RollingRestart or OrdinaryEvent.NewLeader;
        Assert.True(stopsServers || !load.Losses.Any(), $"{load.Losses.FirstOrDefault()}{cluster.Output}");
        Assert.All(cluster.Silos, static silo => Assert.DoesNotMatch(@"Closing connection .* kB|Memory use", silo.Output));
        var (cpu, peak) = cluster.Silos[watched].Usage;
        output.WriteLine($"{load.GetType().Name}: {cpu.TotalSeconds:0.0} s of CPU time, at most {peak >> 20} MB");
    }
}

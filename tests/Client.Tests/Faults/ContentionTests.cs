using System.Diagnostics;
using System.Globalization;
using Coordination.Client.Tests.ThroughGrains;

namespace Coordination.Client.Tests.Faults;

/// <summary>Under random faults, fenced writes of two holders are never interleaved, and a contender that considers itself the
/// holder is right.</summary>
/// <remarks>COORDINATION_TEST_FAULTS sets the number of faults; COORDINATION_TEST_FAULT_SECONDS the duration of the tests through
/// grains.</remarks>
[Trait("Length", "long")]
[Collection(ExclusiveCollection.Name)]
public sealed class ContentionTests(ITestOutputHelper output)
{
    private const int Contenders = 4;

    // Two ticks, which is the minimum of the servers.
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan s_sessionTimeout = 2 * s_tick;

    private static readonly int s_faults =
        Environment.GetEnvironmentVariable("COORDINATION_TEST_FAULTS") is { Length: > 0 } faults
            ? int.Parse(faults, CultureInfo.InvariantCulture) : 80;

    private static readonly TimeSpan s_time = TimeSpan.FromSeconds(
        Environment.GetEnvironmentVariable("COORDINATION_TEST_FAULT_SECONDS") is { Length: > 0 } seconds
            ? int.Parse(seconds, CultureInfo.InvariantCulture) : 10);

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Single_server_process(ServerKind kind)
    {
        await using var server = await Servers.StartAsync(kind, s_tick);
        await InjectFaultsAsync([server], TimeSpan.FromSeconds(4));
    }

    [Fact]
    public async Task Silos_with_shared_database()
    {
        await using var cluster = await PostgresCluster.StartAsync(
            ClusterOptions.LongTimeouts with { Silos = 2, TickTime = s_tick });
        await InjectFaultsAsync(cluster.Silos, TimeSpan.FromSeconds(6));
    }

    [Fact]
    public async Task Single_silo_through_grains()
    {
        string tick = ((int)s_tick.TotalMilliseconds).ToString(CultureInfo.InvariantCulture);
        await using var silo = await SiloInProcess.StartAsync(FreePort.Take(), "--tick-time", tick);
        await InjectFaultsAsync(silo);
    }

    [Fact]
    public async Task Killed_silo_through_grains()
    {
        await using var silo = await SiloInOtherProcess.StartAsync(s_tick);
        await InjectFaultsAsync(silo);
    }

    // Whether enough holders have changed and enough sessions have ended for a meaningful result.
    private static bool HasEnoughChanges(Dictionary<string, FencedStore> stores, int expirations) =>
        expirations > 0 && stores.Values.All(static store => store.HolderCount > Contenders);

    private static Dictionary<string, FencedStore> Stores() => new() { ["lock"] = new(), ["master"] = new() };

    // A violation is reported even if the test has failed for another reason.
    private static void ExpectNoViolation(Dictionary<string, FencedStore> stores) =>
        Assert.True(
            stores.Values.All(static store => store.Violations.Count == 0),
            string.Join('\n', stores.Values.SelectMany(static store => store.Violations)));

    private async Task InjectFaultsAsync(IReadOnlyList<SiloProcess> servers, TimeSpan serverKilledEvery)
    {
        var stores = Stores();
        var clock = Stopwatch.StartNew();
        await using var faulty = new FaultyNetwork(servers, Contenders, s_sessionTimeout, stores);
        try
        {
            await faulty.InjectFaultsAsync(s_faults, serverKilledEvery, () => HasEnoughChanges(stores, faulty.Expirations));
            await faulty.StopAsync(3 * Servers.Soon);
        }
        finally
        {
            ExpectNoViolation(stores);
        }

        Check(stores, faulty.Faults, faulty.Expirations, clock.Elapsed);
    }

    private async Task InjectFaultsAsync(IGrainSilo silo)
    {
        var stores = Stores();
        var clock = Stopwatch.StartNew();
        await using var faulty = new FaultyGrainNetwork(silo, Contenders, s_sessionTimeout, stores);
        try
        {
            await faulty.InjectFaultsAsync(s_time, TimeSpan.FromSeconds(4), () => HasEnoughChanges(stores, faulty.Expirations));
            await faulty.StopAsync(3 * Servers.Soon);
        }
        finally
        {
            ExpectNoViolation(stores);
        }

        Check(stores, faulty.Faults, faulty.Expirations, clock.Elapsed);
    }

    private void Check(
        Dictionary<string, FencedStore> stores, IReadOnlyDictionary<string, int> faults, int expirations, TimeSpan elapsed)
    {
        foreach (var (fault, count) in faults.OrderBy(static fault => fault.Key, StringComparer.Ordinal))
            output.WriteLine($"{count,6} {fault}");
        output.WriteLine($"{expirations,6} sessions ended before their client, in {elapsed.TotalSeconds:0} s");
        foreach (var (name, store) in stores)
            output.WriteLine($"{store.HolderCount,6} times {name} was held; {store.Accepted} writes accepted, {store.Refused} refused");
        Assert.True(HasEnoughChanges(stores, expirations), "too few holders have changed");
    }
}

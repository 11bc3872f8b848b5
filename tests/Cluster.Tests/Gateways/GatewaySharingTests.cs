using System.Text.Json.Nodes;
using Coordination.Client;
using Coordination.Grains;
using Orleans.Runtime;
using Orleans.Runtime.Placement;
using ErrorCode = Coordination.Protocol.ErrorCode;

namespace Coordination.Cluster.Tests.Gateways;

/// <summary>Orleans clients as separate applications. They come from 127.0.0.1 and from ::1.</summary>
[Trait("Length", "long")]
public sealed class GatewaySharingTests
{
    private const int LargeSize = 900_000;
    private const int LargeZnodes = 12;

#pragma warning disable CA5350 // ZooKeeper's digests use SHA-1.
    private static readonly string s_superuser =
        $"super:{Convert.ToBase64String(System.Security.Cryptography.SHA1.HashData("super:pw"u8))}";
#pragma warning restore CA5350

    private static readonly ClusterOptions s_silos = ClusterOptions.LongTimeouts with
    {
        Name = "coordination",
        NeedsNewProcesses = true,
        Arguments = static _ => ["--gateway-address", "::", "--super-digest", s_superuser],
    };

    private static readonly ClusterOptions s_smallSilos = s_silos with
    {
        Environment = static _ => new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "0x10000000" },
    };

    [Fact]
    public async Task Top_and_restrictions_tell_Orleans_clients_apart()
    {
        await using var cluster = await StandaloneCluster.StartAsync(s_silos);
        await using var quiet = await Scheduler.StartAsync($"{cluster.Gateways[0]}");
        await using var noisy = await Scheduler.StartAsync($"[::1]:{cluster.Gateways[0].Port}");
        var root = noisy.Grains.GetGrain<IZnodeGrain>("/");
        await Task.WhenAll(
            quiet.ExpectLeadingAsync(), noisy.ExpectLeadingAsync(), root.GetAsync(),
            quiet.Grains.GetGrain<IZnodeGrain>("/").GetAsync());
        string top = $"{JsonNode.Parse(await RunAsync("top", "-o", "json"))!["clients"]}";
        // Each has a session, and calls without one.
        Assert.Equal((2, 2), (top.AsSpan().Count("\"::1\""), top.AsSpan().Count("\"127.0.0.1\"")));

        await RunAsync("restrict", "::1", "--rate", "5", "--for", "1h");
        var failures = await Task.WhenAll(
            Enumerable.Range(0, 200).Select(_ => Record.ExceptionAsync(() => root.GetAsync()).AsTask()));
        Assert.InRange(failures.Count(static failure => failure is null), 5, 100);
        Assert.All(
            failures.OfType<Exception>(), static one => Assert.Equal(ErrorCode.ThrottledOperation, ((ZnodeException)one).Code));

        var direct = await GrainSession.OpenAsync(noisy.Grains, 1, new(40_000));
        var ended = noisy.Session.Ended;
        await RunAsync("restrict", "::1", "--block", "--for", "1h");
        Func<Task>[] calls =
        [
            () => root.GetAsync(), () => root.SetAsync([1]), () => direct.TakeNumbersAsync("jobs", 1), direct.AttachAsync,
            direct.KeepAliveAsync,
        ];
        foreach (var call in calls)
            Assert.Contains("blocked ip:::1", (await Assert.ThrowsAsync<ZnodeException>(call)).Message);
        await Wait.UntilAsync(() => ended.IsCancellationRequested);
        await quiet.ExpectLeadingAsync();

        async Task<string> RunAsync(params string[] arguments)
        {
            var run = await ToolRun.RunAsync(cluster.Silos[0].HostAndPort, [.. arguments, "--digest", "super:pw"]);
            Assert.True(run.ExitCode == 0, run.Error);
            return run.Text;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Limited_client_keeps_its_session_during_a_burst_that_outlasts_its_timeout(bool usesOrleans)
    {
        await using var cluster = await StandaloneCluster.StartAsync(
            ClusterOptions.Default with { UsesDefaults = false, Arguments = s_silos.Arguments });
        string server = cluster.Silos[0].HostAndPort;
        await using var scheduler = await Scheduler.StartAsync($"{cluster.Gateways[0]}");
        await using var plain = await CoordinationClient.ConnectAsync(server);
        var client = usesOrleans ? scheduler.Session.Client : plain;
        await client.CreateAsync("/own", CreateOptions.Ephemeral);
        var run = await ToolRun.RunAsync(server, "restrict", "127.0.0.1", "--rate", "50", "--for", "1h", "--digest", "super:pw");
        Assert.True(run.ExitCode == 0, run.Error);

        await Wait.ForAsync(Task.WhenAll(Enumerable.Range(0, 350).Select(_ =>
            Task.WhenAll(client.GetDataAsync("/own").AsTask(), client.SetDataAsync("/own", new byte[1]).AsTask()))));

        Assert.Equal(350, (await client.GetDataAsync("/own")).Version);
    }

    // The noisy client reaches one silo. With three, most of its responses come from the others, and pass through that one.
    [Theory]
    [InlineData(ClusterMode.Standalone)]
    [InlineData(ClusterMode.Ensemble)]
    [Trait("Runs", "alone")]
    public async Task Flood_of_direct_calls_harms_no_other_scheduler(ClusterMode mode)
    {
        await using var cluster = await TestCluster.StartAsync(mode, s_smallSilos with
        {
            Arguments = static _ => ["--gateway-address", "::", "--advertised-gateway-address", $"127.0.0.1:{FreePort.Take()}"],
        });
        await using var link = new TcpProxy(cluster.Gateways[0]);
        await using var quiet = await Scheduler.StartAsync($"[::1]:{cluster.Gateways[0].Port}");
        await using var noisy = await Scheduler.StartAsync($"{link.EndPoint}");
        await CreateLargeAsync(cluster, noisy);
        await quiet.ExpectLeadingAsync();

        var root = noisy.Grains.GetGrain<IZnodeGrain>("/");
        await ExpectLeadingDuringAsync(Task.WhenAll(Enumerable.Range(0, 20_000).Select(_ => root.SetAsync([1]))));
        // Ten times the silo's heap, which the client does not receive.
        link.SilenceAnswers();
        await ExpectLeadingDuringAsync(ReadLargeAsync(noisy, 3000).WaitAsync(TimeSpan.FromSeconds(5)));

        var values = await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => quiet.Session.Znode("/large-0").GetAsync()));
        Assert.All(values, static value => Assert.Equal(LargeSize, value.Data!.Length));
        await ReadLargeAsync(quiet, 300);
        await quiet.ExpectLeadingAsync();
        Assert.DoesNotContain("OutOfMemory", cluster.Output);

        async Task ExpectLeadingDuringAsync(Task flood)
        {
            do
            {
                await Task.Delay(100);
                await quiet.ExpectLeadingAsync();
            }
            while (!flood.IsCompleted);
        }
    }

    [Fact]
    [Trait("Runs", "alone")]
    public async Task Burst_of_direct_reads_beyond_the_heaps_of_all_silos_succeeds()
    {
        await using var cluster = await EnsembleCluster.StartAsync(s_smallSilos);
        await using var scheduler = await Scheduler.StartAsync(string.Join(',', cluster.Gateways));
        await CreateLargeAsync(cluster, scheduler);
        await scheduler.ExpectLeadingAsync();

        await ReadLargeAsync(scheduler, 900);

        await scheduler.ExpectLeadingAsync();
        Assert.DoesNotContain("OutOfMemory", cluster.Output);
    }

    [Fact]
    public async Task Counter_needs_a_ticket_if_logins_are_enforced()
    {
        await using var cluster = await StandaloneCluster.StartAsync(
            s_silos with { Arguments = static _ => ["--enforce-auth-enabled", "true", "--enforce-auth-schemes", "digest"] });
        await using var scheduler = await Scheduler.StartAsync($"{cluster.Gateways[0]}");
        var sequencer = scheduler.Grains.GetGrain<ISequencerGrain>(0);
        await using var typed = await OrleansSession.OpenAsync(
            scheduler.Grains, static options => options with { Credentials = [Credential.Digest("a", "b")] });
        var direct = await GrainSession.OpenAsync(
            scheduler.Grains, 1, new(40_000, Credentials: [new("digest", "a:b"u8.ToArray())]));

        var rejected = await Assert.ThrowsAsync<ZnodeException>(() => sequencer.TakeAsync("jobs", 1));
        Assert.Equal(ErrorCode.SessionClosedRequireSaslAuth, rejected.Code);

        Assert.Equal(0, (await typed.TakeNumbersAsync("jobs", 1)).First);
        Assert.Equal(1, (await direct.TakeNumbersAsync("jobs", 1)).First);
        Assert.Equal(2, (await sequencer.TakeAsync("jobs", 1, direct.Ticket)).First);
    }

    // Each silo gets the grains of some.
    private static async Task CreateLargeAsync(ITestCluster cluster, Scheduler scheduler)
    {
        var management = scheduler.Grains.GetGrain<IManagementGrain>(0);
        await Wait.UntilAsync(async () => (await management.GetHosts(onlyActive: true)).Count == cluster.Silos.Count);
        SiloAddress[] silos = [.. (await management.GetHosts(onlyActive: true)).Keys];
        for (int index = 0; index < LargeZnodes; index++)
        {
            RequestContext.Set(IPlacementDirector.PlacementHintKey, silos[index % silos.Length]);
            await scheduler.Grains.GetGrain<IZnodeGrain>($"/large-{index}").CreateAsync(new(new byte[LargeSize]));
        }
    }

    private static Task ReadLargeAsync(Scheduler scheduler, int count) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(async index =>
        {
            var value = await scheduler.Grains.GetGrain<IZnodeGrain>($"/large-{index % LargeZnodes}").GetAsync();
            Assert.Equal(LargeSize, value.Data!.Length);
        }));
}

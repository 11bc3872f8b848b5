using System.Text.Json.Nodes;
using Coordination.Client;
using Coordination.Grains;
using ErrorCode = Coordination.Protocol.ErrorCode;

namespace Coordination.Cluster.Tests.Gateways;

/// <summary>Orleans clients as separate applications. They come from 127.0.0.1 and from ::1.</summary>
[Trait("Length", "long")]
public sealed class GatewaySharingTests
{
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
        var failures = await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => Record.ExceptionAsync(() => root.GetAsync())));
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

    [Fact]
    [Trait("Runs", "alone")]
    public async Task Flood_of_direct_calls_at_one_silo_harms_no_other_scheduler()
    {
        await using var cluster = await StandaloneCluster.StartAsync(s_silos with
        {
            Environment = static _ => new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "0x10000000" },
        });
        await using var link = new TcpProxy(cluster.Gateways[0]);
        await using var quiet = await Scheduler.StartAsync($"[::1]:{cluster.Gateways[0].Port}");
        await using var noisy = await Scheduler.StartAsync($"{link.EndPoint}");
        var large = noisy.Grains.GetGrain<IZnodeGrain>("/large");
        await large.CreateAsync(new(new byte[900_000]));
        await quiet.ExpectLeadingAsync();

        var root = noisy.Grains.GetGrain<IZnodeGrain>("/");
        await ExpectLeadingDuringAsync(Task.WhenAll(Enumerable.Range(0, 20_000).Select(_ => root.SetAsync([1]))));
        // Ten times the silo's heap, which the client does not receive.
        link.SilenceAnswers();
        var reads = Task.WhenAll(Enumerable.Range(0, 3000).Select(_ => large.GetAsync()));
        await ExpectLeadingDuringAsync(reads.WaitAsync(TimeSpan.FromSeconds(5)));

        var values = await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => quiet.Session.Znode("/large").GetAsync()));
        Assert.All(values, static value => Assert.Equal(900_000, value.Data!.Length));
        Assert.DoesNotContain("OutOfMemory", cluster.Output);
        // The unsent responses still share the earlier value.
        var direct = quiet.Grains.GetGrain<IZnodeGrain>("/large");
        await direct.SetAsync(new byte[800_000]);
        Assert.Equal(800_000, (await direct.GetAsync()).Data!.Length);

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

        foreach (var call in (Func<Task>[])[() => sequencer.TakeAsync("jobs", 1), () => sequencer.TakeSuffixAsync("jobs")])
            Assert.Equal(ErrorCode.SessionClosedRequireSaslAuth, (await Assert.ThrowsAsync<ZnodeException>(call)).Code);

        Assert.Equal(0, (await typed.TakeNumbersAsync("jobs", 1)).First);
        Assert.Equal(1, (await direct.TakeNumbersAsync("jobs", 1)).First);
        Assert.Equal("0000000002", await sequencer.TakeSuffixAsync("jobs", direct.Ticket));
    }
}

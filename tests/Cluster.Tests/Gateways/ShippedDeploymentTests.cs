using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Coordination.Client;
using Coordination.Cluster.Tests.Ensembles;
using Coordination.Cluster.Tests.Histories.Faults;
using Coordination.Cluster.Tests.Load;
using Npgsql;

namespace Coordination.Cluster.Tests.Gateways;

/// <summary>Schedulers without settings of their own, at silos with the gateway settings of the shipped deployments.</summary>
public sealed class ShippedDeploymentTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int MaxSilos = 5;
    private const string SuperDigest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=";

    private readonly Stack<IAsyncDisposable> _owned = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (var owned in _owned)
            await owned.DisposeAsync();
    }

    [Theory]
    [InlineData("docker-compose.yml")]
    [InlineData("docker-compose.ensemble.yml")]
    public void Compose_publishes_gateways_only_on_loopback_and_with_TLS(string file)
    {
        string text = File.ReadAllText(Path.Combine(RepositoryRoot.Path, file));
        Assert.Equal(
            [
                "127.0.0.1:30000:30000", "127.0.0.1:30001:30000", "127.0.0.1:30002:30000",
                "127.0.0.1:${COORDINATION_CONSOLE_PORT:-8080}:8080",
            ],
            Find(text, """- "(.*:\d+)"\n""").Where(static port => !port.EndsWith(":2181", StringComparison.Ordinal)));
        Assert.Contains("COORDINATION_SILO_TLS: \"true\"", text);
        Assert.DoesNotMatch(":/(certificates|secrets)", text.Split("\n  scheduler:").ElementAtOrDefault(1) ?? "");
    }

    [LinuxFact]
    [Trait("Length", "release")]
    [Trait("Part", "schedulers")]
    public async Task Schedulers_keep_leading_through_the_Service_of_the_chart()
    {
        const string values = "existingSecret=zk,gateway.enabled=true,networkPolicy.gatewayFrom[0].podSelector.matchLabels.app=a";
        string chart = await ClientProgram.RunAsync(
            new ProcessStartInfo("helm", ["template", "zk", $"{RepositoryRoot.Path}/deploy/helm/coordination", "--set", values]),
            "helm", Wait.Timeout);
        string[] arguments = [.. Find(chart, @"(--gateway-\w+=[\d.:]+)").Distinct()];
        int port = int.Parse(Find(chart, @"--gateway-port=(\d+)").First(), CultureInfo.InvariantCulture);
        var networks = Own(await SiloNetworks.MakeAsync(MaxSilos));
        networks.JoinTestToSilos();
        var cluster = Own(await EnsembleCluster.StartAsync(ClusterOptions.Default with
        {
            Networks = networks,
            Arguments = silo => ["--silo-address", $"{networks.SiloAddressOf(silo)}", "--super-digest", SuperDigest, .. arguments],
        }));
        // The chart, too, creates a superuser for its hooks.
        cluster.Login = ["--digest", "super:test"];
        var service = Own(new TcpProxy(new IPEndPoint(networks.SiloAddressOf(0), port)));

        await ChangeSilosAsync(cluster, $"{service.EndPoint}");
    }

    [Fact]
    [Trait("Length", "release")]
    [Trait("Part", "schedulers")]
    [Trait("Runs", "alone")]
    public async Task Five_silos_serve_200_sessions_of_20_schedulers_with_50_database_connections()
    {
        var database = await PostgresServer.StartAsync();
        // The server allows 100.
        for (int i = 0; i < 50; i++)
            await Own(new NpgsqlConnection($"{database.ConnectionString};Pooling=false")).OpenAsync();
        var cluster = Own(await PostgresCluster.StartAsync(
            ClusterOptions.Default with { UsesDefaults = false, Silos = MaxSilos, ForwardsWrites = true }, database));
        var schedulers = await StartSchedulersAsync(20, $"{cluster.Gateways[0]}");
        var ends = new List<CancellationToken>();
        foreach (var scheduler in schedulers.SelectMany(static one => Enumerable.Repeat(one, 9)))
            ends.Add(Own(await OrleansSession.OpenAsync(scheduler.Grains)).Ended);

        await cluster.Silos[1].TerminateAsync(Wait.Timeout);
        await cluster.Silos[1].StartAgainAsync();

        await Task.WhenAll(schedulers.Select(static one => one.ExpectLeadingAsync()));
        Assert.DoesNotContain(ends, static ended => ended.IsCancellationRequested);
        Assert.DoesNotContain("too many clients", cluster.Output);
    }

    private static IEnumerable<string> Find(string text, string pattern) =>
        Regex.Matches(text, pattern).Select(static match => match.Groups[1].Value);

    private async Task ChangeSilosAsync(ITestCluster cluster, string connection)
    {
        var schedulers = await StartSchedulersAsync(3, connection);
        await using var load = await WriteLoad.StartAsync(
            cluster, new() { ClientsPerSilo = 1, SessionTimeout = TimeSpan.FromSeconds(40), Grains = schedulers[0].Grains });
        SiloProcess[] first = [.. cluster.Silos];
        while (cluster.Silos.Count < MaxSilos)
            await cluster.AddSiloAsync();
        await ExpectSilosAsync(MaxSilos, "added");
        for (int silo = MaxSilos - 1; silo >= first.Length; silo--)
        {
            if (cluster is EnsembleCluster ensemble)
                await ensemble.OperateAsync(0, 0, ["remove", $"{silo + 1}", .. ensemble.Login]);
            if (!cluster.Silos[silo].HasExited)
                await cluster.Silos[silo].TerminateAsync(Wait.Timeout);
            await ExpectSilosAsync(silo, "removed");
        }
        foreach (var silo in first)
        {
            await silo.TerminateAsync(Wait.Timeout);
            await silo.StartAgainAsync();
            await ExpectSilosAsync(first.Length, "restarted");
        }
        await first[1].KillAsync();
        await ExpectSilosAsync(first.Length - 1, "killed");
        await first[1].StartAgainAsync();
        await ExpectSilosAsync(first.Length, "started");
        await SiloFaults.PauseAsync(first[2], "silo 2", load.Faults, TimeSpan.FromSeconds(13));
        await ExpectSilosAsync(first.Length - 1, "frozen");
        output.WriteLine(await load.VerifyAsync(first[..2]));

        async Task ExpectSilosAsync(int atLeast, string step)
        {
            output.WriteLine($"{DateTime.UtcNow:T} {step}");
            load.Faults.Fault($"silo {step}");
            foreach (var scheduler in schedulers)
            {
                await Wait.UntilAsync(
                    async () => (await scheduler.ReadGatewayPortsAsync()).Length >= atLeast, () => cluster.Output);
                await scheduler.ExpectLeadingAsync();
            }
        }
    }

    private async Task<List<Scheduler>> StartSchedulersAsync(int count, string connection)
    {
        var schedulers = new List<Scheduler>();
        while (schedulers.Count < count)
        {
            schedulers.Add(Own(await Scheduler.StartAsync(connection)));
            await schedulers[^1].ExpectLeadingAsync();
        }
        return schedulers;
    }

    private T Own<T>(T resource)
        where T : IAsyncDisposable
    {
        _owned.Push(resource);
        return resource;
    }
}

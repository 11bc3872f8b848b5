using System.Collections.Concurrent;
using System.Threading.Channels;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Sessions;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime;
using static Coordination.Client.Tests.Providers.ScriptGrain;

namespace Coordination.Client.Tests.Providers;

/// <summary>Locks and leadership in an application's own grains.</summary>
[Trait("Length", "long")]
public sealed class GrainLockTests(Servers servers) : ProviderTest(servers)
{
    internal const string Page = "docs/develop/orleans.md";

    private const string Path = "/lock";

    private readonly Channel<string> _events = Channel.CreateUnbounded<string>();

    private GrainLockOptions Reporting => new() { OnLost = _ => ReportAsync("lost") };

    [Theory]
    [BothServers]
    public async Task Loss_is_reported_in_the_grains_turn_and_fences_writes(ServerKind kind)
    {
        var network = Own(Network(kind));
        var client = Client(network);
        var application = await StartAsync(client);
        var (first, second) = (NewGrain(application), NewGrain(application));
        var held = await CallAsync(first, grain => grain.AcquireLockAsync(Path, Soon, Reporting));
        Assert.Null(await CallAsync(second, static grain => grain.TryAcquireLockAsync(Path, TimeSpan.Zero)));
        var timeout = await Assert.ThrowsAsync<TimeoutException>(
            () => CallAsync(second, static grain => grain.AcquireLockAsync(Path, Wait.Short)));
        Assert.StartsWith("The lock /lock was not acquired within", timeout.Message);
        Assert.StartsWith($"{first.GetGrainId()} on ", (await new DistributedLock(client, Path).GetContendersAsync())[0]);

        await CallAsync(first, async _ =>
        {
            await SessionEnder.EndAsync(network, client.Session!);
            await Wait.UntilAsync(() => held.LostToken.IsCancellationRequested);
            await Task.Delay(Wait.Short);
            await ReportAsync("end of the call");
        });

        await ExpectAsync("end of the call", "lost");
        Assert.False(held.IsHeld);
        var next = await CallAsync(second, static grain => grain.AcquireLockAsync(Path, Soon));
        Assert.True(next.FencingToken > held.FencingToken);
        var failure = await Assert.ThrowsAsync<TransactionFailedException>(
            async () => await client.BeginTransaction().CheckHeld(held).Create("/late").CommitAsync());
        Assert.IsType<LockLostException>(failure.Reason);
    }

    [Fact]
    public async Task Release_and_deactivation_free_the_lock_without_a_callback()
    {
        var client = Client(ServerKind.Silo);
        var application = await StartAsync(client);
        var grain = NewGrain(application);
        await CallAsync(grain, async self =>
        {
            await (await self.AcquireLockAsync(Path, Soon, Reporting)).DisposeAsync();
            // This one is lost first, but released before the callback has its turn.
            await using var lost = await self.AcquireLockAsync(Path, TimeSpan.Zero, Reporting);
            await client.DeleteAsync(lost.Path);
            await Wait.UntilAsync(() => lost.LostToken.IsCancellationRequested);
            await Task.Delay(Wait.Short);
        });
        await CallAsync(grain, async self =>
        {
            var held = await self.AcquireLockAsync(Path, Soon, Reporting);
            self.JoinElection(Path, _ => ReportAsync("elected"), Reporting);
            await Wait.UntilAsync(async () => (await client.GetChildrenAsync(Path)).Names.Count == 2);
            self.Deactivating = async () => await ReportAsync($"deactivating: {await client.ExistsAsync(held.Path) is not null}");
            self.DeactivateOnIdle();
        });

        await using (await Wait.ForAsync(new DistributedLock(client, Path).AcquireAsync()))
            await ExpectAsync("deactivating: True");
        Assert.DoesNotContain(application.Log.Warnings, static warning => warning.Contains(Path));
    }

    [Fact]
    public async Task Idle_holders_and_candidates_stay_active()
    {
        var application = await StartAsync(Client(ServerKind.Silo), static silo => silo.Configure<GrainCollectionOptions>(
            static options => (options.CollectionQuantum, options.CollectionAge) =
                (TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(3))));
        var held = await CallAsync(await ReportingGrainAsync("holder"), static grain => grain.AcquireLockAsync(Path, Soon));
        var election = await CallAsync(
            await ReportingGrainAsync("candidate"),
            static grain => Task.FromResult(grain.JoinElection(Path, static _ => Task.CompletedTask)));

        // The second one is collected at least one age after the others would be.
        for (int i = 0; i < 2; i++)
        {
            await ReportingGrainAsync("idle");
            await ExpectAsync("idle");
        }
        await held.DisposeAsync();
        await ExpectAsync("holder");
        await election.DisposeAsync();
        await ExpectAsync("candidate");

        async Task<IScriptGrain> ReportingGrainAsync(string name)
        {
            var grain = NewGrain(application);
            await CallAsync(grain, self => Task.FromResult(self.Deactivating = () => ReportAsync(name)));
            return grain;
        }
    }

    [Theory]
    [BothServers]
    public async Task Leadership_passes_on_after_a_loss_a_release_and_the_end(ServerKind kind)
    {
        var client = Client(kind);
        var application = await StartAsync(client);
        var tokens = new ConcurrentQueue<long>();
        var grainOfB = NewGrain(application);
        var a = await JoinAsync(NewGrain(application), "a");
        await ExpectAsync("a elected");
        var b = await JoinAsync(grainOfB, "b");
        await WaitForCandidatesAsync(2);
        Assert.Null(b.Leadership);

        await a.Leadership!.DisposeAsync();
        await ExpectAsync("b elected");
        await WaitForCandidatesAsync(2);
        await a.DisposeAsync();
        await WaitForCandidatesAsync(1);
        await client.DeleteAsync(b.Leadership!.Path);
        await ExpectAsync("b lost", "b elected");
        await b.DisposeAsync();

        Assert.Null(b.Leadership);
        await WaitForCandidatesAsync(0);
        // A report of the end would reach the grain before this one.
        await JoinAsync(grainOfB, "c");
        await ExpectAsync("c elected");
        Assert.Equal(tokens.Distinct().Order(), tokens);

        Task WaitForCandidatesAsync(int count) =>
            Wait.UntilAsync(async () => (await new LeaderSelector(client, Path).GetCandidatesAsync()).Count == count);

        Task<GrainElection> JoinAsync(IScriptGrain candidate, string name) => CallAsync(candidate, grain =>
        {
            var scheduler = TaskScheduler.Current;
            return Task.FromResult(grain.JoinElection(
                Path,
                lead =>
                {
                    tokens.Enqueue(lead.FencingToken);
                    return ReportInGrainAsync("elected");
                },
                new GrainLockOptions { OnLost = _ => ReportInGrainAsync("lost") }));

            Task ReportInGrainAsync(string text) => ReportAsync(TaskScheduler.Current == scheduler ? $"{name} {text}" : "outside");
        });
    }

    [Fact]
    public async Task Leaving_releases_a_leadership_whose_callback_still_waits()
    {
        var client = Client(ServerKind.Silo);
        var candidate = NewGrain(await StartAsync(client));
        await CallAsync(candidate, async grain =>
        {
            var election = grain.JoinElection(Path, _ => ReportAsync("elected"), Reporting);
            await Wait.UntilAsync(async () => (await new LeaderSelector(client, Path).GetCandidatesAsync()).Count == 1);
            await Task.Delay(Wait.Short);
            await election.DisposeAsync();
            await using var held = await grain.AcquireLockAsync(Path, TimeSpan.FromSeconds(20));
        });
        // The waiting callback has its turn before that of a later election.
        await CallAsync(candidate, grain => Task.FromResult(grain.JoinElection(Path, _ => ReportAsync("elected later"))));
        await ExpectAsync("elected later");
    }

    [Fact]
    public async Task Election_continues_after_errors_and_logs_them()
    {
        var client = Client(ServerKind.Silo);
        var application = await StartAsync(client);
        await client.CreateAsync(Path, new CreateOptions { Acl = [new(Permissions.Read | Permissions.Admin, Identity.Anyone)] });
        int calls = 0;
        var options = new GrainLockOptions
        {
            OnLost = _ => Task.WhenAll(ReportAsync("lost"), Task.FromException(new IOException())),
        };
        await CallAsync(NewGrain(application), grain => Task.FromResult(
            grain.JoinElection(Path, _ => ++calls == 1 ? throw new IOException() : ReportAsync("elected"), options)));
        await Wait.UntilAsync(() => application.Log.Warnings.Any(static warning => warning.Contains("cannot lead /lock")));

        await client.SetAclAsync(Path, [Acl.Open]);

        await ExpectAsync("lost", "elected");
        Assert.Contains(application.Log.Warnings, static warning => warning.StartsWith("The OnLost callback of script/"));
    }

    [Fact]
    public async Task Options_select_the_client_and_the_lock_delay()
    {
        var (network, other) = (Own(Network(ServerKind.Silo)), Client(ServerKind.Silo));
        var keyed = Client(network);
        var grain = NewGrain(await StartAsync(other, silo => silo.Services.AddKeyedSingleton<ICoordinationClient>("keyed", keyed)));
        var options = Reporting with { ServiceKey = "keyed", LockDelay = TimeSpan.FromHours(1) };
        await CallAsync(grain, self => self.AcquireLockAsync(Path, Soon, options));

        await SessionEnder.EndAsync(network, keyed.Session!);

        await ExpectAsync("lost");
        Assert.Null(await new DistributedLock(other, Path).TryAcquireAsync(TimeSpan.Zero));
        var failure = await Assert.ThrowsAsync<OrleansConfigurationException>(
            () => CallAsync(grain, self => self.AcquireLockAsync(Path, Soon, options with { ServiceKey = "unknown" })));
        Assert.StartsWith("The lock /lock: no ICoordinationClient has the ServiceKey 'unknown'", failure.Message);
    }

    [Fact]
    public async Task Documented_grains_run()
    {
        string source = await File.ReadAllTextAsync($"{RepositoryRoot.Path}/tests/Client.Tests/Providers/ExampleGrains.cs");
        Assert.Equal(
            source.Split("// example\n").Skip(1).Select(static example => example.Trim()),
            (await DocumentationPage.ReadCodeAsync(Page))["csharp"].Where(static code => code.Contains(": Grain,"))
                .Select(static example => example.Trim()));
        var client = Client(ServerKind.Silo);
        var grains = (await StartAsync(client)).Grains;
        await client.CreateAsync("/prices");

        await grains.GetGrain<IImportGrain>("a").ImportAsync("3"u8.ToArray());
        Assert.Equal("3", (await client.GetDataAsync("/prices")).Text);
        await Wait.UntilAsync(grains.GetGrain<IJanitorGrain>("a").IsLeaderAsync);
        await Wait.UntilAsync(async () => (await client.GetDataAsync("/prices")).Data.IsEmpty);
    }

    [Fact]
    public async Task Own_cluster_as_a_transport_is_rejected_with_the_remedy()
    {
        const string Remedy = "builder.AddCoordinationClient(\"Coordination\")";
        var client = Client(ServerKind.Silo);
        var application = await StartAsync(client);
        var failure = await Assert.ThrowsAsync<ArgumentException>(() => CallAsync(
            NewGrain(application), static grain => GrainSession.OpenAsync(grain.Factory, 1, new SessionOpening(10_000))));
        Assert.Contains(Remedy, failure.Message);
        await using var own = new CoordinationClient(Options("/").UseOrleans(application.Grains));
        await Wait.UntilAsync(() => own.ConnectFailure?.Contains(Remedy) == true);

        // An Orleans client that has not started yet does not know its cluster.
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<ICoordinationClient>(client);
        using var host = builder.UseOrleansClient(static orleans => orleans.UseCoordinationClustering()).Build();
        await using var early = new CoordinationClient(Options("/").UseOrleans(host.Services.GetRequiredService<IClusterClient>()));
        await host.StartAsync();
        await Wait.UntilAsync(() => early.ConnectFailure?.Contains(Remedy) == true);
        await host.StopAsync();
    }

    private static IScriptGrain NewGrain(Application application) => application.Grains.GetGrain<IScriptGrain>(Guid.NewGuid());

    private async Task<Application> StartAsync(ICoordinationClient client, Action<ISiloBuilder>? configure = null)
    {
        var application = Own(new Application(silo =>
        {
            silo.UseCoordinationClustering().Services.AddSingleton(client);
            configure?.Invoke(silo);
        }));
        await application.StartAsync();
        return application;
    }

    private Task ReportAsync(string text) => _events.Writer.WriteAsync(text).AsTask();

    /// <summary>Waits for events, and checks that no other one follows.</summary>
    private async Task ExpectAsync(params string[] expected)
    {
        foreach (string text in expected)
            Assert.Equal(text, await Wait.ForAsync(_events.Reader.ReadAsync().AsTask()));
        await Task.Delay(Wait.Short);
        Assert.False(_events.Reader.TryRead(out string? further), further);
    }
}

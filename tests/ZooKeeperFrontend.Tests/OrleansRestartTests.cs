using System.Net;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Hosting;
using Coordination.Hosting.Clustering;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Coordination.Server.Background;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend.FourLetterWords;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Runtime;

namespace Coordination.ZooKeeperFrontend.Tests;

/// <summary>A failure of Orleans starts only Orleans again. The silo is the single server of an ensemble.</summary>
[Trait("Length", "long")]
public sealed class OrleansRestartTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();
    private readonly IPEndPoint _clientPort = new(IPAddress.Loopback, FreePort.Take());
    private readonly string _ensemble = $"1=localhost:{FreePort.Take()}";
    private readonly int _siloPort = FreePort.Take(), _gatewayPort = FreePort.Take();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Start_fails_if_the_mode_lacks_a_service_for_Orleans()
    {
        string[] arguments =
        [
            "--data-dir", _folder.Path, "--http-port", "0", "--client-port", $"{_clientPort.Port}",
            "--gateway-port", $"{_gatewayPort}",
        ];
        var values = OptionSources.Read(arguments, new Dictionary<string, string>(), []).Configuration;
        var setup = new SiloSetup(SiloOptionsReader.Read(values));

        var failure = await Assert.ThrowsAnyAsync<Exception>(
            () => Hosting.RunningSilo.StartAsync(setup, static setup => new ModeWithoutSiloTable(setup), default));

        Assert.Contains("the silo lacks the service ISiloTable", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Orleans_that_is_declared_dead_starts_again_without_disconnecting_clients()
    {
        int generation;
        await using (var silo = await StartAsync())
        {
            await using var client = await RawZooKeeperClient.ConnectAsync(_clientPort);
            client.KeepAlive(TimeSpan.FromSeconds(1));
            var (grains, observer) = (silo.Orleans.GetRequiredService<IGrainFactory>(), new Observer());
            var subscriber = grains.CreateObjectReference<IZnodeObserver>(observer);
            await grains.GetGrain<IZnodeGrain>("/node").SubscribeAsync(subscriber);
            Assert.NotEqual(0, WatchCount(silo));

            var dead = AddressOf(silo);
            await DeclareDeadAsync(silo.Orleans, dead);
            await Wait.UntilAsync(() => HealthOf(silo.Services).Failures == 1);
            Assert.True((await client.CreateAsync("/node", [1])).IsOk);
            await Wait.UntilAsync(() => HealthOf(silo.Services).Cause is null);

            generation = AddressOf(silo).Generation;
            Assert.True(generation > dead.Generation);
            // The new run restores the stored subscriber. Only a watch that the dead run has left would outlast this call.
            grains = silo.Orleans.GetRequiredService<IGrainFactory>();
            await grains.GetGrain<IZnodeGrain>("/node").UnsubscribeAsync(subscriber);
            Assert.Equal(0, WatchCount(silo));
            Assert.True((await client.SetDataAsync("/node", [2])).IsOk);
            Assert.Equal([2], (await grains.GetGrain<IZnodeGrain>("/node").GetAsync()).Data);
            // Its generation is not the number of its registration, by which the table knows that it is alive.
            long read = DateTime.UtcNow.Ticks;
            var table = await silo.Orleans.GetRequiredService<IMembershipTable>().ReadAllAsync(default);
            Assert.True(table.TryGet(AddressOf(silo))!.Item1.IAmAliveTime.Ticks >= read);
            GC.KeepAlive(observer);
        }
        // The number of the next registration is the generation that Orleans has just used.
        await using var next = await StartAsync();
        Assert.True(AddressOf(next).Generation > generation);
        Assert.Equal(0, HealthOf(next.Services).Failures);
    }

    [Theory]
    [InlineData(typeof(OrleansException))]
    [InlineData(typeof(ArgumentException))]
    [Trait("Length", "release")]
    [Trait("Part", "soak")]
    public async Task Failed_join_is_repeated_while_clients_are_served(Type failure)
    {
        var join = new FailingJoin(failure);
        IServiceProvider? services = null;
        WeakReference? first = null;
        var starting = StartAsync(orleans => orleans.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider =>
        {
            services = provider.GetRequiredService<OrleansIncarnation>().Silo;
            first ??= new WeakReference(provider);
            return join;
        }));
        await Wait.UntilAsync(() => services is not null && HealthOf(services).Failures > 0);
        await using var client = await RawZooKeeperClient.ConnectAsync(_clientPort);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        await Wait.UntilAsync(() => HealthOf(services!).Failures > 1);
        Assert.Contains(FailingJoin.Cause, HealthOf(services!).Cause, StringComparison.Ordinal);

        join.Fails = false;

        await using var silo = await starting;
        Assert.Null(HealthOf(silo.Services).Cause);
        Assert.True((await client.CreateAsync("/node", [1])).IsOk);
        await WaitUntilCollectedAsync(first!);
    }

    // A port can be blocked for days, so a run of Orleans must leave nothing in memory.
    private static Task WaitUntilCollectedAsync(WeakReference services) => Wait.UntilAsync(() =>
    {
        GC.Collect();
        return !services.IsAlive;
    });

    private static BackgroundTask HealthOf(IServiceProvider silo) =>
        silo.GetRequiredService<BackgroundTasks>().Get("Orleans runtime");

    private static SiloAddress AddressOf(Hosting.RunningSilo silo) =>
        silo.Orleans.GetRequiredService<ILocalSiloDetails>().SiloAddress;

    private static long WatchCount(Hosting.RunningSilo silo) => Convert.ToInt64(
        silo.Services.GetRequiredService<ServerMonitor>().Values().Single(static one => one.Key == "watch_count").Value, null);

    private static async Task DeclareDeadAsync(IServiceProvider orleans, SiloAddress silo)
    {
        var table = orleans.GetRequiredService<IMembershipTable>();
        var membership = orleans.GetRequiredService<IClusterMembershipService>();
        var read = await table.ReadAllAsync(default);
        var (row, etag) = read.TryGet(silo)!;
        row.Status = SiloStatus.Dead;
        Assert.True(await table.UpdateRowAsync(row, etag, read.Version.Next(), default));
        await membership.Refresh(new MembershipVersion(read.Version.Version + 1));
    }

    private Task<Hosting.RunningSilo> StartAsync(Action<IServiceCollection>? configureOrleans = null)
    {
        string[] arguments =
        [
            "--data-dir", _folder.Path, "--ensemble", _ensemble, "--server-id", "1", "--election-timeout", "5000",
            "--http-port", "0", "--client-port", $"{_clientPort.Port}", "--silo-port", $"{_siloPort}",
            "--gateway-port", $"{_gatewayPort}", "--silo-lease", "120000", "--no-founding", "false",
        ];
        var values = OptionSources.Read(arguments, new Dictionary<string, string>(), []).Configuration;
        var setup = new SiloSetup(SiloOptionsReader.Read(values)) { ConfigureOrleans = configureOrleans };
        return Hosting.RunningSilo.StartAsync(setup, SiloMode.Select, default);
    }

    private sealed class ModeWithoutSiloTable(SiloSetup setup) : StandaloneMode(setup)
    {
        public override Type[] ServicesForOrleans => [typeof(Storage.ISiloTable)];
    }

    private sealed class Observer : IZnodeObserver
    {
        public Task ZnodeChangedAsync(ZnodeEvent change) => Task.CompletedTask;
    }

    private sealed class FailingJoin(Type failure) : ILifecycleParticipant<ISiloLifecycle>
    {
        public const string Cause = "no response from 2 of 2 silos";

        public bool Fails { get; set; } = true;

        public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe<FailingJoin>(
            ServiceLifecycleStage.BecomeActive - 1,
            _ => Fails ? Task.FromException((Exception)Activator.CreateInstance(failure, Cause)!) : Task.CompletedTask);
    }
}

using System.Net;
using Coordination.Hosting;
using Coordination.Hosting.Clustering;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime;
using Orleans.Serialization;
using ClusterOptions = Orleans.Configuration.ClusterOptions;

namespace Coordination.Client.Tests.Embedding;

/// <summary>A start fails if a hook into Orleans has no effect. Each test changes Orleans as a later version might.</summary>
public sealed class HookTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();
    private readonly int _gatewayPort = FreePort.Take();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public Task Silo_fails_if_Orleans_uses_another_listener() => AssertStartFailsAsync("1 of our 2 listeners", static services =>
    {
        var forSilos = services.First(static service => service.ServiceType == typeof(IConnectionListenerFactory));
        services.AddKeyedSingleton<IConnectionListenerFactory, SocketTransportFactory>(forSilos.ServiceKey);
        services.Configure<EndpointOptions>(static endpoints => endpoints.SiloListeningEndpoint = new(IPAddress.Loopback, 0));
    });

    [Fact]
    public Task Silo_fails_if_headers_cannot_be_checked() => AssertStartFailsAsync(
        "HeaderRewriter",
        static services => services.Remove(services.Single(static service => service.ServiceType.Name == "MessageSerializer")));

    [Fact]
    public Task Silo_fails_if_the_preamble_cannot_be_checked() =>
        AssertStartFailsAsync("SiloPipe", static services => services.RemoveAll<ObjectSerializer>());

    [Fact]
    public Task Silo_fails_if_an_interface_for_clients_is_renamed() => AssertStartFailsAsync(
        "no interface Orleans.Runtime.IGrainCallCancellationExtension",
        static services => services.PostConfigure<GrainTypeOptions>(
            static grains => grains.Interfaces.RemoveWhere(static type => type.Name == "IGrainCallCancellationExtension")));

    [Fact]
    public async Task Other_layouts_of_header_and_preamble_are_rejected()
    {
        await using var silo = await StartAsync();
        var encode = GatewayCheck.FindEncoder(silo.Orleans);

        AssertFails("another layout", () => GatewayCheck.CheckHeaders(
            (direction, sender, target, from, to) => encode(direction, sender, target, to, from!)));
        AssertFails("another layout", () => GatewayCheck.CheckHeaders(
            (direction, sender, target, from, to) => [.. encode(direction, sender, target, from, to), 0]));
        AssertFails("other flags", () => GatewayCheck.CheckHeaders(
            (_, sender, target, from, to) => encode("OneWay", sender, target, from, to)));

        var serializer = silo.Orleans.GetRequiredService<Serializer>();
        AssertFails("in another field", () => GatewayCheck.CheckPreamble(
            serializer, address => serializer.SerializeToArray(Tuple.Create(address))));
    }

    [Fact]
    public async Task Missing_or_unexpected_status_is_rejected()
    {
        await using var silo = await StartAsync();
        var running = silo.Orleans.GetRequiredService<Orleans.Runtime.Silo>();

        AssertFails("no writable property", static () => _ = new OrleansStatus(new object()));
        AssertFails("Running instead of Created", () => _ = new OrleansStatus(running));
    }

    [Fact]
    public void Missing_registrations_are_rejected()
    {
        AssertFails("0 listeners", static () => OrleansListeners.Install(new ServiceCollection(), null!));
        AssertFails("reminder table", static () => SharedReminderTable.Install(new ServiceCollection()));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public async Task Silo_of_an_application_only_warns_if_its_stop_cannot_be_wrapped(bool isChanged, int warnings)
    {
        await using var application = new EmbeddedApplication([$"DataDir={_folder.Path}"], builder =>
        {
            builder.UseOrleans(static _ => { });
            var own = builder.Services.Single(static service => service.ImplementationType?.Name == "SiloHostedService");
            if (isChanged)
            {
                builder.Services[builder.Services.IndexOf(own)] = ServiceDescriptor.Singleton(
                    provider => (IHostedService)ActivatorUtilities.CreateInstance(provider, own.ImplementationType!));
            }
            EmbeddedApplication.AddSilo(builder);
        });

        await application.StartAsync();

        Assert.Equal(warnings, application.Log.Warnings.Count(static line => line.Contains("SiloStop of Coordination.Orleans")));
    }

    [Fact]
    public void Clustering_can_be_configured_twice() => Assert.Null(Record.Exception(static () =>
        new ServiceCollection().AddOrleans(static silo => silo.UseCoordinationClustering().UseCoordinationClustering())));

    [Fact]
    public async Task Client_starts_only_if_its_middleware_sees_a_preamble()
    {
        await using var silo = await StartAsync();
        await RunClientAsync(static _ => { });

        var failure = await Assert.ThrowsAsync<OrleansConfigurationException>(
            () => RunClientAsync(static services => services.RemoveAll<IPostConfigureOptions<ClientConnectionOptions>>()));

        Assert.Matches(@"^GatewayLink of Coordination.Client.Orleans does not work with Orleans \d+\.\d+", failure.Message);
    }

    private static void AssertFails(string finding, Action check) =>
        Assert.Contains(finding, Assert.Throws<OrleansConfigurationException>(check).Message);

    private async Task AssertStartFailsAsync(string finding, Action<IServiceCollection> change) =>
        Assert.Contains(finding, (await Assert.ThrowsAsync<OrleansConfigurationException>(() => StartAsync(change))).Message);

    private Task<RunningSilo> StartAsync(Action<IServiceCollection>? change = null)
    {
        string[] arguments =
            [$"--client-port={FreePort.Take()}", $"--gateway-port={_gatewayPort}", "--http-port=0", $"--data-dir={_folder.Path}"];
        var options = SiloOptionsReader.Read(OptionSources.Read(arguments, new Dictionary<string, string>(), []).Configuration);
        var setup = new SiloSetup(options with { IsEmbedded = true }) { ConfigureOrleans = change };
        return Wait.ForAsync(RunningSilo.StartAsync(setup, static complete => new StandaloneMode(complete), default));
    }

    private async Task RunClientAsync(Action<IServiceCollection> change)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client => client
            .Configure<ClusterOptions>(static cluster => cluster.ClusterId = cluster.ServiceId = "coordination")
            .UseGatewayDiscovery([new IPEndPoint(IPAddress.Loopback, _gatewayPort)]));
        change(builder.Services);
        using var host = builder.Build();
        try
        {
            await Wait.ForAsync(host.StartAsync());
        }
        finally
        {
            await Wait.ForAsync(host.StopAsync());
        }
    }
}

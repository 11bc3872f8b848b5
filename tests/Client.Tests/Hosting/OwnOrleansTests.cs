using System.Net;
using Coordination.Client.Hosting;
using Coordination.Client.Tests.Documentation.Examples;
using Coordination.Client.Tests.Security;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime;
using ClusterOptions = Orleans.Configuration.ClusterOptions;

namespace Coordination.Client.Tests.Hosting;

/// <summary><c>AddCoordinationOrleansClient</c> in an application that configures Orleans itself.</summary>
[Trait("Length", "long")]
public sealed class OwnOrleansTests(SiloWithUsers server) : IClassFixture<SiloWithUsers>
{
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(null);

    [Fact]
    public async Task Earlier_client_keeps_its_cluster_and_the_stop_closes_the_sessions()
    {
        await using var shop = await TestSilo.StartAsync(new() { Arguments = ["--cluster", "shop"] });
        string path = ClientTest.NewPath();
        _builder.UseOrleansClient(own => own.UseLocalhostClustering(PortOf(shop), "shop", "shop"));
        _builder.AddCoordinationOrleansClient(server.Silo.GatewayConnectionString);
        _builder.Services.AddKeyedCoordination("second", "/", static (services, options) => options.UseOrleans(Keyed(services)));
        using var host = _builder.Build();
        await Wait.ForAsync(host.StartAsync());

        var client = host.Services.GetRequiredService<ICoordinationClient>();
        Assert.Same(host.Services.GetRequiredService<OrleansSession>().Client, client);
        await client.CreateAsync(path, "", CreateOptions.Ephemeral);
        await host.Services.GetRequiredKeyedService<ICoordinationClient>("second")
            .CreateAsync($"{path}-second", "", CreateOptions.Ephemeral);
        Assert.NotNull(await Keyed(host.Services).GetGrain<IZnodeGrain>(path).ExistsAsync());
        Assert.Null(await host.Services.GetRequiredService<IClusterClient>().GetGrain<IZnodeGrain>(path).ExistsAsync());
        await host.StopAsync();

        await using var other = await CoordinationClient.ConnectAsync(server.Silo.ConnectionString);
        Assert.Null(await other.ExistsAsync(path));
        Assert.Null(await other.ExistsAsync($"{path}-second"));
    }

    [Fact]
    public async Task Own_silo_can_store_its_members_through_the_session()
    {
        string root = ClientTest.NewPath();
        _builder.UseOrleans(static silo =>
            silo.ConfigureEndpoints(IPAddress.Loopback, FreePort.Take(), gatewayPort: 0).UseCoordinationClustering());
        _builder.AddCoordinationOrleansClient(server.Silo.GatewayConnectionString + root);
        using var host = _builder.Build();

        await Wait.ForAsync(host.StartAsync());

        var session = host.Services.GetRequiredService<OrleansSession>();
        Assert.NotNull(await session.Znode("/orleans/clusters/default/members").ExistsAsync());
        await Wait.ForAsync(host.StopAsync());
    }

    [Fact]
    public async Task Separate_client_keeps_the_context_of_the_caller_and_of_a_GrainSession()
    {
        _builder.UseOrleans(static silo => silo.UseLocalhostClustering(FreePort.Take(), gatewayPort: 0));
        _builder.AddCoordinationOrleansClient(server.Silo.GatewayConnectionString);
        using var host = _builder.Build();
        await Wait.ForAsync(host.StartAsync());
        var tenant = new InvoiceTenant("a");
        RequestContext.Set("tenant", tenant);

        var session = await GrainSession.OpenAsync(Keyed(host.Services), Random.Shared.NextInt64(), new SessionOpening(40_000));

        Assert.True(await session.KeepAliveAsync());
        await session.CloseAsync();
        Assert.Same(tenant, RequestContext.Get("tenant"));
        await host.StopAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Later_call_that_replaces_the_settings_fails_the_start(bool replacesGateways)
    {
        _builder.AddCoordinationOrleansClient(server.Silo.GatewayConnectionString);
        _builder.UseOrleansClient(own => _ = replacesGateways
            ? own.UseLocalhostClustering(FreePort.Take(), "shop", "shop")
            : own.Configure<ClusterOptions>(static options => options.ClusterId = "shop"));
        using var host = _builder.Build();

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => Wait.ForAsync(host.StartAsync()));

        Assert.Contains("Orleans allows only one client", failure.Message);
        Assert.Contains("Call UseOrleansClient first", failure.Message);
    }

    [Fact]
    public async Task Later_call_may_tune_the_client_and_name_the_cluster_of_the_silos()
    {
        _builder.AddCoordinationOrleansClient($"{server.Silo.GatewayConnectionString};Cluster=unused");
        _builder.UseOrleansClient(static orleans => orleans
            .Configure<ClientMessagingOptions>(static options => options.ResponseTimeout = Wait.Timeout)
            .Configure<ClusterOptions>(static options => options.ClusterId = "coordination"));
        using var host = _builder.Build();

        await Wait.ForAsync(host.StartAsync());

        Assert.Same(host.Services.GetRequiredService<IClusterClient>(), Keyed(host.Services));
        Assert.NotNull(await host.Services.GetRequiredService<OrleansSession>().Znode("/").ExistsAsync());
        await host.StopAsync();
    }

    [Fact]
    public void Second_registration_is_rejected()
    {
        _builder.AddCoordinationOrleansClient("127.0.0.1:1");
        var failure = Assert.Throws<InvalidOperationException>(() => _builder.AddCoordinationOrleansClient("127.0.0.1:2"));
        Assert.Contains("has an OrleansSession already", failure.Message);
    }

    private static IClusterClient Keyed(IServiceProvider services) =>
        services.GetRequiredKeyedService<IClusterClient>("coordination");

    private static int PortOf(TestSilo silo) => IPEndPoint.Parse(silo.GatewayConnectionString).Port;
}

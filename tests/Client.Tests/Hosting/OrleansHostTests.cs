using System.Net;
using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Hosting;
using ClusterOptions = Orleans.Configuration.ClusterOptions;

namespace Coordination.Client.Tests.Hosting;

/// <summary>The stop of an application whose clients connect through its Orleans client.</summary>
public sealed class OrleansHostTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Stop_closes_the_sessions_in_any_order_of_registration(bool isOrleansFirst)
    {
        var gateway = new IPEndPoint(IPAddress.Loopback, FreePort.Take());
        await using var silo = await TestSilo.StartAsync(new TestSiloOptions { Arguments = ["--gateway-port", $"{gateway.Port}"] });
        var builder = Host.CreateEmptyApplicationBuilder(null);
        if (isOrleansFirst)
            AddOrleans(builder, gateway);
        builder.Services.AddLeaderElectedService<Janitor>();
        builder.Services.AddCoordination("/", static (services, options) => Through<IClusterClient>(services, options));
        builder.Services.AddKeyedCoordination("keyed", "/", Through<IGrainFactory>);
        builder.Services.AddKeyedCoordination("tcp", silo.ConnectionString);
        if (!isOrleansFirst)
            AddOrleans(builder, gateway);
        using var host = builder.Build();
        await host.StartAsync();
        var janitor = host.Services.GetServices<IHostedService>().OfType<Janitor>().Single();
        await Wait.ForAsync(janitor.Leads.Task);
        await host.Services.GetRequiredService<ICoordinationClient>().CreateAsync("/shared", "", CreateOptions.Ephemeral);
        var keyed = host.Services.GetRequiredKeyedService<ICoordinationClient>("keyed");
        await keyed.CreateAsync("/keyed", "", CreateOptions.Ephemeral);
        var overTcp = host.Services.GetRequiredKeyedService<ICoordinationClient>("tcp");

        await host.StopAsync();

        // A client that does not depend on Orleans works until the application is disposed.
        Assert.Null(await overTcp.ExistsAsync("/shared"));
        Assert.Null(await overTcp.ExistsAsync("/keyed"));
        await janitor.ExecuteTask!;
        if (isOrleansFirst)
            Assert.Equal(SessionState.Connected, janitor.StateAtEnd);
    }

    [Fact]
    public async Task Registered_session_can_be_used_before_the_start_and_is_closed_at_the_stop()
    {
        var gateway = new IPEndPoint(IPAddress.Loopback, FreePort.Take());
        await using var silo = await TestSilo.StartAsync(new TestSiloOptions { Arguments = ["--gateway-port", $"{gateway.Port}"] });
        await using var overTcp = await CoordinationClient.ConnectAsync(silo.ConnectionString);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddOrleansSession().AddLeaderElectedService<Janitor>();
        AddOrleans(builder, gateway);
        using var host = builder.Build();
        var session = host.Services.GetRequiredService<OrleansSession>();
        var ended = session.Ended;
        var creating = session.Znode("/mine").CreateAsync(new(null, Protocol.CreateMode.Ephemeral));

        await host.StartAsync();
        await Wait.ForAsync(creating);
        await Wait.ForAsync(host.Services.GetServices<IHostedService>().OfType<Janitor>().Single().Leads.Task);
        Assert.False(ended.IsCancellationRequested);
        await host.StopAsync();

        Assert.Null(await overTcp.ExistsAsync("/mine"));
        await Wait.UntilAsync(() => ended.IsCancellationRequested);
    }

    private static CoordinationClientOptions Through<T>(IServiceProvider services, CoordinationClientOptions options)
        where T : IGrainFactory =>
        options.UseOrleans(services.GetRequiredService<T>()) with { SessionTimeout = TimeSpan.FromSeconds(40) };

    private static void AddOrleans(HostApplicationBuilder builder, IPEndPoint gateway) => builder.UseOrleansClient(orleans =>
    {
        orleans.Configure<ClusterOptions>(static options => options.ClusterId = options.ServiceId = "coordination");
        orleans.UseStaticClustering(gateway);
    });

    private sealed class Janitor : LeaderElectedService
    {
        private readonly ICoordinationClient _client;

        public Janitor(ICoordinationClient client)
            : base(client, "/janitor") => _client = client;

        public TaskCompletionSource Leads { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public SessionState StateAtEnd { get; private set; }

        protected override async Task LeadAsync(Leadership lead, CancellationToken cancellationToken)
        {
            Leads.TrySetResult();
            await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            StateAtEnd = _client.State;
        }
    }
}

using Coordination.Client;
using Coordination.Client.Recipes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans;

namespace Coordination.Cluster.Tests.Gateways;

/// <summary>An application that connects as the manual says, leads an election of its own, and watches its plan.</summary>
internal sealed class Scheduler(IHost host, ApplicationOutput output) : IAsyncDisposable
{
    private readonly string _plan = $"/plan-{Guid.NewGuid():n}";
    private LeaderLatch? _election;
    private IAsyncEnumerator<ZnodeChange>? _changes;
    private CancellationToken _lost;

    public OrleansSession Session => host.Services.GetRequiredService<OrleansSession>();

    public IClusterClient Grains => host.Services.GetRequiredService<IClusterClient>();

    public IServiceProvider Services => host.Services;

    public string Output => output.Text;

    public static async Task<Scheduler> StartAsync(string connection, params string[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine(settings);
        var output = new ApplicationOutput();
        builder.Logging.AddProvider(output);
        builder.AddCoordinationOrleansClient(connection);
        var host = builder.Build();
        try
        {
            await Wait.ForAsync(host.StartAsync());
            return new Scheduler(host, output);
        }
        catch
        {
            host.Dispose();
            throw;
        }
    }

    /// <summary>Checks that it has led since the first call, can write, and has missed no event.</summary>
    public Task ExpectLeadingAsync() => Wait.ForAsync(PlanAsync());

    public async Task<int[]> ReadGatewayPortsAsync() =>
    [
        .. (await host.Services.GetRequiredService<Orleans.Messaging.IGatewayListProvider>().GetGateways())
            .Select(static gateway => gateway.Port),
    ];

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        await (_election?.DisposeAsync() ?? default);
        await ((IAsyncDisposable)host).DisposeAsync();
    }

    private async Task PlanAsync()
    {
        if (_changes is null)
        {
            var created = await Session.Znode(_plan).CreateAsync(new(null));
            _election = new LeaderLatch(Session.Client, $"{_plan}-leader");
            _lost = (await _election.LeadAsync()).LostToken;
            _changes = Session.Znode(_plan).WatchAsync(created.Stat.Mzxid).GetAsyncEnumerator();
        }
        var written = await Session.Znode(_plan).SetAsync([1]);
        Assert.True(await _changes.MoveNextAsync());
        Assert.Equal(written.Mzxid, _changes.Current.Zxid);
        Assert.False(_lost.IsCancellationRequested, "the scheduler has lost its leadership");
    }
}

using System.Diagnostics;
using Coordination.Client.Contender;
using Coordination.Client.Tests.Faults;

namespace Coordination.Client.Tests.Hosting.Services;

/// <summary>Hosted services in a process whose thread pool is blocked.</summary>
[Trait("Length", "long")]
public sealed class StarvedServiceTests
{
    [Theory]
    [InlineData(Transport.Tcp, false)]
    [InlineData(Transport.Tcp, true)]
    [InlineData(Transport.Orleans, false)]
    public async Task Starved_pool_is_logged_and_delays_no_cancellation(Transport transport, bool applicationStops)
    {
        await using var silo = await TestSilo.StartAsync();
        var (resource, servers) = transport == Transport.Tcp
            ? (StarvedServices.OverTcp, silo.ConnectionString)
            : (StarvedServices.ThroughOrleans, silo.GatewayConnectionString);
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        var stores = new Dictionary<string, FencedStore> { [resource] = new() };
        await using var holder = ContenderProcess.Start(0, servers, TimeSpan.Zero, stores);
        HashSet<string> missing =
        [
            transport == Transport.Tcp ? "warned" : "warned of the limit", "lost lead",
            .. Enumerable.Range(0, StarvedServices.Partitions).Select(static i => $"lost partition-{i}"),
        ];

        while (missing.Count > 0)
        {
            string[] words = await holder.Said.ReadAsync(timeout.Token);
            missing.Remove(string.Join(' ', words));
            if (words[0] == "holds" && applicationStops)
                holder.RequestStop();
            else if (words[0] == "holds")
                await silo.StopAsync();
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Orleans_client_keeps_its_lead_beside_blocking_calls_and_withdraws_its_threads(bool setsMinimum)
    {
        await using var silo = await TestSilo.StartAsync();
        string dotnet = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") is { Length: > 0 } host ? host : "dotnet";
        string assembly = Path.Combine(AppContext.BaseDirectory, "Coordination.Client.Contender.dll");
        using var timeout = new CancellationTokenSource(2 * Wait.Timeout);

        await using var leader = new ChildProcess(
            new ProcessStartInfo(dotnet, [assembly, BlockingLeader.Argument, silo.GatewayConnectionString, $"{setsMinimum}"]));

        Assert.Equal("held True, minimum 800", await leader.Lines.ReadAsync(timeout.Token));
        string expected = setsMinimum ? $"minimum {BlockingLeader.OwnMinimum}" : "held True, restored";
        Assert.Equal(expected, await leader.Lines.ReadAsync(timeout.Token));
    }
}

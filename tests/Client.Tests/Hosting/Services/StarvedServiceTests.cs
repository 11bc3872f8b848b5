using Coordination.Client.Contender;
using Coordination.Client.Tests.Faults;

namespace Coordination.Client.Tests.Hosting.Services;

/// <summary>Hosted services in a process whose thread pool runs nothing.</summary>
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
            "warned", "lost lead", .. Enumerable.Range(0, StarvedServices.Partitions).Select(static i => $"lost partition-{i}"),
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
}

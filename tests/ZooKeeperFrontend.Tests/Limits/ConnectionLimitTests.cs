using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Limits;

/// <summary>The limit on connections per client address.</summary>
public sealed class ConnectionLimitTests
{
    private const int MaxConnections = 5;

    [Trait("Length", "long")]
    [SiloFact(Timeout = 180_000)]
    public async Task Connections_above_the_limit_per_address_are_closed()
    {
        await using var silo = await SiloProcess.StartAsync(
            new SiloOptions { Arguments = ["--max-client-connections", $"{MaxConnections}"] });
        for (int round = 0; round < 3; round++)
        {
            var clients = new List<RawZooKeeperClient>();
            for (int i = 0; i < MaxConnections; i++)
                clients.Add(await Admission.WaitAsync(silo.ClientEndPoint));
            for (int i = 0; i < 20; i++)
            {
                using var wire = await WireConnection.OpenAsync(silo.ClientEndPoint);
                await wire.ExpectCloseAsync();
            }

            foreach (var client in clients)
                Assert.True((await client.ExistsAsync("/")).IsOk);

            // A lost connection no longer counts.
            clients[0].Disconnect();
            await using (var replacement = await Admission.WaitAsync(silo.ClientEndPoint))
                await replacement.CloseSessionAsync();
            foreach (var client in clients.Skip(1))
                await client.CloseSessionAsync();
            foreach (var client in clients)
                await client.DisposeAsync();
        }
    }
}

using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Orleans.Runtime;

namespace Coordination.Cluster.Tests.Clustering;

/// <summary>A cluster with the default lease, and its Orleans membership table.</summary>
internal sealed class Membership(ITestCluster cluster, int[] ports) : IAsyncDisposable
{
    private const int Dead = (int)SiloStatus.Dead;

    internal ITestCluster Cluster => cluster;

    internal static async Task<Membership> StartAsync(ClusterMode mode)
    {
        int[] ports = [FreePort.Take(), FreePort.Take(), FreePort.Take()];
        var cluster = await TestCluster.StartAsync(mode, new ClusterOptions
        {
            Lease = ClusterOptions.Default.Lease,
            Arguments = number => ["--silo-port", ports[number].ToString(CultureInfo.InvariantCulture)],
        });
        return new Membership(cluster, ports);
    }

    /// <summary>Returns the index of the silo with an address.</summary>
    internal int IndexOf(SiloAddress silo) => Array.IndexOf(ports, silo.Endpoint.Port);

    /// <summary>Returns the indexes of the silos that were declared dead.</summary>
    /// <param name="running">A silo that runs.</param>
    internal async Task<IReadOnlyList<int>> DeadAsync(int running) =>
    [
        .. (cluster is PostgresCluster shared ? await DeadPortsAsync(shared) : await DeadPortsAsync(cluster.EndPoints[running]))
            .Select(port => Array.IndexOf(ports, port)),
    ];

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    private static async Task<IEnumerable<int>> DeadPortsAsync(PostgresCluster cluster) => await DatabaseQuery.QueryAsync<int[]>(
        cluster.Database, $"SELECT ARRAY(SELECT port FROM {cluster.Name}.orleans_silo WHERE status = {Dead})");

    private static async Task<IEnumerable<int>> DeadPortsAsync(IPEndPoint silo)
    {
        await using var client = await RawZooKeeperClient.ConnectAsync(silo);
        byte[] table = (await client.GetDataAsync("/zookeeper/orleans/members")).Value.Data!;
        await client.CloseSessionAsync();
        return JsonNode.Parse(table, new JsonNodeOptions { PropertyNameCaseInsensitive = true })!["silos"]!.AsArray()
            .Where(static row => Enum.Parse<SiloStatus>(row!["status"]!.ToString()) == SiloStatus.Dead)
            .Select(static row => SiloAddress.FromParsableString(row!["address"]!.ToString()).Endpoint.Port);
    }
}

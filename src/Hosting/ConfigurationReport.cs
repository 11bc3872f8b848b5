using System.Text;
using Coordination.Server.Cluster;
using Coordination.Server;
using Coordination.Hosting.Options;
using Coordination.Storage;

namespace Coordination.Hosting;

/// <summary>The response to the four-letter word <c>conf</c>: the options under ZooKeeper's names, and the ensemble.</summary>
internal sealed class ConfigurationReport(SiloOptions options, StoreMonitor store, ClusterView cluster, Replica replica)
{
    // In ZooKeeper's order.
    public async ValueTask<IEnumerable<string>> LinesAsync()
    {
        var figures = await store.MeasureAsync();
        IEnumerable<string> lines =
        [
            $"clientPort={options.ClientEndPoint.Port}",
            $"secureClientPort={(options[KnownOptions.SecureClientPort] == 0 ? -1 : options[KnownOptions.SecureClientPort])}",
            $"dataDir={store.Place}",
            $"dataDirSize={figures.DataBytes}",
            $"dataLogDir={store.Place}",
            $"dataLogSize={figures.LogBytes}",
            $"tickTime={Milliseconds(options[KnownOptions.TickTime])}",
            $"maxClientCnxns={options[KnownOptions.MaxClientConnections]}",
            $"minSessionTimeout={Milliseconds(options[KnownOptions.MinSessionTimeout])}",
            $"maxSessionTimeout={Milliseconds(options[KnownOptions.MaxSessionTimeout])}",
            "clientPortListenBacklog=-1",
            $"serverId={cluster.ServerId}",
        ];
        return cluster.ReportsMembers ? [.. lines, .. ClusterLines()] : lines;
    }

    private static int Milliseconds(TimeSpan time) => (int)time.TotalMilliseconds;

    private IEnumerable<string> ClusterLines()
    {
        yield return $"syncLimit={(int)Math.Ceiling(options[KnownOptions.SyncLimit] / options[KnownOptions.TickTime])}";
        yield return $"peerType={(cluster.Role == SiloRole.Observer ? 1 : 0)}";
        yield return "membership: ";
        yield return Published();
    }

    private string Published()
    {
        using (replica.Lock.EnterRead())
            return Encoding.UTF8.GetString(replica.State.Tree.Find("/zookeeper/config"u8)!.Data);
    }
}

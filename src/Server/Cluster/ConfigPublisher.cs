using System.Text;
using Coordination.Engine.Requests;
using Coordination.Server.Background;
using Coordination.Server.Writing;
using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Cluster;

/// <summary>Updates <c>/zookeeper/config</c> when silos join or leave, if this silo is the leader.</summary>
/// <remarks>Clients such as Curator replace their list of servers with that value. So with a database, the last remaining silo
/// does not shorten it to one address, and unless all silos advertise an address, the value is empty, which clients
/// ignore.</remarks>
internal sealed partial class ConfigPublisher(
    ClusterView cluster, Replica replica, SiloWriter writer, SiloLease lease, TimeProvider time,
    ILogger<ConfigPublisher> logger, BackgroundTasks tasks)
{
    private const string VersionKey = "version=";

    private static readonly byte[] _path = "/zookeeper/config"u8.ToArray();

    public Task RunAsync(CancellationToken cancellationToken)
    {
        if (cluster is { AgreedConfiguration: null, Self.Entry.IsUnpublished: false }
            && cluster.Present.FirstOrDefault(static silo => !IsPublished(silo)) is { } unpublished)
        {
            LogUnpublished(unpublished.Entry.ClientAddress);
        }
        var task = tasks.Get("ensemble configuration");
        return new LeaderTask(cluster, writer, lease, time, task).RunAsync(Due, written: null, cancellationToken);
    }

    /// <summary>Updates the znode now, also if this silo is not the leader.</summary>
    public Task PublishAsync(CancellationToken cancellationToken) =>
        Due() is { } write ? writer.WriteAsync(Caller.Service, write, cancellationToken) : Task.CompletedTask;

    /// <summary>Empties the znode of a standalone silo whose data comes from a cluster. Clients would return to its
    /// servers.</summary>
    public Task WithdrawAsync(CancellationToken cancellationToken)
    {
        using (replica.Lock.EnterRead())
        {
            if (!replica.State.Tree.Find(_path)!.Data.StartsWith("server."u8))
                return Task.CompletedTask;
        }
        return PublishAsync(cancellationToken);
    }

    private static bool IsPublished(SiloRecord silo) =>
        !silo.Entry.IsUnpublished && ConfigText.IsReachable(silo.Entry.ClientAddress);

    // The version makes the write fail if another silo has written meanwhile; the next check repeats it.
    private SetDataOperation? Due()
    {
        string current;
        int version;
        long zxid;
        using (replica.Lock.EnterRead())
        {
            var node = replica.State.Tree.Find(_path)!;
            current = Encoding.UTF8.GetString(node.Data);
            version = node.Stat.Version;
            zxid = replica.State.LastZxid;
        }
        if (cluster.AgreedConfiguration is { } configuration)
            return configuration == current ? null : new SetDataOperation(_path, Encoding.UTF8.GetBytes(configuration), version);
        var silos = cluster.Present;
        if (!silos.All(IsPublished))
            silos = [];
        string[] listed =
        [
            .. current.Split('\n').Where(
                line => line.Length > 0 && !line.StartsWith(VersionKey, StringComparison.Ordinal)),
        ];
        string[] lines = [.. ConfigText.Lines(silos)];
        bool isLastSurvivor = lines.Length == 1 && listed.Contains(lines[0]);
        return isLastSurvivor || lines.SequenceEqual(listed)
            ? null
            : new SetDataOperation(_path, ConfigText.Value(silos, zxid), version);
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "/zookeeper/config stays empty until the silo at {Address} has a usable --advertised-client-address, too")]
    private partial void LogUnpublished(string address);
}

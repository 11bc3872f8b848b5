using System.Text;
using Coordination.Engine;
using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server.Background;
using Coordination.Server.Writing;

namespace Coordination.Server.Cluster;

/// <summary>Keeps the list of supported extensions in <see cref="ExtensionList.Path"/> in line with the format level, if this silo
/// is the leader.</summary>
internal sealed class ExtensionsPublisher(
    ClusterView cluster, Replica replica, SiloWriter writer, SiloLease lease, TimeProvider time, BackgroundTasks tasks)
{
    private static readonly byte[] _path = Encoding.UTF8.GetBytes(ExtensionList.Path);

    public Task RunAsync(CancellationToken cancellationToken) =>
        new LeaderTask(cluster, writer, lease, time, tasks.Get("extensions")).RunAsync(
            Due, written: null, cancellationToken);

    // If another silo has written meanwhile, the write fails because of the version or the existing znode; the next check repeats
    // it.
    private WriteOperation? Due()
    {
        using (replica.Lock.EnterRead())
        {
            byte[] list = OfferedExtensions.ListAt(replica.State.FormatLevel);
            var node = replica.State.Tree.Find(_path);
            if (node is null && list.Length == 0)
                return null;
            if (node is null)
                return new CreateOperation(_path, list, [Acl.ReadOnly], (int)CreateMode.Persistent, returnsStat: false);
            return node.Data.SequenceEqual(list) ? null : new SetDataOperation(_path, list, node.Stat.Version);
        }
    }
}

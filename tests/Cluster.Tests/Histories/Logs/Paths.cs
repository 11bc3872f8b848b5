using System.Text;
using Coordination.Engine;
using Coordination.Engine.Tree;

namespace Coordination.Cluster.Tests.Histories.Logs;

/// <summary>Paths as strings; the engine uses UTF-8.</summary>
internal static class Paths
{
    public static string ParentOf(string path)
    {
        int slash = path.LastIndexOf('/');
        return slash == 0 ? "/" : path[..slash];
    }

    public static bool IsAtOrBelow(string path, string root) =>
        path == root || root == "/" || path.StartsWith(root + "/", StringComparison.Ordinal);

    public static Znode? Find(this CoordinationState state, string path) => state.Tree.Find(Encoding.UTF8.GetBytes(path));

    /// <summary>Converts a Stat to the type of the test client.</summary>
    public static Coordination.Testing.RawProtocol.Stat ToWire(this Protocol.Stat stat) => new(
        stat.Czxid, stat.Mzxid, stat.Ctime, stat.Mtime, stat.Version, stat.Cversion, stat.Aversion, stat.EphemeralOwner,
        stat.DataLength, stat.NumChildren, stat.Pzxid);
}

using Coordination.Client;

namespace Coordination.Inspection;

/// <summary>The znodes that the server itself writes, which are not copied.</summary>
internal static class ServerPaths
{
    public const string Root = "/zookeeper";
    public const string Quotas = "/zookeeper/quota";

    public static bool Contains(string path) => Paths.IsAtOrBelow(path, Root);

    /// <summary>Whether the path of a client is one of them. Below the root of a connection string, the server writes
    /// nothing.</summary>
    public static bool Contains(ICoordinationClient client, string path) => RootOf(client).Length == 0 && Contains(path);

    /// <summary>Whether the server never deletes the znode at a client's path.</summary>
    public static bool IsPermanent(ICoordinationClient client, string path) =>
        path == "/" || RootOf(client) + path is Root or Quotas or "/zookeeper/config";

    /// <summary>The root of a client's connection string; empty if it has none.</summary>
    public static string RootOf(ICoordinationClient client) => (client as CoordinationClient)?.Chroot ?? "";
}

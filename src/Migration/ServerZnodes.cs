namespace Coordination.Migration;

/// <summary>The znodes that describe a server, and so do not move to another one.</summary>
internal static class ServerZnodes
{
    /// <summary>Clients such as Curator connect to the servers that it lists.</summary>
    public static ReadOnlySpan<byte> Config => "/zookeeper/config"u8;

    // The tables of Orleans in an ensemble of silos.
    private static ReadOnlySpan<byte> Orleans => "/zookeeper/orleans"u8;

    public static bool Contains(ReadOnlySpan<byte> path) =>
        path.SequenceEqual(Config) || path.SequenceEqual("/zookeeper/extensions"u8)
        || path.SequenceEqual("/zookeeper/config/restrictions"u8)
        || (path.StartsWith(Orleans) && path[Orleans.Length..] is [] or [(byte)'/', ..]);
}

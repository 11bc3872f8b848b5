using Coordination.Client;

namespace Coordination.Tool.Connecting;

/// <summary>A server on the command line.</summary>
internal static class ServerArgument
{
    /// <summary>Like <see cref="ServerAddress.TryParse"/>, but only for a host that can exist.</summary>
    public static ServerAddress? Parse(string text) =>
        ServerAddress.TryParse(text) is { } server && Uri.CheckHostName(server.Host) != UriHostNameType.Unknown ? server : null;
}

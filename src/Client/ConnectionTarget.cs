using System.Text.RegularExpressions;

namespace Coordination.Client;

/// <summary>A parsed connection string.</summary>
/// <param name="Servers">The servers, in the order given.</param>
/// <param name="Chroot">The root path without a trailing slash; empty for <c>/</c>.</param>
internal sealed partial record ConnectionTarget(IReadOnlyList<ServerAddress> Servers, string Chroot)
{
    /// <summary>Parses the connection string. A custom transport replaces its servers.</summary>
    /// <exception cref="FormatException">The connection string is invalid.</exception>
    internal static ConnectionTarget Of(CoordinationClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(options.ConnectionString);
        return options.Transport is { } transport
            ? new ConnectionTarget([new ServerAddress(transport.Name, 0)], Split(options.ConnectionString).Chroot)
            : Parse(options.ConnectionString);
    }

    /// <summary>Parses a connection string.</summary>
    /// <exception cref="FormatException">The connection string is invalid.</exception>
    internal static ConnectionTarget Parse(string connectionString)
    {
        ArgumentNullException.ThrowIfNull(connectionString);
        var (hosts, chroot) = Split(connectionString);
        var servers = hosts.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (servers.Length == 0)
            throw new FormatException($"the connection string '{connectionString}' contains no server");
        return new ConnectionTarget([.. servers.Select(ParseServer)], chroot);
    }

    /// <summary>Rejects <c>a/shop,b/shop</c>, in which each order of the servers would mean another root.</summary>
    /// <exception cref="FormatException">The root of the connection string contains a server.</exception>
    internal static void ExpectOneRoot(string connectionString)
    {
        if (FurtherServer().IsMatch(connectionString))
        {
            throw new FormatException(
                $"the root of '{connectionString}' contains further servers. Write it once, at the end: a:2181,b:2181/root");
        }
    }

    private static (string Hosts, string Chroot) Split(string connectionString)
    {
        ExpectOneRoot(connectionString);
        int slash = connectionString.IndexOf('/', StringComparison.Ordinal);
        string hosts = slash < 0 ? connectionString : connectionString[..slash];
        string chroot = slash < 0 ? string.Empty : connectionString[slash..].TrimEnd();
        if (chroot == "/")
            chroot = string.Empty;
        if (chroot.EndsWith('/') || chroot.Contains("//", StringComparison.Ordinal))
            throw new FormatException($"'{chroot}' is not a valid znode path");
        return (hosts, chroot);
    }

    private static ServerAddress ParseServer(string text) =>
        ServerAddress.TryParse(text) ?? throw new FormatException($"'{text}' needs a host, and a valid port or none");

    // After a semicolon or a space, only a port shows that the text is a server.
    [GeneratedRegex(@"^[^/]*/.*(,\s*([A-Za-z0-9._-]+|\[[^\],]+\])(:[0-9]+\s*(,|$)|(:[0-9]+)?/)|[; ][A-Za-z0-9._-]+:[0-9]+(/|$))")]
    private static partial Regex FurtherServer();
}

namespace Coordination.Ensemble.Servers;

/// <summary>Finds the address of a server that calls itself 0.0.0.0 in its own list. Clients and tools read the stored list, and
/// would take that host for whichever server they have asked.</summary>
internal static class WildcardHosts
{
    /// <summary>Gives such a server the first address that another server has for it, unless a listed one has that.</summary>
    /// <param name="server">The server, which is returned if it has an address or none is known.</param>
    /// <param name="listed">All servers.</param>
    /// <param name="named">The addresses that other servers use, as in <see cref="Messages.FolderReport.Addresses"/>.</param>
    public static EnsembleServer Resolve(EnsembleServer server, IReadOnlyList<EnsembleServer> listed, IEnumerable<string> named)
    {
        if (!server.IsWildcard)
            return server;
        var found = named.SelectMany(Parse).FirstOrDefault(each => each.Id == server.Id && !each.IsWildcard
            && !listed.Any(other => ServerList.HaveSameAddress(other, each)));
        return found is null ? server : server with { Host = found.Host, Port = found.Port, IsHostAssumed = false };
    }

    /// <summary>Gives such a server the host of its own machine, until another server has an address for it.</summary>
    /// <param name="server">The server, which is returned if it has an address or the host is unusable.</param>
    /// <param name="host">See <see cref="Members.MemberOptions.AssumedHost"/>.</param>
    public static EnsembleServer Assume(EnsembleServer server, string? host) =>
        server.IsWildcard && host is not null && !EnsembleServer.IsWildcardHost(host)
            ? server with { Host = host, IsHostAssumed = true }
            : server;

    private static IReadOnlyList<EnsembleServer> Parse(string address)
    {
        try
        {
            return ServerList.Parse(address);
        }
        catch (FormatException)
        {
            // A server of a later version may have another notation.
            return [];
        }
    }
}

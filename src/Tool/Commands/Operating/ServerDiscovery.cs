using System.Globalization;
using Coordination.Client;
using Coordination.Inspection.Diagnosing;
using Coordination.Inspection.Servers;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Operating;

/// <summary>Finds all servers of a cluster from one of them.</summary>
internal sealed class ServerDiscovery
{
    private const string Config = "/zookeeper/config";

    private readonly Dictionary<string, long> _ids = [];

    /// <summary>Returns the id with which a found server is listed; null if it is not.</summary>
    public long? FindId(ServerAddress server) =>
        _ids.TryGetValue($"{server}", out long id) || _ids.TryGetValue($"{server.Entry}", out id) ? id : null;

    /// <summary>Returns the servers that the first serving one lists, or else the first waiting one. If that list is unusable,
    /// it returns the given ones.</summary>
    /// <remarks>The result replaces the given addresses, which can be other names of the same servers or a load balancer.</remarks>
    public async Task<IReadOnlyList<ServerAddress>> FindAsync(CommandScope scope, ServerQueries queries)
    {
        var token = scope.CancellationToken;
        var given = await queries.FindServersAsync(token);
        var statuses = await Task.WhenAll(given.Select(async server =>
            new ServerStatus(await queries.AskAsync(server, "srvr", token), await queries.AskAsync(server, "mntr", token))));
        var first = Array.Find(statuses, static status => status.Role is not null)
            ?? Array.Find(statuses, static status => status.IsWaiting);
        if (first is null or { Role: "standalone" })
            return given;
        // A silo also lists the addresses that it does not publish, and needs no session for that.
        var report = first.IsSilo || first.IsWaiting
            ? SiloReport.Parse((await queries.AskAsync(first.Server, "diag", token)).Text)
            : null;
        bool isSecure = queries.UsesTls && report is not null && ListsSecurePorts(report, first.Server);
        List<long> unlisted = [];
        List<ServerAddress> found = report is not null ? await ReadReportAsync(report, isSecure, queries, unlisted.Add, token)
            : first.IsWaiting ? []
            : await ReadConfigAsync(scope, first.Server);
        // An incomplete list must not hide servers that the operator has named.
        bool mayHideGiven = unlisted.Count > 0 && (isSecure ? found.Count < given.Count : first.IsWaiting);
        if (mayHideGiven && given.Count >= found.Count + unlisted.Count)
            return given;
        string? problem = mayHideGiven
            ? "does not know the addresses of all servers"
            : FindProblem(found, first.Server, usesPlainPortsForTls: queries.UsesTls && !isSecure);
        if (problem is null)
            return [.. found.Distinct(), .. FindUnlisted(unlisted, found, statuses)];
        _ids.Clear();
        Messages.Warning($"{first.Server} {problem}, so only the given servers are shown; name all of them with --servers");
        return given;
    }

    // A server without an advertised address is listed only while it serves. A given one that serves is not added, because it
    // can be a listed one by another name.
    private static List<ServerAddress> FindUnlisted(List<long> unlisted, List<ServerAddress> found, ServerStatus[] given)
    {
        if (unlisted.Count == 0)
            return [];
        var added = given.Where(static status => status.IsWaiting || status.Role == "read-only")
            .Select(static status => status.Server)
            .ExceptBy(found.Select(static server => $"{server}"), static server => $"{server}").ToList();
        if (added.Count >= unlisted.Count)
            return added;
        string absence = added.Count == 0 ? "is not shown" : "may not be shown";
        foreach (long id in unlisted)
            Messages.Warning($"server {id} {absence}: it does not serve now, and has advertised no address for clients");
        return added;
    }

    private static bool ListsSecurePorts(SiloReport report, ServerAddress asked) =>
        report.Servers.Any(static server => server.SecureAddress is not null)
        && !report.Servers.Any(server => ServerArgument.Parse(server.Address ?? "")?.Port == asked.Port);

    private static string? FindProblem(List<ServerAddress> listed, ServerAddress asked, bool usesPlainPortsForTls)
    {
        if (listed.Count == 0)
            return "lists no addresses";
        // Plain ports accept TLS only with port unification.
        if (usesPlainPortsForTls && !listed.Exists(server => server.Port == asked.Port))
            return "does not list its port with TLS";
        // Machines that open only their secure ports to the network all list the same loopback address.
        if (listed.Count > 1 && listed.TrueForAll(server => $"{server}" == $"{listed[0]}"))
            return $"lists {listed[0]} for {listed.Count} servers";
        return null;
    }

    private async Task<List<ServerAddress>> ReadReportAsync(
        SiloReport report, bool isSecure, ServerQueries queries, Action<long> onNoAddress, CancellationToken cancellationToken)
    {
        var found = new List<ServerAddress>();
        foreach (var server in report.Servers)
        {
            string[] parts = ((isSecure ? server.SecureAddress : server.Address) ?? "").Split('/');
            if (ServerArgument.Parse(parts[0]) is not { } address)
            {
                onNoAddress(server.Id);
                continue;
            }
            if (isSecure && server.IsAssumed)
                Messages.Hint($"The secure port of server {server.Id} is not known, so {address} is assumed.");
            // The name comes from a server whose certificate is verified. It is expected at the address, and need not resolve.
            if (isSecure && parts is [_, var name] && Uri.CheckHostName(name) == UriHostNameType.Dns
                && await queries.For([address]).FindServersAsync(cancellationToken) is [{ Addresses: [_, ..] } resolved, ..])
            {
                address = resolved with { Host = name, SharesName = true };
            }
            found.Add(address);
            _ids[$"{address}"] = server.Id;
        }
        return found;
    }

    private async Task<List<ServerAddress>> ReadConfigAsync(CommandScope scope, ServerAddress server)
    {
        var options = ConnectionOptions.Read(scope.Arguments, withRoot: false).For(server) with { AllowReadOnly = true };
        await using var client = await CoordinationClient.ConnectAsync(options, scope.CancellationToken);
        // ZooKeeper 3.4 does not have the znode.
        if (await client.ExistsAsync(Config, scope.CancellationToken) is null)
            return [];
        var config = await client.GetDataAsync(Config, scope.CancellationToken);
        var listed = ConfigServers.Parse(config.Text, server.OwnHost).ToList();
        if (listed.Exists(static each => each.Port is null))
            Messages.Hint($"{Config} lacks client ports, so {server.Port} is assumed.");
        var found = listed.ConvertAll(each => new ServerAddress(each.Host, each.Port ?? server.Port));
        foreach (var (address, line) in found.Zip(listed))
        {
            if (long.TryParse(line.Id, CultureInfo.InvariantCulture, out long id))
                _ids[$"{address}"] = id;
        }
        return found;
    }
}

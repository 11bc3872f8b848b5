using Coordination.Client;
using Coordination.Inspection.Diagnosing;
using Coordination.Inspection.Servers;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Operating;

/// <summary>Finds all servers of a cluster from one of them, for <c>status --all</c>.</summary>
internal static class ServerDiscovery
{
    private const string Config = "/zookeeper/config";

    /// <summary>Returns the servers that the first responding one lists, or the given ones if its list is unusable.</summary>
    /// <remarks>The result replaces the given addresses, which can be other names of the same servers or a load balancer.</remarks>
    public static async Task<IReadOnlyList<ServerAddress>> FindAsync(CommandScope scope, ServerQueries queries)
    {
        var token = scope.CancellationToken;
        var given = await queries.FindServersAsync(token);
        var statuses = await Task.WhenAll(given.Select(async server =>
            new ServerStatus(await queries.AskAsync(server, "srvr", token), await queries.AskAsync(server, "mntr", token))));
        if (Array.Find(statuses, static status => status.Role is not null) is not { Role: not "standalone" } first)
            return given;
        // A silo also lists the addresses that it does not publish, and needs no session for that.
        var report = first.IsSilo ? SiloReport.Parse((await queries.AskAsync(first.Server, "diag", token)).Text) : null;
        List<ServerAddress> found = report is null ? await ReadConfigAsync(scope, first.Server) : ReadReport(report);
        if (FindProblem(found, first.Server, queries.UsesTls) is not { } problem)
            return [.. found.Distinct()];
        Messages.Warning($"{first.Server} {problem}, so only the given servers are shown; name all of them with --servers");
        return given;
    }

    private static string? FindProblem(List<ServerAddress> listed, ServerAddress asked, bool usesTls)
    {
        if (listed.Count == 0)
            return "lists no addresses";
        // Servers list their plain ports, which accept TLS only with port unification.
        if (usesTls && !listed.Exists(server => server.Port == asked.Port))
            return "does not list its port with TLS";
        // Machines that open only their secure ports to the network all list the same loopback address.
        if (listed.Count > 1 && listed.TrueForAll(server => server == listed[0]))
            return $"lists {listed[0]} for {listed.Count} servers";
        return null;
    }

    private static List<ServerAddress> ReadReport(SiloReport report)
    {
        var found = new List<ServerAddress>();
        foreach (var server in report.Servers)
        {
            if (ServerArgument.Parse(server.Address ?? "") is { } address)
                found.Add(address);
            else
                Messages.Warning($"server {server.Id} is not shown: it has advertised no address for clients");
        }
        return found;
    }

    private static async Task<List<ServerAddress>> ReadConfigAsync(CommandScope scope, ServerAddress server)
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
        return [.. listed.Select(each => new ServerAddress(each.Host, each.Port ?? server.Port))];
    }
}

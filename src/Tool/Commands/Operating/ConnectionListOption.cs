using System.CommandLine;
using Coordination.Client;
using Coordination.Inspection.Servers;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Operating;

/// <summary>Reads a <see cref="ConnectionList"/> as the command line asks for.</summary>
internal static class ConnectionListOption
{
    /// <summary>The option that selects the admin server instead of the four-letter word.</summary>
    public static Option<int?> AdminPort { get; } = NumberOption.CreateOptional(
        "--admin-port", "PORT",
        "ask the admin servers at this port for the addresses of clients, instead of the four-letter word cons",
        minimum: 1, maximum: ushort.MaxValue);

    public static Task<ConnectionList> ReadAsync(CommandScope scope) => ConnectionList.ReadAsync(
        ConnectionOptions.Queries(scope.Arguments), scope.Arguments.GetValue(AdminPort), scope.CancellationToken);

    /// <summary>Asks the other servers of the cluster, too, unless the given ones have the connections of all sessions.</summary>
    public static async Task FindElsewhereAsync(this ConnectionList connections, CommandScope scope, IEnumerable<long> sessions)
    {
        if (sessions.All(session => connections.Find(session) is not null))
            return;
        var queries = ConnectionOptions.Queries(scope.Arguments);
        try
        {
            var servers = await new ServerDiscovery().FindAsync(scope, queries);
            await connections.AddAsync(queries.For(servers), scope.Arguments.GetValue(AdminPort), scope.CancellationToken);
        }
        catch (CoordinationException failure)
        {
            Messages.Hint($"Cannot find the other servers; name all of them with --servers: {failure.Message}");
        }
    }

    /// <summary>Says why connections are missing, if a server is the reason.</summary>
    public static void ExplainMissing(this ConnectionList connections, string consequence)
    {
        foreach (string problem in connections.Problems)
            Messages.Hint($"{consequence}: {problem}");
    }
}

using System.CommandLine;
using Coordination.Client;
using Coordination.Inspection;
using Coordination.Inspection.Servers;
using Coordination.Inspection.Trees;
using Coordination.Tool.Commands.Data;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Operating;

/// <summary><c>sessions</c>: the clients, where they are, and the ephemeral znodes that they own.</summary>
internal static class SessionsCommand
{
    public static Command Create()
    {
        var command = new Command("sessions", "Show the sessions, their clients and their ephemeral znodes.")
        {
            ConnectionListOption.AdminPort,
        };
        CommandScope.SetAction(command, RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(CommandScope scope)
    {
        var client = await scope.ConnectAsync(isReadOnly: true);
        if (!scope.HasRoot && !await MayReadRootAsync(client, scope.CancellationToken))
        {
            await client.DisposeAsync();
            client = await scope.ConnectAsAdministratorAsync(isReadOnly: true);
        }
        long ownSession = client.Session?.Id ?? 0;
        var connecting = ConnectionListOption.ReadAsync(scope);
        var unreadable = new UnreadableZnodes();
        var ephemerals = await ReadEphemeralsAsync(client, unreadable, scope.CancellationToken);
        var connections = await connecting;
        connections.ExplainMissing("some sessions may be missing");
        var sessions = connections.All.Select(static connection => connection.Session)
            .Union(ephemerals.Select(static owned => owned.Key))
            .Where(session => session != ownSession).OrderBy(static session => (ulong)session)
            .Select(session => Describe(session, connections.Find(session), ephemerals[session]));
        if (scope.IsJson)
            JsonOutput.WriteList(sessions);
        else
            WriteTable(sessions);
        return unreadable.Report();
    }

    // The sessions themselves are not in the tree, so its ACL must not hide them.
    private static Task<bool> MayReadRootAsync(CoordinationClient client, CancellationToken cancellationToken) =>
        PermittedReads.OrAsync(false, async () =>
        {
            await client.GetDataAsync("/", cancellationToken);
            return true;
        });

    private static SessionJson Describe(long session, ClientConnection? connection, IEnumerable<string> ephemerals) => new(
        ZnodeText.Hex(session), connection?.Address, connection?.Server.ToString(),
        connection?.Since is { } since ? ZnodeText.Time(since) : null, connection?.Timeout, ephemerals, connection?.ClientName);

    private static void WriteTable(IEnumerable<SessionJson> sessions)
    {
        var rows = new List<(string[], string?)>();
        foreach (var (session, address, server, connected, timeout, ephemerals, name) in sessions)
        {
            string[] cells =
            [
                session, address ?? "unknown", server ?? "unknown", connected ?? "unknown",
                timeout is null ? "unknown" : FormattableString.Invariant($"{timeout / 1000.0:0.###} s"), $"{ephemerals.Count()}",
            ];
            rows.Add((cells, name));
        }
        ClientTable.Write(["SESSION", "ADDRESS", "SERVER", "CONNECTED", "#TIMEOUT", "#EPHEMERALS"], rows);
    }

    private static async Task<ILookup<long, string>> ReadEphemeralsAsync(
        CoordinationClient client, UnreadableZnodes unreadable, CancellationToken cancellationToken)
    {
        using var progress = new Progress("znodes read");
        var ephemerals = new List<(long Session, string Path)>();
        bool mayRead = await MayReadRootAsync(client, cancellationToken);
        if (!mayRead)
            unreadable.Add("/");
        var znodes = mayRead ? new TreeReader(client).ReadAsync("/", cancellationToken) : AsyncEnumerable.Empty<TreeZnode>();
        await foreach (var znode in znodes)
        {
            progress.Add();
            if (znode.Stat is null)
                unreadable.Add(znode.Path);
            else if (znode.Stat is { EphemeralOwner: not 0 and var session })
                ephemerals.Add((session, znode.Path));
        }
        return ephemerals.ToLookup(static znode => znode.Session, static znode => znode.Path);
    }
}

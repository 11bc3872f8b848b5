using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Coordination.Client;
using Coordination.Inspection.Servers;
using Coordination.Inspection.Trees;
using Coordination.Tool.Commands.Data;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Coordinating;

/// <summary><c>sessions</c>: the clients, where they are, and the ephemeral znodes that they own.</summary>
internal static class SessionsCommand
{
    public static Command Create()
    {
        var command = new Command("sessions", "Show the sessions, their addresses and their ephemeral znodes.")
        {
            ConnectionListOption.AdminPort,
        };
        CommandScope.SetAction(command, RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(CommandScope scope)
    {
        var client = await scope.ConnectAsync(isReadOnly: true);
        long ownSession = client.Session?.Id ?? 0;
        var connecting = ConnectionListOption.ReadAsync(scope);
        var unreadable = new UnreadableZnodes();
        var ephemerals = await ReadEphemeralsAsync(client, unreadable, scope.CancellationToken);
        var connections = await connecting;
        connections.ExplainMissing("some sessions may be missing");
        long[] sessions =
        [
            .. connections.All.Select(static connection => connection.Session).Union(ephemerals.Select(static owned => owned.Key))
                .Where(session => session != ownSession).OrderBy(static session => (ulong)session),
        ];
        if (scope.IsJson)
        {
            JsonOutput.Write(json =>
            {
                json.WriteStartArray();
                foreach (long session in sessions)
                    Write(json, session, connections.Find(session), ephemerals[session]);
                json.WriteEndArray();
            });
        }
        else
        {
            WriteTable(sessions, connections, ephemerals);
        }
        return unreadable.Report();
    }

    private static void WriteTable(long[] sessions, ConnectionList connections, ILookup<long, string> ephemerals)
    {
        var table = new ConsoleTable("SESSION", "ADDRESS", "SERVER", "CONNECTED", "#TIMEOUT", "#EPHEMERALS");
        foreach (long session in sessions)
        {
            var connection = connections.Find(session);
            table.Add(
                ZnodeJson.Hex(session), connection?.Address ?? "unknown", connection?.Server.ToString() ?? "unknown",
                connection?.Since is { } since ? ZnodeJson.Time(since) : "unknown",
                connection is null ? "unknown" : FormattableString.Invariant($"{connection.Timeout / 1000.0:0.###} s"),
                ephemerals[session].Count().ToString(CultureInfo.InvariantCulture));
        }
        table.Write();
    }

    private static async Task<ILookup<long, string>> ReadEphemeralsAsync(
        CoordinationClient client, UnreadableZnodes unreadable, CancellationToken cancellationToken)
    {
        using var progress = new Progress("znodes read");
        var ephemerals = new List<(long Session, string Path)>();
        await foreach (var znode in new TreeReader(client).ReadAsync("/", cancellationToken))
        {
            progress.Add();
            if (znode.Stat is null)
                unreadable.Add(znode.Path);
            else if (znode.Stat is { EphemeralOwner: not 0 and var session })
                ephemerals.Add((session, znode.Path));
        }
        return ephemerals.ToLookup(static znode => znode.Session, static znode => znode.Path);
    }

    private static void Write(Utf8JsonWriter json, long session, ClientConnection? connection, IEnumerable<string> ephemerals)
    {
        json.WriteStartObject();
        ZnodeJson.WriteHex(json, "session", session);
        json.WriteString("address", connection?.Address);
        json.WriteString("server", connection?.Server.ToString());
        json.WriteString("connected", connection?.Since is { } since ? ZnodeJson.Time(since) : null);
        if (connection is null)
            json.WriteNull("timeout");
        else
            json.WriteNumber("timeout", connection.Timeout);
        json.WriteStartArray("ephemerals");
        foreach (string path in ephemerals)
            json.WriteStringValue(path);
        json.WriteEndArray();
        json.WriteEndObject();
    }
}

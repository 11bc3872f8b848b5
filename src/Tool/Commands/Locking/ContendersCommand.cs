using System.CommandLine;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Coordination.Client;
using Coordination.Inspection;
using Coordination.Inspection.Contenders;
using Coordination.Inspection.Servers;
using Coordination.Inspection.Trees;
using Coordination.Tool.Commands.Data;
using Coordination.Tool.Commands.Operating;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Locking;

/// <summary><c>locks</c> and <c>leaders</c>: which clients hold something, and which wait for it.</summary>
internal static class ContendersCommand
{
    public static Command CreateLocks() => Create(
        "locks", "Show which clients hold and wait for locks and semaphores.",
        [RecipeKind.Lock, RecipeKind.Read, RecipeKind.Write, RecipeKind.Semaphore]);

    // LeaderSelector and kazoo's Election are locks, and have the names of locks.
    public static Command CreateLeaders() => Create(
        "leaders", "Show which clients lead and which are candidates.", [RecipeKind.Latch, RecipeKind.Lock]);

    private static Command Create(string name, string description, RecipeKind[] kinds)
    {
        var path = PathArgument.CreateOptional("where to search, with everything below");
        var command = new Command(name, description) { path, ConnectionListOption.AdminPort };
        CommandScope.SetAction(command, scope => RunAsync(scope, scope.Arguments.GetValue(path)!, kinds));
        return command;
    }

    private static async Task<int> RunAsync(CommandScope scope, string path, RecipeKind[] kinds)
    {
        var client = await scope.ConnectAsync(isReadOnly: true);
        if (await client.IsServerReadOnlyAsync(scope.CancellationToken))
            Messages.Warning("the server is read-only, so this list may be outdated, and its holders may have changed");
        var connecting = ConnectionListOption.ReadAsync(scope);
        var unreadable = new UnreadableZnodes();
        var reader = new ContenderReader(client, (root, token) => ReadTreeAsync(client, root, token), unreadable.Add);
        var contenders = await reader.ReadAsync(path, scope.CancellationToken);
        var conflicts = contenders.GroupBy(static contender => contender.Path)
            .Where(recipe => recipe.Any(contender => kinds.Contains(contender.Kind)))
            .Select(static recipe => RecipeConflict.Describe([.. recipe])).OfType<(string Text, string Action)>().ToList();
        contenders.RemoveAll(contender => !kinds.Contains(contender.Kind));
        var connections = await connecting;
        long[] sessions = [.. contenders.Select(static contender => contender.Session).Where(static session => session != 0)];
        await connections.FindElsewhereAsync(scope, sessions);
        if (sessions.Any(session => connections.Find(session) is null))
            connections.ExplainMissing("some addresses are unknown");
        if (scope.IsJson)
            JsonOutput.WriteList(contenders.Select(contender => ToJson(contender, connections)));
        else
            WriteTable(contenders, connections);
        foreach (var (text, action) in conflicts)
            Messages.Warning($"{text} {action}");
        return unreadable.Report();
    }

    private static async IAsyncEnumerable<TreeZnode> ReadTreeAsync(
        ICoordinationClient client, string root, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var progress = new Progress("znodes read");
        await foreach (var znode in new TreeReader(client).ReadAsync(root, cancellationToken))
        {
            progress.Add();
            yield return znode;
        }
    }

    private static void WriteTable(List<Contender> contenders, ConnectionList connections)
    {
        var rows = new List<(string[], string?)>();
        foreach (var contender in contenders)
        {
            var connection = connections.Find(contender.Session);
            string[] cells =
            [
                contender.Path, Name(contender.Kind), State(contender), ZnodeText.Time(contender.Stat.Ctime),
                ZnodeText.Session(contender.Session) ?? "-", contender.Session == 0 ? "-" : connection?.Address ?? "unknown",
                contender.Data.IsEmpty ? "-" : Printable.Data(contender.Data.Span),
            ];
            rows.Add((cells, connection?.ClientName));
        }
        ClientTable.Write(["PATH", "TYPE", "STATE", "SINCE", "SESSION", "ADDRESS", "NAME"], rows);
    }

    private static ContenderJson ToJson(Contender contender, ConnectionList connections)
    {
        var data = DataJson.Of(contender.Data.Span);
        var connection = connections.Find(contender.Session);
        return new(
            contender.Path, Name(contender.Kind), State(contender), ZnodeText.Time(contender.Stat.Ctime),
            ZnodeText.Session(contender.Session), connection?.Address, data.Text, data.Base64,
            contender.Znode, ZnodeText.Hex(contender.Stat.Czxid), connection?.ClientName);
    }

    private static string State(Contender contender) => contender.IsHolder ? "holds" : "waits";

    private static string Name(RecipeKind kind) => JsonNamingPolicy.CamelCase.ConvertName(kind.ToString());
}

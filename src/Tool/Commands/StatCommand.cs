using System.CommandLine;
using Coordination.Client;
using Coordination.Inspection;
using Coordination.Inspection.Trees;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands;

/// <summary><c>stat</c>: the metadata of a znode.</summary>
internal static class StatCommand
{
    public static Command Create()
    {
        var path = PathArgument.Create();
        var command = new Command("stat", "Show the type, versions, times, sizes and the owner of a znode.") { path };
        CommandScope.SetAction(command, scope => RunAsync(scope, scope.Arguments.GetValue(path)!));
        return command;
    }

    private static async Task RunAsync(CommandScope scope, string path)
    {
        var client = await scope.ConnectAsync(isReadOnly: true);
        var stat = await client.ExistsAsync(path, scope.CancellationToken) ?? throw new NoNodeException("exists", path);
        var type = await ZnodeType.ReadAsync(client, path, scope.CancellationToken);
        string? name = ZnodeType.NameOf(type, stat);
        if (scope.IsJson)
        {
            JsonOutput.Write(new StatJson(path, stat) { Type = name, TimeToLive = (long?)type?.TimeToLive?.TotalMilliseconds });
            return;
        }
        using var output = StandardOutput.OpenText();
        Line("path", Printable.Line(path));
        Line("type", name ?? "unknown");
        if (type?.TimeToLive is { } timeToLive)
            Line("timeToLive", $"{(long)timeToLive.TotalMilliseconds} ms");
        Line("session", ZnodeText.Session(stat.EphemeralOwner) ?? "none");
        Line("version", $"{stat.Version}");
        Line("cversion", $"{stat.Cversion}");
        Line("aversion", $"{stat.Aversion}");
        Line("dataLength", $"{stat.DataLength}");
        Line("numChildren", $"{stat.NumChildren}");
        Line("ctime", ZnodeText.Time(stat.Ctime));
        Line("mtime", ZnodeText.Time(stat.Mtime));
        Line("czxid", ZnodeText.Hex(stat.Czxid));
        Line("mzxid", ZnodeText.Hex(stat.Mzxid));
        Line("pzxid", ZnodeText.Hex(stat.Pzxid));

        void Line(string name, string value) => output.WriteLine($"{name,-12} {value}");
    }
}

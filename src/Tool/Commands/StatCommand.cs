using System.CommandLine;
using Coordination.Client;
using Coordination.Inspection;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands;

/// <summary><c>stat</c>: the metadata of a znode.</summary>
internal static class StatCommand
{
    public static Command Create()
    {
        var path = PathArgument.Create();
        var command = new Command("stat", "Show versions, times, sizes and the owner of a znode.") { path };
        CommandScope.SetAction(command, scope => RunAsync(scope, scope.Arguments.GetValue(path)!));
        return command;
    }

    private static async Task RunAsync(CommandScope scope, string path)
    {
        var client = await scope.ConnectAsync(isReadOnly: true);
        var stat = await client.ExistsAsync(path, scope.CancellationToken) ?? throw new NoNodeException("exists", path);
        if (scope.IsJson)
        {
            JsonOutput.Write(new StatJson(path, stat));
            return;
        }
        using var output = StandardOutput.OpenText();
        Line("path", Printable.Line(path));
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

using System.CommandLine;
using System.Globalization;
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
            JsonOutput.Write(json =>
            {
                json.WriteStartObject();
                json.WriteString("path", path);
                ZnodeJson.WriteStat(json, stat);
                json.WriteEndObject();
            });
            return;
        }
        using var output = StandardOutput.OpenText();
        Line("path", Printable.Line(path));
        Line("session", stat.EphemeralOwner == 0 ? "none" : ZnodeJson.Hex(stat.EphemeralOwner));
        Line("version", Number(stat.Version));
        Line("cversion", Number(stat.Cversion));
        Line("aversion", Number(stat.Aversion));
        Line("dataLength", Number(stat.DataLength));
        Line("numChildren", Number(stat.NumChildren));
        Line("ctime", ZnodeJson.Time(stat.Ctime));
        Line("mtime", ZnodeJson.Time(stat.Mtime));
        Line("czxid", ZnodeJson.Hex(stat.Czxid));
        Line("mzxid", ZnodeJson.Hex(stat.Mzxid));
        Line("pzxid", ZnodeJson.Hex(stat.Pzxid));

        void Line(string name, string value) => output.WriteLine($"{name,-12} {value}");
    }

    private static string Number(int value) => value.ToString(CultureInfo.InvariantCulture);
}

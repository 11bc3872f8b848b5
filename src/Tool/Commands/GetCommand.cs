using System.CommandLine;
using Coordination.Inspection;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands;

/// <summary><c>get</c>: the data of a znode.</summary>
internal static class GetCommand
{
    public static Command Create()
    {
        var path = PathArgument.Create();
        var isPretty = new Option<bool>("--pretty", "-p") { Description = "indent data that is JSON or XML" };
        var command = new Command("get", "Print the data of a znode: its exact bytes in a pipe, escaped in a terminal.")
        {
            path, isPretty,
        };
        CommandScope.SetAction(command, scope => RunAsync(scope, scope.Arguments.GetValue(path)!, scope.Arguments.GetValue(isPretty)));
        return command;
    }

    private static async Task RunAsync(CommandScope scope, string path, bool isPretty)
    {
        var client = await scope.ConnectAsync(isReadOnly: true);
        var znode = await client.GetDataAsync(path, scope.CancellationToken);
        if (scope.IsJson)
        {
            var data = DataJson.Of(znode.Data.Span);
            JsonOutput.Write(new StatJson(path, znode.Stat) { Text = data.Text, Base64 = data.Base64 });
        }
        else if (isPretty)
        {
            IndentedData.Write(path, znode.Data);
        }
        else if (StandardOutput.IsTerminal)
        {
            using var output = StandardOutput.OpenText();
            output.Write(Printable.Data(znode.Data.Span));
            if (!znode.Data.Span.EndsWith("\n"u8))
                output.WriteLine();
        }
        else
        {
            await using var output = StandardOutput.OpenBytes();
            await output.WriteAsync(znode.Data, scope.CancellationToken);
        }
    }
}

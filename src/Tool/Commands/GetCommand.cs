using System.CommandLine;
using Coordination.Inspection;
using Coordination.Inspection.Times;
using Coordination.Tool.Commands.Past;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands;

/// <summary><c>get</c>: the data of a znode.</summary>
internal static class GetCommand
{
    public static Command Create()
    {
        var path = PathArgument.Create();
        var isPretty = new Option<bool>("--pretty", "-p") { Description = "indent data that is JSON or XML" };
        var at = MomentOption.Create("--at", "print the data of this earlier moment, such as 10m or 14:05");
        var command = new Command("get", "Print the data of a znode: its exact bytes in a pipe, escaped in a terminal.")
        {
            path, isPretty, at,
        };
        CommandScope.SetAction(command, scope => scope.Arguments.GetValue(at) is { } moment
            ? RunAsync(scope, scope.Arguments.GetValue(path)!, scope.Arguments.GetValue(isPretty), moment)
            : RunAsync(scope, scope.Arguments.GetValue(path)!, scope.Arguments.GetValue(isPretty)));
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
        else
        {
            await PrintAsync(scope, path, znode.Data, isPretty);
        }
    }

    private static async Task RunAsync(CommandScope scope, string path, bool isPretty, Moment moment)
    {
        var (bytes, zxid) = await PastReads.GetAsync(scope, await scope.ConnectAsync(isReadOnly: true), path, moment);
        if (scope.IsJson)
        {
            var data = DataJson.Of(bytes.Span);
            JsonOutput.Write(new PastDataJson(path, data.Text, data.Base64, ZnodeText.Hex(zxid)));
        }
        else
        {
            await PrintAsync(scope, path, bytes, isPretty);
        }
    }

    private static async Task PrintAsync(CommandScope scope, string path, ReadOnlyMemory<byte> data, bool isPretty)
    {
        if (isPretty)
        {
            IndentedData.Write(path, data);
        }
        else if (StandardOutput.IsTerminal)
        {
            using var output = StandardOutput.OpenText();
            output.Write(Printable.Data(data.Span));
            if (!data.Span.EndsWith("\n"u8))
                output.WriteLine();
        }
        else
        {
            await using var output = StandardOutput.OpenBytes();
            await output.WriteAsync(data, scope.CancellationToken);
        }
    }
}

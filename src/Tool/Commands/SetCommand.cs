using System.CommandLine;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands;

/// <summary><c>set</c>: changes the data of a znode.</summary>
internal static class SetCommand
{
    public static Command Create()
    {
        var path = PathArgument.Create();
        var data = new DataInput();
        var version = VersionOption.Create();
        var command = new Command("set", "Change the data of a znode.") { path };
        data.AddTo(command);
        command.Options.Add(version);
        CommandScope.SetAction(command, scope =>
            RunAsync(scope, scope.Arguments.GetValue(path)!, data, scope.Arguments.GetValue(version)));
        return command;
    }

    private static async Task RunAsync(CommandScope scope, string path, DataInput input, int version)
    {
        byte[] data = await input.ReadAsync(scope.Arguments, scope.MaxRequestLength, scope.CancellationToken)
            ?? throw new ToolException(ExitCode.Usage, "give DATA, or --file FILE (- for standard input)");
        var client = await scope.ConnectAsync();
        var stat = await client.SetDataAsync(path, data, version, scope.CancellationToken);
        if (scope.IsJson)
            JsonOutput.Write(new StatJson(path, stat));
    }
}

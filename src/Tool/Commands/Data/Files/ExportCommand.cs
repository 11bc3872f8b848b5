using System.CommandLine;
using Coordination.Inspection;
using Coordination.Inspection.Copying;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Data.Files;

/// <summary><c>export</c>: writes a subtree to a file.</summary>
internal static class ExportCommand
{
    public static Command Create()
    {
        var path = PathArgument.Create();
        var file = FileArgument.Create(
            "the file to write or replace: JSON if its name ends with .json, otherwise YAML; - for standard output");
        var command = new Command("export", "Write a znode and everything below it to a file that people can edit.") { path, file };
        CommandScope.SetAction(command, scope => RunAsync(scope, scope.Arguments.GetValue(path)!, scope.Arguments.GetValue(file)!));
        return command;
    }

    private static async Task<int> RunAsync(CommandScope scope, string path, string file)
    {
        if (!scope.HasRoot && ServerPaths.Contains(path))
            throw new ToolException(ExitCode.Usage, $"{path} belongs to the server and cannot be exported");
        bool isStandardOutput = file == OutputFile.StandardOutput;
        var client = await scope.ConnectAsync(isReadOnly: true);
        var tree = new CopiedTree(client) { Losses = new CopyLosses() };
        bool isKept;
        using (var progress = new Progress("znodes exported"))
        using (var output = new OutputFile(file))
        {
            scope.InterruptionMessage = output.InterruptionMessage;
            bool isJson = isStandardOutput ? scope.IsJson : ZnodeFile.IsJson(file);
            var writer = ZnodeFileWriter.Create(output.Stream, isJson, isStandardOutput && StandardOutput.IsTerminal);
            var znodes = tree.ReadAsync(path, scope.CancellationToken);
            await foreach (var znode in FileAcls.OmitAsync(client, znodes, scope.CancellationToken))
            {
                writer.Write(znode);
                progress.Add();
            }
            writer.Complete();
            isKept = output.HasOldFile && tree.IsIncomplete;
            if (!isKept)
                output.Complete();
        }
        if (isKept)
            Messages.Hint($"{file} is unchanged, because the export is incomplete. A new file would get what can be read.");
        else if (scope.IsJson && !isStandardOutput)
            JsonOutput.Write(new ExportJson(path, file, tree.Count, tree.Ephemerals.Count));
        return UnreadableZnodes.Report(tree);
    }
}

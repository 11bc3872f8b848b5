using System.CommandLine;
using Coordination.Storage.Backups;
using Coordination.Tool.Commands.Data.Files;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Backups;

/// <summary><c>backup</c>: writes the whole service to a file.</summary>
internal sealed class BackupCommand
{
    private readonly Argument<string> _file = FileArgument.Create("the file to write or replace; - for standard output");
    private readonly SourceOptions _store = new("read this data folder instead, also while a standalone silo runs");

    public static Command Create()
    {
        var backup = new BackupCommand();
        var command = new Command("backup", "Write all znodes of the service to a file. Needs the superuser.") { backup._file };
        backup._store.AddTo(command);
        BackupCommands.SetAction(command, backup.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(CommandScope scope)
    {
        string file = scope.Arguments.GetValue(_file)!;
        if (file == OutputFile.StandardOutput && StandardOutput.IsTerminal)
            throw new ToolException(ExitCode.Usage, "a backup is binary; redirect standard output, or name a file");
        var location = _store.Read(scope.Arguments);
        await using var source = await BackupSource.OpenAsync(scope, location, Messages.Warning);
        ClientBackup? reading = null;
        source.Fallback = client => reading = new ClientBackup(client);
        using var output = new OutputFile(file, (path, options) => new BackupFile(path, options, location.Folders));
        scope.InterruptionMessage = output.InterruptionMessage;
        using var backup = await BackupTransfer.RunAsync(source.WriteAsync, output.Stream, scope.CancellationToken);
        bool isKept = output.HasOldFile && backup.Omission is not null;
        if (isKept)
            Messages.Hint($"{file} is unchanged, because the backup is incomplete. A new file would get what can be read.");
        else
            output.Complete();
        if (!isKept && file != OutputFile.StandardOutput)
            BackupSummary.Write(scope, backup, file);
        return reading?.Report() ?? ExitCode.Success;
    }
}

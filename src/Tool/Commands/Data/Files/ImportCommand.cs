using System.CommandLine;
using Coordination.Inspection.Copying;
using Coordination.Tool.Trees;

namespace Coordination.Tool.Commands.Data.Files;

/// <summary><c>import</c>: makes znodes equal to those in a file.</summary>
internal sealed class ImportCommand
{
    private readonly Argument<string> _file = FileArgument.Create("a file as export writes it; - for standard input");
    private readonly Option<bool> _isDryRun = new("--dry-run", "-n") { Description = "only show the changes" };
    private readonly Option<bool> _withDeletion =
        new("--delete") { Description = "delete znodes below those of the file that it does not contain" };
    private readonly Option<bool> _isConfirmed = new("--yes", "-y") { Description = "do not ask before znodes are deleted" };

    public static Command Create()
    {
        var import = new ImportCommand();
        var command = new Command("import", "Create and update the znodes of a file.")
        {
            import._file, import._isDryRun, import._withDeletion, import._isConfirmed,
        };
        CommandScope.SetAction(command, import.RunAsync);
        return command;
    }

    private async Task RunAsync(CommandScope scope)
    {
        string name = scope.Arguments.GetValue(_file)!;
        bool isDryRun = scope.Arguments.GetValue(_isDryRun);
        bool withDeletion = scope.Arguments.GetValue(_withDeletion);
        bool asks = withDeletion && !isDryRun && !scope.Arguments.GetValue(_isConfirmed);
        if (asks && ToolHost.Current.IsInputRedirected)
            throw new ToolException(ExitCode.Usage, "import --delete asks for a confirmation, which needs a terminal; use --yes");
        using var file = await ZnodeFile.OpenAsync(name, scope);
        var client = await scope.ConnectAsync(isReadOnly: isDryRun);
        await file.ValidateAsync(client, scope.CancellationToken);
        var znodes = await FileAcls.CompleteAsync(client, file, scope.MaxRequestLength, scope.CancellationToken);
        var surplus = new SurplusZnodes(client);
        if (withDeletion)
            await file.FindSurplusAsync(surplus, scope.CancellationToken);
        if (isDryRun)
        {
            var changes = new TreeComparison(client, newRoot: null).CompareAsync(znodes, scope.CancellationToken);
            await ChangeList.WriteAsync(scope, changes, surplus.Paths);
            return;
        }
        if (asks)
            await surplus.ConfirmAsync(name, scope.CancellationToken);
        var update = new TreeUpdate(
            scope, client, new CopyLosses(), "Some znodes were written. The same command completes the import.");
        await update.WriteAsync(znodes, scope.CancellationToken);
        await update.DeleteAsync(surplus, scope.CancellationToken);
        update.Report();
    }
}

/// <summary><c>diff</c>: shows how znodes differ from those in a file.</summary>
internal static class DiffCommand
{
    public static Command Create()
    {
        var file = FileArgument.Create("a file as export writes it; - for standard input");
        var command = new Command(
            "diff", "Show what import --delete would change. The exit code is 4 if there are differences.") { file };
        CommandScope.SetAction(command, scope => RunAsync(scope, scope.Arguments.GetValue(file)!));
        return command;
    }

    private static async Task<int> RunAsync(CommandScope scope, string name)
    {
        using var file = await ZnodeFile.OpenAsync(name, scope);
        var client = await scope.ConnectAsync(isReadOnly: true);
        var surplus = new SurplusZnodes(client);
        await file.FindSurplusAsync(surplus, scope.CancellationToken);
        var znodes = await FileAcls.CompleteAsync(client, file, scope.MaxRequestLength, scope.CancellationToken);
        var changes = new TreeComparison(client, newRoot: null).CompareAsync(znodes, scope.CancellationToken);
        return await ChangeList.WriteAsync(scope, changes, surplus.Paths) == 0 ? ExitCode.Success : ExitCode.ConditionFailed;
    }
}

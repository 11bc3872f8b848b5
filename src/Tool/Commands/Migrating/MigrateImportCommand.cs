using System.CommandLine;
using Coordination.Ensemble.Switching;
using Coordination.Migration;
using Coordination.Migration.Files;
using Coordination.Migration.Switching;
using Coordination.Tool.Commands.Backups;

namespace Coordination.Tool.Commands.Migrating;

/// <summary><c>migrate import</c>: creates a service from the files of a stopped ZooKeeper server.</summary>
internal sealed class MigrateImportCommand
{
    private readonly FolderArguments _folders = new(ArgumentArity.OneOrMore);
    private readonly StoreOptions _store = new("create this data folder", "fill this PostgreSQL database");
    private readonly AcceptLossOption _acceptsLoss = new();

    private readonly Option<bool> _discards = new("--discard-writes-since-switch")
    {
        Description = "import folders from which silos have taken over, although they lack all writes since that switch",
    };

    public static Command Create()
    {
        var import = new MigrateImportCommand();
        var command = new Command("import", "Create a service from the files of a stopped ZooKeeper server.");
        import._folders.AddTo(command);
        command.Options.Add(import._discards);
        command.Options.Add(import._acceptsLoss);
        import._store.AddTo(command);
        BackupCommands.SetAction(command, import.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(CommandScope scope)
    {
        var target = _store.Read(scope.Arguments);
        if (!target.IsGiven)
            throw new ToolException(ExitCode.Usage, "migrate import needs --data-dir or --database");
        var servers = _folders.Open(scope.Arguments);
        if (!scope.Arguments.GetValue(_discards))
            Array.ForEach(servers, ExpectUnused);
        var folders = new ZooKeeperFolders(servers);
        using var server = folders.LoadLatest(scope.CancellationToken);
        _folders.AcceptData.Check(scope.Arguments, server.Gaps);
        var import = new ServerImport(folders, server, DateTimeOffset.UtcNow)
        {
            OnMinority = minority => _acceptsLoss.Expect(scope.Arguments, minority),
        };
        await StoreFiles.CreateAsync(target, import.Content, "znodes imported", scope.CancellationToken);
        var result = new MigrationResult(scope);
        foreach (string warning in import.FindWarnings())
            result.Warn(warning);
        result.WriteMoved("imported", import.ZnodeCount, import.SessionCount, server.LastZxid, import.Content.State.Zxid);
        return ExitCode.Success;
    }

    private void ExpectUnused(ServerFolder server)
    {
        if (ZooKeeperLock.Of(server).Read() is not { } state || new SwitchRules().MayImportByHand(state.Stage))
            return;
        throw new ToolException(
            ExitCode.Failure,
            $"silos have taken over from {server.Path}, so it lacks all writes since that switch. To keep them, run 'coordination "
            + "ensemble recover' on a remaining folder of a silo, or restore a backup. If no silo has served, or to accept the "
            + $"loss, add {_discards.Name}");
    }
}

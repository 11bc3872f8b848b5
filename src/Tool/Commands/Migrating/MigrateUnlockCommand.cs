using System.CommandLine;
using Coordination.Migration.Switching;
using Coordination.Tool.Commands.Backups;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Migrating;

/// <summary><c>migrate unlock</c>: undoes an unfinished switch in place on one server.</summary>
internal sealed class MigrateUnlockCommand
{
    private readonly Argument<string> _folder = new("DATADIR") { Description = "dataDir of the ZooKeeper server" };

    private readonly Option<string> _logFolder = new("--data-log-dir")
    {
        Description = "dataLogDir of the server, if it has one",
        HelpName = "DIR",
    };

    public static Command Create()
    {
        var unlock = new MigrateUnlockCommand();
        var command = new Command("unlock", "Let ZooKeeper start again on a folder that an unfinished switch has locked.")
        {
            unlock._folder,
            unlock._logFolder,
        };
        BackupCommands.SetAction(command, scope => Task.FromResult(unlock.Run(scope)));
        return command;
    }

    private int Run(CommandScope scope)
    {
        string folder = scope.Arguments.GetRequiredValue(_folder);
        bool wasLocked = new ZooKeeperLock(folder, scope.Arguments.GetValue(_logFolder)).Unlock();
        new MigrationResult(scope).Write(wasLocked ? $"unlocked {folder}" : $"{folder} is not locked", new UnlockedJson(wasLocked));
        return ExitCode.Success;
    }
}

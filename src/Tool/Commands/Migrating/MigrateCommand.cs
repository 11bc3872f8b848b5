using System.CommandLine;

namespace Coordination.Tool.Commands.Migrating;

/// <summary><c>migrate</c>: the commands that replace Apache ZooKeeper by silos.</summary>
internal static class MigrateCommand
{
    public static Command Create() => new("migrate", "Replace Apache ZooKeeper by silos, with all data and sessions, or go back.")
    {
        MigrateCheckCommand.Create(),
        MigrateConfigCommand.Create(),
        MigrateImportCommand.Create(),
        MigrateFollowCommand.Create(),
        MigrateVerifyCommand.Create(),
        MigrateTakeoverCommand.Create(),
        MigrateUnlockCommand.Create(),
        MigrateExportCommand.Create(),
    };
}

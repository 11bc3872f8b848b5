using System.CommandLine;
using Coordination.Tool.Commands.Backups;
using Coordination.Tool.Commands.Balancing;
using Coordination.Tool.Commands.Data.Copying;
using Coordination.Tool.Commands.Data.Files;
using Coordination.Tool.Commands.Data.Searching;
using Coordination.Tool.Commands.Data.Watching;
using Coordination.Tool.Commands.Ensembles;
using Coordination.Tool.Commands.Locking;
using Coordination.Tool.Commands.Migrating;
using Coordination.Tool.Commands.Operating;
using Coordination.Tool.Commands.Past;
using Coordination.Tool.Commands.Scheduling;
using Coordination.Tool.Commands.Shell;
using Coordination.Tool.Commands.Transactions;

namespace Coordination.Tool.Commands;

/// <summary>The commands for one task, which the help lists together.</summary>
/// <param name="Title">The task.</param>
/// <param name="Commands">The most common ones come first.</param>
internal sealed record CommandGroup(string Title, Command[] Commands)
{
    /// <summary>Creates all commands.</summary>
    public static CommandGroup[] CreateAll() =>
    [
        new("Run a server", [ServeCommand.Create(), ConsoleCommand.Create(), MigrateCommand.Create()]),
        new("Read and search znodes",
        [
            ListCommand.Create(), TreeCommand.Create(), GetCommand.Create(), StatCommand.Create(), WatchCommand.Create(),
            FindCommand.Create(), GrepCommand.Create(), DiskUsageCommand.Create(),
        ]),
        new("Change znodes",
        [
            CreateCommand.Create(), SetCommand.Create(), EditCommand.Create(), RemoveCommand.Create(), TransactionCommand.Create(),
            AclCommand.Create(), QuotaCommand.Create(),
        ]),
        new("Copy subtrees",
        [
            CopyCommand.Create(), MoveCommand.Create(), MirrorCommand.Create(), ExportCommand.Create(), ImportCommand.Create(),
            DiffCommand.Create(),
        ]),
        new("Run a program on one of several machines",
            [HoldCommand.CreateLock(), HoldCommand.CreateElect(), CronCommand.Create(), TicksCommand.Create()]),
        new("Inspect and control locks, jobs and queues",
        [
            ContendersCommand.CreateLocks(), ContendersCommand.CreateLeaders(), SchedulingCommands.CreateJobs(),
            JobCommands.Create(), QueuesCommand.Create(), DeadLettersCommand.Create(), SchedulingCommands.CreatePartitions(),
        ]),
        new("Find and stop a client",
            [TopCommand.Create(), SessionsCommand.Create(), EndSessionCommand.Create(), RestrictCommand.Create()]),
        new("Operate the servers",
        [
            StatusCommand.Create(), ConsoleLinkCommand.Create(), EnsembleCommand.Create(), BalanceCommands.CreateDrain(),
            BalanceCommands.CreateRebalance(),
        ]),
        new("Back up and recover",
        [
            HistoryCommand.Create(), UndoCommand.Create(), BackupCommand.Create(), InspectCommand.Create(), VerifyCommand.Create(),
            RestoreCommand.Create(), DatabaseCommand.Create(),
        ]),
        new("Work interactively",
        [
            ShellCommand.Create(), CompletionCommand.Create(), CompletionCommand.CreateComplete(),
            .. CurrentZnode.Path is null ? [] : (Command[])[ChangeCommand.Create()],
        ]),
    ];
}

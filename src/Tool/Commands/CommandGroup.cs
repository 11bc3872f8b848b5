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
/// <param name="Names">The names of the commands. The most common ones come first.</param>
internal sealed record CommandGroup(string Title, string[] Names)
{
    public static CommandGroup[] All =>
    [
        new("Run a server", ["serve", "console", "migrate"]),
        new("Read and search znodes", ["ls", "tree", "get", "stat", "watch", "find", "grep", "du"]),
        new("Change znodes", ["create", "set", "edit", "rm", "txn", "acl", "quota"]),
        new("Copy subtrees", ["cp", "mv", "mirror", "export", "import", "diff"]),
        new("Run a program on one of several machines", ["lock", "elect", "cron", "ticks"]),
        new("Inspect and control locks, jobs and queues",
            ["locks", "leaders", "jobs", "job", "queues", "dead-letters", "partitions"]),
        new("Find and stop a client", ["top", "sessions", "end-session", "restrict"]),
        new("Operate the servers", ["status", "console-link", "ensemble", "drain", "rebalance"]),
        new("Back up and recover", ["history", "undo", "backup", "inspect", "verify", "restore", "database"]),
        new("Work interactively", ["shell", "completion", "complete", "cd"]),
    ];

    /// <summary>Creates one command, without loading the code of the others; null if there is none of this name.</summary>
    public static Command? Create(string name) => name switch
    {
        "serve" => ServeCommand.Create(),
        "console" => ConsoleCommand.Create(),
        "migrate" => MigrateCommand.Create(),
        "ls" => ListCommand.Create(),
        "tree" => TreeCommand.Create(),
        "get" => GetCommand.Create(),
        "stat" => StatCommand.Create(),
        "watch" => WatchCommand.Create(),
        "find" => FindCommand.Create(),
        "grep" => GrepCommand.Create(),
        "du" => DiskUsageCommand.Create(),
        "create" => CreateCommand.Create(),
        "set" => SetCommand.Create(),
        "edit" => EditCommand.Create(),
        "rm" => RemoveCommand.Create(),
        "txn" => TransactionCommand.Create(),
        "acl" => AclCommand.Create(),
        "quota" => QuotaCommand.Create(),
        "cp" => CopyCommand.Create(),
        "mv" => MoveCommand.Create(),
        "mirror" => MirrorCommand.Create(),
        "export" => ExportCommand.Create(),
        "import" => ImportCommand.Create(),
        "diff" => DiffCommand.Create(),
        "lock" => HoldCommand.CreateLock(),
        "elect" => HoldCommand.CreateElect(),
        "cron" => CronCommand.Create(),
        "ticks" => TicksCommand.Create(),
        "locks" => ContendersCommand.CreateLocks(),
        "leaders" => ContendersCommand.CreateLeaders(),
        "jobs" => SchedulingCommands.CreateJobs(),
        "job" => JobCommands.Create(),
        "queues" => QueuesCommand.Create(),
        "dead-letters" => DeadLettersCommand.Create(),
        "partitions" => SchedulingCommands.CreatePartitions(),
        "top" => TopCommand.Create(),
        "sessions" => SessionsCommand.Create(),
        "end-session" => EndSessionCommand.Create(),
        "restrict" => RestrictCommand.Create(),
        "status" => StatusCommand.Create(),
        "console-link" => ConsoleLinkCommand.Create(),
        "ensemble" => EnsembleCommand.Create(),
        "drain" => BalanceCommands.CreateDrain(),
        "rebalance" => BalanceCommands.CreateRebalance(),
        "history" => HistoryCommand.Create(),
        "undo" => UndoCommand.Create(),
        "backup" => BackupCommand.Create(),
        "inspect" => InspectCommand.Create(),
        "verify" => VerifyCommand.Create(),
        "restore" => RestoreCommand.Create(),
        "database" => DatabaseCommand.Create(),
        "shell" => ShellCommand.Create(),
        "completion" => CompletionCommand.Create(),
        "complete" => CompletionCommand.CreateComplete(),
        "cd" when CurrentZnode.Path is not null => ChangeCommand.Create(),
        _ => null,
    };

    public IEnumerable<Command> CreateCommands() => Names.Select(Create).OfType<Command>();
}

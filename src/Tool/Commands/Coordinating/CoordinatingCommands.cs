using System.CommandLine;

namespace Coordination.Tool.Commands.Coordinating;

/// <summary>The commands for locks, leaders, jobs, sessions and servers.</summary>
internal static class CoordinatingCommands
{
    public static IEnumerable<Command> CreateAll() =>
    [
        ContendersCommand.CreateLocks(),
        ContendersCommand.CreateLeaders(),
        SchedulingCommands.CreateJobs(),
        JobCommands.Create(),
        SchedulingCommands.CreatePartitions(),
        DeadLettersCommand.Create(),
        QueuesCommand.Create(),
        TopCommand.Create(),
        SessionsCommand.Create(),
        EndSessionCommand.Create(),
        RestrictCommand.Create(),
        StatusCommand.Create(),
        HoldCommand.CreateLock(),
        HoldCommand.CreateElect(),
        CronCommand.Create(),
        TicksCommand.Create(),
        CompletionCommand.Create(),
        CompletionCommand.CreateComplete(),
        ShellCommand.Create(),
    ];
}

using System.CommandLine;
using Coordination.Inspection.Scheduling;
using Coordination.Inspection.Trees;
using Coordination.Tool.Commands.Data;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Scheduling;

/// <summary><c>queues</c>: the figures and the problems of each queue.</summary>
internal sealed class QueuesCommand
{
    private readonly Argument<string> _path = PathArgument.CreateOptional("where to search, with everything below");
    private readonly Option<bool> _check = new("--check")
    {
        Description = "show only queues with problems, and return the exit code 4 if there are any",
    };

    public static Command Create()
    {
        var own = new QueuesCommand();
        var command = new Command("queues", "Show queues: their length, age, claims and dead letters.") { own._path, own._check };
        CommandScope.SetAction(command, own.RunAsync);
        return command;
    }

    private static QueueJson ToJson(QueueState queue) => new(
        queue.Path, queue.Length, queue.Claimed, queue.Retrying, (long)queue.OldestAge.TotalSeconds, queue.Overdue, queue.Hanging,
        queue.DeadLetters);

    private static async IAsyncEnumerable<TreeZnode> CountAsync(IAsyncEnumerable<TreeZnode> znodes, UnreadableZnodes unreadable)
    {
        using var progress = new Progress("znodes read");
        await foreach (var znode in znodes)
        {
            progress.Add();
            if (znode.Stat is null)
                unreadable.Add(znode.Path);
            yield return znode;
        }
    }

    private static void WriteTable(IEnumerable<QueueJson> queues)
    {
        var table = new ConsoleTable("PATH", "#ELEMENTS", "#CLAIMED", "#RETRYING", "#OLDEST", "#OVERDUE", "#HANGING", "#DEAD");
        foreach (var queue in queues)
        {
            table.Add(
                queue.Path, $"{queue.Elements}", $"{queue.Claimed}", $"{queue.Retrying}", $"{queue.OldestSeconds}s",
                $"{queue.Overdue}", $"{queue.Hanging}", $"{queue.DeadLetters}");
        }
        table.Write();
    }

    private async Task<int> RunAsync(CommandScope scope)
    {
        var client = await scope.ConnectAsync(isReadOnly: true);
        var unreadable = new UnreadableZnodes();
        var znodes = new TreeReader(client).ReadAsync(scope.Arguments.GetValue(_path)!, scope.CancellationToken);
        var (queues, note) = await QueueReader.ReadAsync(client, CountAsync(znodes, unreadable), scope.CancellationToken);
        bool isChecked = scope.Arguments.GetValue(_check);
        if (isChecked)
            queues.RemoveAll(static queue => !queue.HasProblem);
        if (scope.IsJson)
            JsonOutput.WriteList(queues.Select(ToJson));
        else
            WriteTable(queues.Select(ToJson));
        if (note is not null)
            Messages.Error(note);
        int exitCode = unreadable.Report(note is null ? ExitCode.Success : ExitCode.Failure);
        return isChecked && queues.Count > 0 ? ExitCode.ConditionFailed : exitCode;
    }
}

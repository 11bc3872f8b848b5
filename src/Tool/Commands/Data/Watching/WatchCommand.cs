using System.CommandLine;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Coordination.Client;
using Coordination.Inspection;
using Coordination.Inspection.Times;
using Coordination.Protocol;
using Coordination.Tool.Commands.Past;
using Coordination.Tool.Output;
using Coordination.Tool.Trees;

namespace Coordination.Tool.Commands.Data.Watching;

/// <summary><c>watch</c>: prints the changes of a subtree as they happen.</summary>
internal static class WatchCommand
{
    private static readonly TimeSpan s_maxDisconnection = TimeSpan.FromSeconds(60);

    public static Command Create()
    {
        var path = PathArgument.CreateOptional();
        var count = NumberOption.CreateOptional("--count", "N", "stop after N changes", 1L);
        var from = MomentOption.Create("--from", "begin with the changes since this time, such as 10m, or after this zxid");
        var command = new Command("watch", "Print the changes of a znode and everything below it until Ctrl-C.")
        {
            path, count, from,
        };
        CommandScope.SetAction(command, scope => RunAsync(
            scope, scope.Arguments.GetValue(path)!, scope.Arguments.GetValue(count) ?? long.MaxValue,
            scope.Arguments.GetValue(from)));
        return command;
    }

    private static async Task RunAsync(CommandScope scope, string path, long count, Moment? from)
    {
        var client = await scope.ConnectAsync();
        long after = from is { } moment ? await PastReads.FindStartAsync(scope, client, path, moment) : ICoordinationClient.FromNow;
        if (await client.ExistsAsync(path, scope.CancellationToken) is null && from is null)
            Messages.Hint($"{path} does not exist yet.");
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(scope.CancellationToken);
        var printing = PrintAsync(scope.IsJson, client, path, after, count, stopping.Token);
        var first = await Task.WhenAny(printing, FailIfDisconnectedAsync(client, stopping.Token));
        await stopping.CancelAsync();
        await first;
    }

    private static async Task PrintAsync(
        bool isJson, CoordinationClient client, string path, long after, long count, CancellationToken cancellationToken)
    {
        try
        {
            await PrintAsync(isJson, WatchAsync(client, path, after, cancellationToken), count, isReplay: after >= 0);
        }
        catch (CoordinationException exception) when (exception.Code == ErrorCode.Unimplemented)
        {
            // Before ZooKeeper 3.6
            await PrintAsync(isJson, new OneTimeWatches(client, path).WatchAsync(cancellationToken), count, isReplay: false);
        }
    }

    private static async IAsyncEnumerable<ZnodeChange> WatchAsync(
        CoordinationClient client, string path, long after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        bool isFirst = true;
        await foreach (var change in client.WatchChangesAsync(path, after, cancellationToken: cancellationToken))
        {
            // The changes from Apache ZooKeeper begin with it. Only there does the client set an ordinary watch.
            bool isStart = isFirst && change.Kind == ZnodeChangeKind.HistoryLost
                && await client.CheckWatchesAsync(path, WatcherType.Any, cancellationToken);
            isFirst = false;
            if (!isStart)
                yield return change;
        }
    }

    private static async Task PrintAsync(bool isJson, IAsyncEnumerable<ZnodeChange> changes, long count, bool isReplay)
    {
        await using var output = StandardOutput.OpenText();
        await foreach (var change in changes)
        {
            bool isLost = change.Kind == ZnodeChangeKind.HistoryLost;
            if (isJson)
                JsonOutput.Write(ToJson(change), isIndented: false);
            else if (isLost && isReplay)
                Messages.Hint("Changes are missing here: the log no longer contains them, or ACLs now hide them.");
            else if (isLost)
                Messages.Hint("The connection was lost for a while, so changes may be missing here.");
            else
                Print(output, change);
            await output.FlushAsync();
            if (!isLost && --count == 0)
                return;
        }
    }

    private static void Print(TextWriter output, ZnodeChange change)
    {
        output.WriteLine($"{Time(change)} {HistoryCommand.NameOf(change.Kind)} {Printable.Line(change.Path)}");
        if (change.Kind != ZnodeChangeKind.AclSet)
        {
            ChangeList.PrintDifference(
                output, ChangeList.DataLines(change.Previous ?? default), ChangeList.DataLines(change.Data ?? default));
        }
    }

    private static WatchJson ToJson(ZnodeChange change) => new(
        Time(change), HistoryCommand.NameOf(change.Kind), change.Path, change.Zxid > 0 ? ZnodeText.Hex(change.Zxid) : null,
        change.IsDataKnown ? DataJson.ElementOf(change.Data) : null,
        change.IsPreviousKnown ? DataJson.ElementOf(change.Previous) : null);

    private static string Time(ZnodeChange change) =>
        ZnodeText.Time((change.Time ?? DateTimeOffset.UtcNow).ToUnixTimeMilliseconds());

    /// <summary>Fails when the client has been without a server for too long. It would wait forever.</summary>
    private static async Task FailIfDisconnectedAsync(CoordinationClient client, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        long lastConnected = Stopwatch.GetTimestamp();
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            if (client.State == SessionState.Connected)
                lastConnected = Stopwatch.GetTimestamp();
            else if (Stopwatch.GetElapsedTime(lastConnected) > s_maxDisconnection)
            {
                throw new ToolException(
                    ExitCode.NoConnection, $"no connection to a server for {s_maxDisconnection.TotalSeconds} seconds");
            }
        }
    }
}

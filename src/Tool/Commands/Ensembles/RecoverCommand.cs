using System.CommandLine;
using Coordination.Ensemble.Disk;
using Coordination.Ensemble.Recovering;
using Coordination.Inspection;
using Coordination.Server;
using Coordination.Server.Backups;
using Coordination.Tool.Commands.Backups;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Ensembles;

/// <summary><c>ensemble recover</c>: takes the latest folder of stopped servers out of its ensemble.</summary>
internal sealed class RecoverCommand
{
    private readonly Option<string[]> _folders = new("--data-dir")
    {
        Description = "the data folder of a stopped server; repeat it for each one that is left",
        HelpName = "DIR",
        Required = true,
    };

    private readonly Option<bool> _keepsSessions =
        new("--keep-sessions") { Description = "keep sessions although writes may be lost; a lock can then have two holders" };
    private readonly AllowFoundingOption _allowsFounding = new();
    private readonly Option<double?> _wait = SessionWait.CreateOption();
    private readonly Option<bool> _isDryRun = new("--dry-run") { Description = "verify and show the result, and change nothing" };

    public static Command Create()
    {
        var recover = new RecoverCommand();
        var command = new Command("recover", "Take a data folder out of its ensemble, for a new ensemble or a standalone silo.")
        {
            recover._folders, recover._keepsSessions, recover._allowsFounding, recover._wait, recover._isDryRun,
        };
        BackupCommands.SetAction(command, recover.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(CommandScope scope)
    {
        var (arguments, token) = (scope.Arguments, scope.CancellationToken);
        var wait = new SessionWait(arguments.GetValue(_wait));
        string[] paths = arguments.GetValue(_folders)!;
        scope.InterruptionMessage = "interrupted; nothing was changed";
        using var folders = FolderSet.Open(paths, needsCheckpoint: true, RejectDamage, token);
        var recovery = new FolderRecovery(folders);
        // This also proves that a silo can load the folder.
        var replica = await ReplicaLoader.LoadAsync(Guid.Empty, folders, folders.Chosen.Checkpoint, listener: null, token);
        bool keepsSessions = new RecoveryRules().KeepsSessions(folders.HasAllWrites, arguments.GetValue(_keepsSessions));
        var result = new RecoveryJson(
            recovery.Server, ZnodeText.Hex(recovery.Tail.LastZxid), ZnodeText.Hex(recovery.CommittedZxid),
            IsRecovered: !arguments.GetValue(_isDryRun), folders.Chosen.Path, folders.HasAllWrites, replica.State.Sessions.Count,
            keepsSessions);
        // Before the wait, during which the operator can still interrupt the command.
        if (StoreFiles.DescribeMinority(folders) is { } minority)
            Messages.Warning(minority);
        if (result.IsRecovered && !keepsSessions)
            await wait.RunAsync(SessionTimeouts.LongestOf(replica), token);
        var now = DateTimeOffset.UtcNow;
        var rows = RecoveryRows.Create(replica, NewLog.NextEpoch(recovery.LastEpoch, now), endsSessions: !keepsSessions, now);
        token.ThrowIfCancellationRequested();
        if (result.IsRecovered)
            await recovery.CompleteAsync(rows, arguments.GetValue(_allowsFounding));
        if (scope.IsJson)
            JsonOutput.Write(result);
        else
            WriteText(result, string.Join(", ", recovery.Others));
        return ExitCode.Success;
    }

    // A conversion would overwrite what is left of the damaged rows.
    private static void RejectDamage(string damage) => throw new ToolException(
        ExitCode.Failure,
        $"{damage}. Nothing was changed. Leave that folder out, or save what is intact with 'coordination backup FILE "
        + "--data-dir DIR --accept-loss', and restore that file");

    private static void WriteText(RecoveryJson result, string others)
    {
        string are = result.IsRecovered ? "are" : "would be";
        string folder = Printable.Line(result.DataDir);
        using var output = StandardOutput.OpenText();
        output.WriteLine($"server {result.Server} has the writes up to zxid {result.Zxid}");
        if (result.CommittedZxid != result.Zxid)
            output.WriteLine($"those after {result.CommittedZxid} are kept, but their clients may not have received a response");
        output.WriteLine(result.HasAllWrites
            ? "the folders are a majority, so no acknowledged write is lost"
            : $"later writes that only the servers {others} have {are} lost");
        output.WriteLine(result.KeepsSessions
            ? $"all sessions ({result.Sessions}) {are} kept"
            : $"all sessions ({result.Sessions}) {are} ended");
        output.WriteLine(result.IsRecovered
            ? $"{folder} has left its ensemble: start it alone, or with --ensemble and empty folders on all other servers"
            : $"nothing was changed: without --dry-run, {folder} leaves its ensemble");
    }
}

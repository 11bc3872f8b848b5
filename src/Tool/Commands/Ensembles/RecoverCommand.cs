using System.CommandLine;
using Coordination.Ensemble.Disk;
using Coordination.Server.Backups;
using Coordination.Storage;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Ensembles;

/// <summary><c>ensemble recover</c>: takes the folder of a stopped server out of its ensemble.</summary>
internal static class RecoverCommand
{
    public static Command Create()
    {
        var folder = new Option<string>("--data-dir")
        {
            Description = "the data folder of a stopped server",
            HelpName = "DIR",
            Required = true,
        };
        var isDryRun = new Option<bool>("--dry-run") { Description = "show the last zxid of the folder, and change nothing" };
        var command = new Command("recover", "Take a data folder out of its ensemble, for a new ensemble or a standalone silo.")
        {
            folder,
            isDryRun,
        };
        CommandScope.SetAction(
            command, scope => RunAsync(scope, scope.Arguments.GetValue(folder)!, scope.Arguments.GetValue(isDryRun)));
        return command;
    }

    private static async Task RunAsync(CommandScope scope, string folder, bool isDryRun)
    {
        RecoveryReport report;
        try
        {
            report = await FolderRecovery.RunAsync(
                folder, isDryRun ? null : static last => NewLog.NextEpoch(last, DateTimeOffset.UtcNow));
        }
        catch (Exception failure) when (failure is DataFolderException or LogCorruptException or LogUnavailableException)
        {
            throw new ToolException(ExitCode.Failure, failure.Message);
        }
        var (last, committed) = (ZnodeText.Hex(report.LastZxid), ZnodeText.Hex(report.CommittedZxid));
        if (scope.IsJson)
        {
            JsonOutput.Write(new RecoveryJson(report.Server, last, committed, IsRecovered: !isDryRun));
            return;
        }
        string others = string.Join(", ", report.Others);
        using var output = StandardOutput.OpenText();
        output.WriteLine($"server {report.Server} has the writes up to zxid {last}");
        if (report.CommittedZxid != report.LastZxid)
            output.WriteLine($"those after {committed} are kept, but their clients may not have received a response");
        if (report.Others.Count > 0)
            output.WriteLine($"later writes that only the servers {others} have {(isDryRun ? "would be" : "are")} lost");
        output.WriteLine(isDryRun
            ? "nothing was changed: recover the folder with the highest zxid"
            : "the folder has left its ensemble: start it alone, or with --ensemble and empty folders on all other servers");
    }
}

using System.CommandLine;
using Coordination.Server.Backups;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Tool.Commands.Data.Files;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Backups;

/// <summary><c>restore</c>: creates a service from a backup.</summary>
internal sealed class RestoreCommand
{
    private readonly Argument<string> _file = FileArgument.Create("a backup; - for standard input");
    private readonly StoreOptions _store = new("create this data folder", "fill this PostgreSQL database");
    private readonly Option<string[]> _log = new("--log")
    {
        Description = "also apply the later writes in this log: the original data folder, or the connection string of its "
            + "database; repeat it for the folders of an ensemble",
        HelpName = "SOURCE",
    };

    private readonly Option<string> _logCluster = StoreOptions.CreateCluster("--log-cluster", "the name of the original cluster");
    private readonly Option<string?> _until = new("--until")
    {
        Description = "with --log: stop after this zxid (0x...) or this time (2026-01-31T12:00:00Z, 14:05, 10m)",
        HelpName = "ZXID|TIME",
    };

    private readonly AcceptLossOption _acceptsLoss = new();
    private readonly AllowFoundingOption _allowsFounding = new();
    private readonly Option<bool> _resumes =
        new("--resume") { Description = "with --servers: continue an interrupted restore, and overwrite existing znodes" };

    public static Command Create()
    {
        var restore = new RestoreCommand();
        var command = new Command("restore", "Create a service from a backup: in a data folder, a database, or running servers.")
        {
            restore._file,
        };
        restore._store.AddTo(command);
        command.Options.Add(restore._log);
        command.Options.Add(restore._logCluster);
        command.Options.Add(restore._until);
        command.Options.Add(restore._acceptsLoss);
        command.Options.Add(restore._allowsFounding);
        command.Options.Add(restore._resumes);
        BackupCommands.SetAction(command, restore.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(CommandScope scope)
    {
        var arguments = scope.Arguments;
        string file = arguments.GetValue(_file)!;
        var target = _store.Read(arguments);
        var log = ReadLog(arguments);
        var limit = ReplayLimits.Parse(arguments.GetValue(_until));
        if (log is null && limit != default)
            throw new ToolException(ExitCode.Usage, "--until needs --log");
        if (target.IsGiven == ConnectionOptions.AreServersGiven(arguments))
            throw new ToolException(ExitCode.Usage, "restore needs one of --data-dir, --database and --servers");
        if (!target.IsGiven && log is not null)
            throw new ToolException(ExitCode.Usage, "--log needs --data-dir or --database");
        if (target.Folder is null && arguments.GetValue(_allowsFounding))
            throw new ToolException(ExitCode.Usage, "--allow-founding needs --data-dir");
        using var input = await BackupInput.OpenAsync(file, scope.CancellationToken);
        CheckLimit(limit, input.Backup.Header, file);
        if (!target.IsGiven)
            return await new ClientRestore(scope, input.Backup).RunAsync(arguments.GetValue(_resumes));
        scope.InterruptionMessage = "interrupted; repeat the command to restore the backup";
        await using var source = log is null ? null : await StoreFiles.OpenAsync(log, Messages.Warning, scope.CancellationToken);
        await RestoreAsync(scope, new Restoration(input.Backup, TimeProvider.System) { Log = source?.Log, Limit = limit }, target);
        return BackupSummary.ReportOmission(input.Backup);
    }

    private static void CheckLimit(ReplayLimit limit, BackupHeader backup, string file)
    {
        if (limit.Zxid < backup.State.Zxid || limit.Time < backup.Time)
        {
            throw new ToolException(
                ExitCode.Usage,
                $"{file} contains later writes than --until: it ends at zxid {ZnodeText.Hex(backup.State.Zxid)}, "
                + $"{ZnodeText.Time(backup.Time.ToUnixTimeMilliseconds())}. Use an earlier backup");
        }
    }

    private StoreLocation? ReadLog(ParseResult arguments)
    {
        if (arguments.GetValue(_log) is not [_, ..] sources)
            return null;
        string? database = Array.Find(
            sources, static source => (source.Contains('=') || ConnectionStringCheck.IsUrl(source)) && !Directory.Exists(source));
        if (sources.Contains("") || (database is not null && sources.Length > 1))
            throw new ToolException(ExitCode.Usage, "--log needs data folders, or one connection string");
        return new StoreLocation(database is null ? sources : [], database, arguments.GetValue(_logCluster)!)
        {
            AcceptsLoss = arguments.GetValue(_acceptsLoss),
            NeedsCheckpoint = false,
        };
    }

    private async Task RestoreAsync(CommandScope scope, Restoration restoration, StoreLocation target)
    {
        var content = await restoration.CreateAsync(scope.CancellationToken);
        content = content with { AllowsFounding = scope.Arguments.GetValue(_allowsFounding) };
        try
        {
            await StoreFiles.CreateAsync(target, content, "znodes restored", scope.CancellationToken);
        }
        catch (LogHistoryChangedException e)
        {
            throw new ToolException(ExitCode.Failure, $"the log of --log does not continue the backup: {e.Message}");
        }
        string last = ZnodeText.Hex(restoration.LastZxid);
        string first = ZnodeText.Hex(content.State.Zxid);
        if (scope.IsJson)
        {
            JsonOutput.Write(new RestoreJson(last, first));
            return;
        }
        using var output = StandardOutput.OpenText();
        output.WriteLine($"restored up to zxid {last}; new writes begin at {first}");
    }
}

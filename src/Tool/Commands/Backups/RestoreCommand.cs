using System.CommandLine;
using Coordination.Engine.Checkpoint;
using Coordination.Inspection;
using Coordination.Server.Backups;
using Coordination.Storage;
using Coordination.Storage.Addresses;
using Coordination.Storage.Backups;
using Coordination.Storage.Backups.Changes;
using Coordination.Tool.Commands.Data.Files;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Backups;

/// <summary><c>restore</c>: creates a service from a backup.</summary>
internal sealed class RestoreCommand
{
    private readonly Argument<string> _file = FileArgument.Create("a backup, or a folder of backups; - for standard input");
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
        Description = "with a folder or --log: restore up to and including this zxid (0x...) or time (2026-01-31T12:00:00Z, "
            + "14:05, 10m)",
        HelpName = "ZXID|TIME",
    };

    private readonly Option<string?> _before = new("--before")
    {
        Description = "with a folder or --log: restore the state just before this change, whose zxid 'history' shows",
        HelpName = "ZXID",
    };

    private readonly Option<string?> _above = new("--above")
    {
        Description = "let new zxids begin above this one, such as the last fencing token of another restored service",
        HelpName = "ZXID",
    };

    private readonly ChainOptions _chain = new();
    private readonly Option<bool> _pausesJobs = new("--pause-jobs") { Description = "restore all recurring jobs as paused" };
    private readonly AcceptLossOption _acceptsLoss = new();
    private readonly AllowFoundingOption _allowsFounding = new();
    private readonly Option<double?> _wait = SessionWait.CreateOption();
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
        command.Options.Add(restore._before);
        command.Options.Add(restore._above);
        restore._chain.AddTo(command);
        command.Options.Add(restore._pausesJobs);
        command.Options.Add(restore._acceptsLoss);
        command.Options.Add(restore._allowsFounding);
        command.Options.Add(restore._wait);
        command.Options.Add(restore._resumes);
        BackupCommands.SetAction(command, restore.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(CommandScope scope)
    {
        var arguments = scope.Arguments;
        var wait = new SessionWait(arguments.GetValue(_wait));
        string file = arguments.GetValue(_file)!;
        var target = _store.Read(arguments);
        var log = ReadLog(arguments);
        var limit = ReplayLimits.Parse(arguments.GetValue(_until), arguments.GetValue(_before));
        long above = ReplayLimits.ParseAbove(arguments.GetValue(_above));
        if (log is null && limit != default && !Directory.Exists(file))
            throw new ToolException(ExitCode.Usage, $"{limit.Option} needs --log, or a folder of backups");
        if (target.IsGiven == ConnectionOptions.AreServersGiven(arguments))
            throw new ToolException(ExitCode.Usage, "restore needs one of --data-dir, --database and --servers");
        if (!target.IsGiven && log is not null)
            throw new ToolException(ExitCode.Usage, "--log needs --data-dir or --database");
        if (target.Folder is null && arguments.GetValue(_allowsFounding))
            throw new ToolException(ExitCode.Usage, "--allow-founding needs --data-dir");
        if (!target.IsGiven && arguments.GetValue(_pausesJobs))
            throw new ToolException(ExitCode.Usage, "--pause-jobs needs --data-dir or --database");
        if (!target.IsGiven && arguments.GetValue(_above) is not null)
            throw new ToolException(ExitCode.Usage, "--above needs --data-dir or --database");
        if (!target.IsGiven && arguments.GetValue(_wait) is not null)
            throw new ToolException(ExitCode.Usage, "--wait needs --data-dir or --database");
        bool acceptsLoss = arguments.GetValue(_acceptsLoss);
        var times = limit.Time is { } time ? new TimeSearch(time, DateTimeOffset.UtcNow) : null;
        var catalog = await _chain.ReadCatalogAsync(scope, file);
        List<ChainGap> gaps = [];
        Action<ChainGap>? onGap = log is null ? null : gaps.Add;
        var chain = catalog is null ? null : await _chain.FindAsync(scope, catalog, limit, acceptsLoss, onGap, times);
        if (!target.IsGiven && chain?.Changes.Count > 0)
            throw new ToolException(ExitCode.Usage, $"the change files in {file} need --data-dir or --database");
        if (chain is not null && log is null)
            CheckReach(limit, chain.Last, acceptsLoss);
        using var input = await BackupInput.OpenAsync(chain?.Backup.Path ?? file, scope.CancellationToken);
        await using var source = log is null ? null : await StoreFiles.OpenAsync(log, Messages.Warning, scope.CancellationToken);
        if (times is not null)
            limit = limit with { Zxid = await FindZxidAsync(times, input.Backup.Header, chain, source, scope.CancellationToken) };
        CheckLimit(limit, input.Backup.Header, file);
        if (!target.IsGiven)
            return await new ClientRestore(scope, input.Backup).RunAsync(arguments.GetValue(_resumes));
        scope.InterruptionMessage = "interrupted; repeat the command to restore the backup";
        foreach (var gap in gaps)
            await CheckGapAsync(gap, source!.Log, acceptsLoss, scope.CancellationToken);
        var restoration = new Restoration(input.Backup, TimeProvider.System)
        {
            Chain = chain,
            KnownFiles = await ReadVisibleFilesAsync(file, scope.CancellationToken),
            Above = above,
            Log = source?.Log,
            Until = limit.Zxid,
        };
        // The sessions of the old service include those that were opened after the restored moment.
        if (wait.NeedsTimeouts && chain is not null)
            await restoration.Timeouts.AddFilesAfterAsync(chain, catalog!, scope.CancellationToken);
        if (wait.NeedsTimeouts && source is not null && limit != default)
            await restoration.Timeouts.AddLogAsync(source.Log, chain?.Last.To ?? input.Backup.Header.Tail, scope.CancellationToken);
        await RestoreAsync(scope, restoration, target, catalog?.Service, wait);
        return BackupSummary.ReportOmission(input.Backup);
    }

    private static async Task<long> FindZxidAsync(
        TimeSearch times, BackupHeader backup, BackupChain? chain, StoreReader? source, CancellationToken cancellationToken)
    {
        times.AddBackup(backup.State.Zxid, backup.Time);
        if (source is not null)
            await times.AddLogAsync(source.Log, chain?.Last.To ?? backup.Tail, cancellationToken);
        long zxid = times.Decide();
        foreach (string warning in times.Warnings)
            Messages.Warning(warning);
        return zxid;
    }

    // Those of other services count, too: a restored service has a new id, but its clients keep their fencing tokens.
    private static async Task<List<CatalogFile>> ReadVisibleFilesAsync(string source, CancellationToken cancellationToken)
    {
        if (source == BackupInput.StandardInput)
            return [];
        string folder = Directory.Exists(source) ? source : Path.GetDirectoryName(Path.GetFullPath(source))!;
        return await BackupCatalog.ReadHeadersAsync(folder, cancellationToken);
    }

    private static async Task CheckGapAsync(ChainGap gap, ILogSource log, bool acceptsLoss, CancellationToken cancellationToken)
    {
        bool isBridged = await gap.IsBridgedByAsync(log, cancellationToken);
        if (isBridged)
            Messages.Warning($"{gap.Description}. They are restored from --log");
        else
            ChainOptions.ReportLoss($"{gap.Description}, and --log does not continue the chain to {gap.End.Name}", acceptsLoss);
    }

    private static void CheckReach(ReplayLimit limit, CatalogFile last, bool acceptsLoss)
    {
        string end = $"the chain ends before {limit.Option}, with {last}";
        if (last.To.LastZxid < limit.Zxid)
            ChainOptions.ReportLoss($"{end}. {ChainOptions.LogAdvice}", acceptsLoss);
        // An idle service writes no files, so this loss is only possible.
        if (last.Time < limit.Time)
            Messages.Warning($"{end}. Any later writes are missing. {ChainOptions.LogAdvice}");
    }

    private static void CheckLimit(ReplayLimit limit, BackupHeader backup, string file)
    {
        if (limit.Zxid < backup.State.Zxid)
        {
            throw new ToolException(
                ExitCode.Usage,
                $"{file} contains later writes than {limit.Option} allows: it ends at zxid {ZnodeText.Hex(backup.State.Zxid)}, "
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

    private async Task RestoreAsync(
        CommandScope scope, Restoration restoration, StoreLocation target, string? service, SessionWait wait)
    {
        var work = new RepeatableWork();
        var pause = scope.Arguments.GetValue(_pausesJobs) ? new JobPause(work.Jobs) : null;
        var content = await restoration.CreateAsync(scope.CancellationToken);
        content = content with
        {
            Changes = ExamineAsync(content, work, pause),
            AllowsFounding = scope.Arguments.GetValue(_allowsFounding),
        };
        try
        {
            await StoreFiles.CreateAsync(
                target, content, "znodes restored", scope.CancellationToken,
                beforeCompletion: () => wait.RunAsync(restoration.Timeouts.Longest, scope.CancellationToken));
        }
        catch (LogHistoryChangedException e)
        {
            throw new ToolException(ExitCode.Failure, $"the log of --log does not continue the backup: {e.Message}");
        }
        Report(scope, new RestoreJson(
            ZnodeText.Hex(restoration.LastZxid), ZnodeText.Hex(content.State.Zxid), service,
            ZnodeText.Time(restoration.LastTime.ToUnixTimeMilliseconds()), restoration.Znodes + (pause?.Created ?? 0),
            [.. work.Jobs], [.. work.Queues], work.Counters));
        work.Report(keepsIds: true, arePaused: pause is not null);
        if (pause is null && work.Jobs.Count > 0)
            Messages.Hint("To check the jobs before they run, restore again with --pause-jobs.");
    }

    private static async IAsyncEnumerable<CheckpointDelta> ExamineAsync(
        RestoredContent content, RepeatableWork work, JobPause? pause)
    {
        await foreach (var delta in content.Changes)
        {
            work.Add(delta.Znodes, delta.Counters.Keys);
            pause?.Add(delta.Znodes);
            yield return delta;
        }
        if (pause is null)
            yield break;
        var controls = pause.Complete(content.State.Zxid, DateTimeOffset.UtcNow);
        yield return Restoration.Delta(content.State, controls, new Dictionary<string, long>());
    }

    private static void Report(CommandScope scope, RestoreJson result)
    {
        if (scope.IsJson)
        {
            JsonOutput.Write(result);
            return;
        }
        using var output = StandardOutput.OpenText();
        if (result.Service is { } service)
            output.WriteLine($"service {Printable.Line(service)} as of {result.Time}: {result.Znodes} znodes");
        output.WriteLine($"restored up to zxid {result.Zxid}; new writes begin at {result.FirstZxid}");
    }
}

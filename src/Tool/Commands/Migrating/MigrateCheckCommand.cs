using System.CommandLine;
using Coordination.Client;
using Coordination.Inspection;
using Coordination.Migration.Checking;
using Coordination.Migration.Files;
using Coordination.Hosting.Options;
using Coordination.Hosting.Options.Images;
using Coordination.Tool.Commands.Backups;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Migrating;

/// <summary><c>migrate check</c>: lists what will not work after a migration from Apache ZooKeeper.</summary>
internal sealed class MigrateCheckCommand
{
    private readonly Argument<string?> _source = new("SOURCE")
    {
        Description = "a zoo.cfg, the dataDir of a ZooKeeper server, or the HOST:PORT of a running one; "
            + "without it, the variables and volumes of this container",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _logFolder = new("--data-log-dir")
    {
        Description = "with a dataDir: the dataLogDir of the server, if it has one",
        HelpName = "DIR",
    };

    private readonly Option<int?> _adminPort = NumberOption.CreateOptional(
        "--admin-port", "PORT", "with HOST:PORT: read the settings from the admin server at this port",
        minimum: 1, maximum: ushort.MaxValue);

    public static Command Create()
    {
        var check = new MigrateCheckCommand();
        var command = new Command("check", "List what will not work after a migration from Apache ZooKeeper.") { check._source };
        command.Options.Add(check._logFolder);
        command.Options.Add(check._adminPort);
        BackupCommands.SetAction(command, check.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(CommandScope scope)
    {
        string? source = scope.Arguments.GetValue(_source);
        List<Finding> findings;
        if (source is null)
            findings = await RehearseAsync(scope, MigrateConfigCommand.ReadContainer(), zooCfg: null);
        else if (File.Exists(source))
            findings = await CheckFileAsync(scope, ZooCfg.Read(source));
        else if (Directory.Exists(source))
            findings = CheckFolder(source, scope.Arguments.GetValue(_logFolder), scope.CancellationToken);
        else if (ServerArgument.Parse(source) is { } server && source.Contains(':', StringComparison.Ordinal))
            findings = await CheckServerAsync(scope, server);
        else
            throw new ToolException(ExitCode.Failure, $"{source} is neither a file, a folder nor HOST:PORT");
        Write(scope, findings);
        return findings.Count == 0 ? ExitCode.Success : ExitCode.ConditionFailed;
    }

    private static Task<List<Finding>> RehearseAsync(CommandScope scope, ContainerConfiguration server, string? zooCfg)
    {
        ShowFolders(server.File.DataDir, server.File.DataLogDir);
        return RehearsalRun.RunAsync(scope, server, zooCfg);
    }

    private static async Task<List<Finding>> CheckFileAsync(CommandScope scope, ZooCfg file)
    {
        var container = new Container(Environment.GetEnvironmentVariables());
        // Silos with a database import the data, and replace no server in place.
        if (file.DataDir is not null && container["COORDINATION_DATABASE"] is null)
            return await RehearseAsync(scope, new ContainerConfiguration(container, file), file.Path);
        ShowFolders(file.DataDir, file.DataLogDir);
        List<Finding> findings = [.. ZooCfgCheck.Find(file)];
        if (file is { DataDir: null, Settings.Count: > 0 })
            findings.Add(new Finding("dataDir", "is missing, so a silo can apply these settings, but cannot replace their server"));
        return findings;
    }

    private static List<Finding> CheckFolder(string dataDir, string? dataLogDir, CancellationToken cancellationToken)
    {
        var folder = ServerFolder.Open(dataDir, dataLogDir);
        if (folder.MissingLog is null)
            ShowFolders(dataDir, dataLogDir);
        return [.. DataCheck.Find(folder, cancellationToken)];
    }

    // The operator must keep both, and the logs are often in a volume without a name.
    private static void ShowFolders(string? dataDir, string? dataLogDir)
    {
        if (dataDir is not null)
            Messages.Hint($"The snapshots are in {dataDir}, and the transaction logs are in {dataLogDir ?? dataDir}.");
    }

    private async Task<List<Finding>> CheckServerAsync(CommandScope scope, ServerAddress server)
    {
        var running = new RunningServer(scope, server);
        var findings = new List<Finding>();
        int? adminPort = scope.Arguments.GetValue(_adminPort);
        if (await running.ReadSettingsAsync(adminPort) is { } settings)
        {
            var reported = new ZooCfg($"{server}", settings);
            ShowFolders(reported.DataDir, reported.DataLogDir);
            findings.AddRange(ZooCfgCheck.FindInReported(reported));
            findings.AddRange(VersionDefaults.Find(await running.ReadVersionAsync(), reported, static _ => false));
        }
        findings.AddRange(await running.CheckAclsAsync());
        return findings;
    }

    private static void Write(CommandScope scope, List<Finding> findings)
    {
        if (scope.IsJson)
        {
            JsonOutput.WriteList(findings.Select(static finding => new FindingJson(finding.Subject, finding.Problem)));
            return;
        }
        using var output = StandardOutput.OpenText();
        foreach (var finding in findings)
            output.WriteLine(Printable.Line($"{finding.Subject}: {finding.Problem}"));
    }
}

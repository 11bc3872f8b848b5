using System.CommandLine;
using System.Runtime.CompilerServices;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Tree;
using Coordination.Inspection;
using Coordination.Server;
using Coordination.Server.Backups;
using Coordination.Storage.Backups;
using Coordination.Storage.Backups.Changes;
using Coordination.Storage.Folders;
using Coordination.Tool.Commands.Data.Files;
using Coordination.Tool.Commands.Programs;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Backups;

/// <summary><c>verify</c>: restores a backup in a temporary process, and compares the result with the file.</summary>
/// <remarks>The restored service needs as much memory as a silo. If that ends the process, the caller gets a message, and the folder
/// is deleted.</remarks>
internal static class VerifyCommand
{
    private const string Name = "verify";
    private const string FolderOption = "--in";

    private static readonly Option<bool> _failsOnGap = new("--fail-on-gap")
    {
        Description = "in a folder: also exit with 4 if the time between two backups has no change files at all",
    };

    public static Command Create()
    {
        var file = FileArgument.Create("a backup, or a folder of backups; - for standard input");
        var folder = new Option<string?>(FolderOption) { Description = "restore into this folder, in this process", Hidden = true };
        var command = new Command(Name, "Restore a backup in a temporary process, open it as a silo does, and compare.") { file, folder };
        var options = new ChainOptions();
        options.AddTo(command);
        command.Options.Add(_failsOnGap);
        BackupCommands.SetAction(command, scope =>
        {
            string name = scope.Arguments.GetValue(file)!;
            return scope.Arguments.GetValue(folder) is { } existing
                ? VerifyAsync(scope, name, existing, options)
                : RunProcessAsync(scope, name, options);
        });
        return command;
    }

    private static async Task<int> RunProcessAsync(CommandScope scope, string file, ChainOptions options)
    {
        string folder = LocalFiles.CreateTemporaryFolder("coordination-verify-");
        try
        {
            string[] format = scope.IsJson ? ["--output", "json"] : [];
            string[] gaps = scope.Arguments.GetValue(_failsOnGap) ? [_failsOnGap.Name] : [];
            string[] arguments = [Name, FolderOption, folder, .. format, .. gaps, .. options.Repeat(scope.Arguments), "--", file];
            var program = new GuardedProgram(OwnProgram.StartInfo(arguments), TimeSpan.Zero);
            int exitCode = await program.RunAsync(CancellationToken.None, scope.CancellationToken) ?? ExitCode.Failure;
            if (exitCode is > ExitCode.Signal and not (ExitCode.Interrupted or ExitCode.Terminated or ExitCode.ClosedPipe))
            {
                throw new ToolException(
                    ExitCode.Failure,
                    $"signal {exitCode - ExitCode.Signal} has ended the process that restored the backup; it needs as much memory as a silo");
            }
            return exitCode;
        }
        finally
        {
            if (Directory.Exists(folder))
                Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task<int> VerifyAsync(CommandScope scope, string file, string folder, ChainOptions options)
    {
        // The folder is deleted at the end.
        if (Directory.EnumerateFileSystemEntries(folder).Any())
            throw new ToolException(ExitCode.Usage, $"{folder} is not empty");
        try
        {
            if (await options.ReadCatalogAsync(scope, file) is { } catalog)
                return await VerifyChainAsync(scope, catalog, options, folder);
            if (scope.Arguments.GetValue(_failsOnGap))
                throw new ToolException(ExitCode.Usage, $"{_failsOnGap.Name} needs a folder, but {file} is none");
            using var input = await BackupInput.OpenAsync(file, scope.CancellationToken);
            using var expected = new TreeDigest();
            var content = await new Restoration(input.Backup, TimeProvider.System).CreateAsync(scope.CancellationToken);
            using (var progress = new Progress("znodes restored"))
            {
                var changes = MeasureAsync(content.Changes, expected, progress, scope.CancellationToken);
                await FolderRestore.RunAsync(folder, content with { Changes = changes }, scope.CancellationToken);
            }
            await CompareAsync(folder, expected, scope.CancellationToken);
            BackupSummary.Write(scope, input.Backup, file);
            return BackupSummary.ReportOmission(input.Backup);
        }
        finally
        {
            // Also if the process that waits for this one was killed.
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task<int> VerifyChainAsync(CommandScope scope, BackupCatalog catalog, ChainOptions options, string folder)
    {
        var token = scope.CancellationToken;
        // Also the earlier files, which a restore with --until can need.
        await catalog.VerifyAsync(catalog.Files, token);
        var chain = await options.FindAsync(scope, catalog, limit: default, acceptsLoss: false);
        using var input = await BackupInput.OpenAsync(chain.Backup.Path, token);
        var restoration = new Restoration(input.Backup, TimeProvider.System) { Chain = chain };
        await FolderRestore.RunAsync(folder, await restoration.CreateAsync(token), token);
        int znodes = (await LoadAsync(folder, token)).Count;
        if (znodes != restoration.Znodes)
            throw new ToolException(ExitCode.Failure, $"the restored service has {znodes} znodes instead of {restoration.Znodes}");
        bool failsOnGap = scope.Arguments.GetValue(_failsOnGap);
        // A gap between two backups is normal without a continuous backup. With one, all change files of a chain are missing.
        var gaps = catalog.FindGaps().Where(gap => failsOnGap || !gap.Before.IsBackup || !gap.After.IsBackup).ToList();
        foreach (var (before, after) in gaps)
            Messages.Warning($"--until cannot restore the time between {before} and {after.Name}");
        var result = new ChainJson(
            catalog.Service, ZnodeText.Time(restoration.LastTime.ToUnixTimeMilliseconds()), ZnodeText.Hex(restoration.LastZxid),
            znodes, [.. chain.Files.Select(static file => file.Name)]);
        Report(scope, result);
        int exitCode = BackupSummary.ReportOmission(input.Backup);
        if (exitCode == ExitCode.Success && gaps.Count > 0)
            throw new ToolException(ExitCode.ConditionFailed, "the latest state can be restored, but not every earlier moment");
        return exitCode;
    }

    private static void Report(CommandScope scope, ChainJson chain)
    {
        if (scope.IsJson)
        {
            JsonOutput.Write(chain);
            return;
        }
        using var output = StandardOutput.OpenText();
        output.WriteLine($"service {Printable.Line(chain.Service)} as of {chain.Time}: {chain.Znodes} znodes, zxid {chain.Zxid}");
    }

    private static async IAsyncEnumerable<CheckpointDelta> MeasureAsync(
        IAsyncEnumerable<CheckpointDelta> changes, TreeDigest digest, Progress progress,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var delta in changes.WithCancellation(cancellationToken))
        {
            foreach (var znode in delta.Znodes)
            {
                // The ephemeral znodes are deleted after all others are created.
                if (znode.Kind == ZnodeChangeKind.Add && EphemeralType.SessionOf(znode.EphemeralOwner) == 0)
                    digest.Add(znode.ToRecord());
            }
            progress.Add(delta.Znodes.Count);
            yield return delta;
        }
    }

    private static async Task<ZnodeTree> LoadAsync(string folder, CancellationToken cancellationToken)
    {
        await using var store = DataFolder.Open(folder, Genesis.State, []);
        var replica = await ReplicaLoader.LoadAsync(Guid.NewGuid(), store.Log, store.Checkpoint, listener: null, cancellationToken);
        return replica.State.Tree;
    }

    private static async Task CompareAsync(string folder, TreeDigest expected, CancellationToken cancellationToken)
    {
        using var restored = TreeDigest.Of(await LoadAsync(folder, cancellationToken));
        if (!restored.IsEqualTo(expected))
        {
            throw new ToolException(
                ExitCode.Failure, $"the restored service has {restored.Count} znodes and differs from the backup, which has {expected.Count}");
        }
    }
}

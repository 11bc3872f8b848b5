using System.CommandLine;
using System.Runtime.CompilerServices;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Tree;
using Coordination.Server;
using Coordination.Server.Backups;
using Coordination.Storage;
using Coordination.Storage.Backups;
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

    public static Command Create()
    {
        var file = FileArgument.Create("a backup; - for standard input");
        var folder = new Option<string?>(FolderOption) { Description = "restore into this folder, in this process", Hidden = true };
        var command = new Command(Name, "Restore a backup in a temporary process, open it as a silo does, and compare.") { file, folder };
        BackupCommands.SetAction(command, scope =>
        {
            string name = scope.Arguments.GetValue(file)!;
            return scope.Arguments.GetValue(folder) is { } existing ? VerifyAsync(scope, name, existing) : RunProcessAsync(scope, name);
        });
        return command;
    }

    private static async Task<int> RunProcessAsync(CommandScope scope, string file)
    {
        string folder = LocalFiles.CreateTemporaryFolder("coordination-verify-");
        try
        {
            string[] format = scope.IsJson ? ["--output", "json"] : [];
            var program = new GuardedProgram(OwnProgram.StartInfo([Name, FolderOption, folder, .. format, "--", file]), TimeSpan.Zero);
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

    private static async Task<int> VerifyAsync(CommandScope scope, string file, string folder)
    {
        // The folder is deleted at the end.
        if (Directory.EnumerateFileSystemEntries(folder).Any())
            throw new ToolException(ExitCode.Usage, $"{folder} is not empty");
        try
        {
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

    private static async Task CompareAsync(string folder, TreeDigest expected, CancellationToken cancellationToken)
    {
        await using var store = DataFolder.Open(folder, Genesis.State, []);
        var replica = await ReplicaLoader.LoadAsync(Guid.NewGuid(), store.Log, store.Checkpoint, listener: null, cancellationToken);
        using var restored = TreeDigest.Of(replica.State.Tree);
        if (!restored.IsEqualTo(expected))
        {
            throw new ToolException(
                ExitCode.Failure, $"the restored service has {restored.Count} znodes and differs from the backup, which has {expected.Count}");
        }
    }
}

using System.CommandLine;
using Coordination.Engine;
using Coordination.Migration.Exporting;
using Coordination.Migration.Files;
using Coordination.Server.Backups;
using Coordination.Storage.Backups;
using Coordination.Storage.Disks;
using Coordination.Storage.Folders;
using Coordination.Tool.Commands.Backups;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Migrating;

/// <summary><c>migrate export</c>: writes a snapshot from which Apache ZooKeeper starts.</summary>
internal sealed class MigrateExportCommand
{
    private readonly Argument<string> _target = new("DATADIR") { Description = "the dataDir of a ZooKeeper server, without data" };
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "only list what ZooKeeper cannot represent" };
    private readonly SourceOptions _store = new("read the data folder of a stopped silo instead");

    public static Command Create()
    {
        var export = new MigrateExportCommand();
        var command = new Command("export", "Write the data of a silo as a snapshot of ZooKeeper. With --servers, it needs the superuser.")
        {
            export._target, export._dryRun,
        };
        export._store.AddTo(command);
        BackupCommands.SetAction(command, export.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(CommandScope scope)
    {
        string target = scope.Arguments.GetValue(_target)!;
        bool isDryRun = scope.Arguments.GetValue(_dryRun);
        if (!isDryRun && ServerFolder.HasData(target))
            throw new ToolException(ExitCode.ConditionFailed, $"{target} has data of ZooKeeper. Move its folder version-2 away first");
        scope.InterruptionMessage = "interrupted; no snapshot was written";
        var location = _store.Read(scope.Arguments);
        using var snapshot = new SnapshotExport();
        var check = new ExportCheck();
        var result = new MigrationResult(scope);
        long last = await ReadAsync(scope, location, snapshot, check, result);
        foreach (var finding in check.Find())
            result.Warn($"{finding.Subject}: {finding.Problem}");
        if (!location.IsGiven)
            result.Warn("the silo is running, and its later writes are not in the snapshot");
        // ZooKeeper rejects clients that have seen a later zxid than its own.
        long first = Zxid.FirstOf(NewLog.NextEpoch(Zxid.EpochOf(last), DateTimeOffset.UtcNow));
        if (!isDryRun)
            Write(snapshot, Path.Combine(Path.GetFullPath(target), ServerFolder.VersionFolder), first, scope.CancellationToken);
        result.WriteMoved(isDryRun ? "would export" : "exported", snapshot.ZnodeCount, snapshot.SessionCount, last, first);
        return ExitCode.Success;
    }

    // Returns the last zxid.
    private static async Task<long> ReadAsync(
        CommandScope scope, StoreLocation location, SnapshotExport snapshot, ExportCheck check, MigrationResult result)
    {
        await using var file = TemporaryFile.Create();
        await using (var source = await BackupSource.OpenAsync(scope, location, result.Warn))
            (await BackupTransfer.RunAsync(source.WriteAsync, file, scope.CancellationToken)).Dispose();
        file.Position = 0;
        using var backup = await BackupReader.OpenAsync(file, "the data of the silo", scope.CancellationToken);
        using var progress = new Progress("znodes exported");
        while (await backup.ReadAsync(scope.CancellationToken) is { } rows)
        {
            snapshot.Add(rows);
            check.Add(rows);
            progress.Add(rows.Znodes.Count);
        }
        return backup.Header.State.Zxid;
    }

    // ZooKeeper would take any file whose name begins with "snapshot" for a complete one.
    private static void Write(SnapshotExport snapshot, string folder, long zxid, CancellationToken cancellationToken)
    {
        DataFolder.CreateFolder(folder);
        string written = Path.Combine(folder, "export.tmp");
        try
        {
            using (var file = PrivateFiles.Open(written, FileMode.Create))
            {
                snapshot.WriteTo(file, cancellationToken);
                DiskSync.Flush(file);
            }
            string complete = Path.Combine(folder, $"snapshot.{zxid:x}");
            DiskRename.Move(written, complete);
            written = complete;
            DiskSync.FlushFolder(folder);
        }
        catch
        {
            // Also after the rename, so that the command can be repeated.
            File.Delete(written);
            throw;
        }
    }
}

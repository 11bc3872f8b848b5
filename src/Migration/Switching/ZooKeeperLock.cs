using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Ensemble.Switching;
using Coordination.Migration.Files;
using Coordination.Storage;

namespace Coordination.Migration.Switching;

/// <summary>The files that keep ZooKeeper from starting on its folder, and the record of the switch beside them. No snapshot and no
/// transaction log is ever changed.</summary>
/// <remarks>
/// <para>A server of an ensemble does not start if its <c>acceptedEpoch</c> is no number, and prints the first line of that file.
/// A standalone server does not read it, but fails at a last transaction log with an invalid header.</para>
/// <para>The record is a file of its own, because ZooKeeper creates a deleted <c>acceptedEpoch</c> again. It is in
/// <c>version-2</c>, so that it leaves with the old data when an operator goes back with an export.</para>
/// <para>Invariant: unless the record's stage is <see cref="SwitchStage.Waiting"/>, the lock was durable before the record.</para>
/// </remarks>
internal sealed partial class ZooKeeperLock(string dataDir, string? dataLogDir)
{
    private const string RecordName = "coordination-switch";
    private const string Text = "locked, because a Coordination silo has replaced this server. To go back, run 'coordination "
        + "migrate unlock' if the switch is unfinished, and 'coordination migrate export' otherwise\n";

    public string Folder { get; } = Path.Combine(dataDir, ServerFolder.VersionFolder);

    public string LogFolder { get; } = Path.Combine(dataLogDir ?? dataDir, ServerFolder.VersionFolder);

    /// <summary>Whether a silo has begun to lock the folder.</summary>
    public bool IsRecorded => File.Exists(RecordFile);

    private string RecordFile => Path.Combine(Folder, RecordName);

    private string EpochFile => Path.Combine(Folder, "acceptedEpoch");

    private string LogFile => Path.Combine(LogFolder, ServerFolder.LockLogName);

    /// <returns>Null if no silo has begun to lock the folder.</returns>
    /// <exception cref="IOException">The record is damaged or cannot be read.</exception>
    public SwitchState? Read() => ReadRecord()?.State;

    /// <summary>Locks the folder durably, and makes ZooKeeper's last writes durable, too.</summary>
    /// <param name="voters">See <see cref="SwitchState.Voters"/>.</param>
    /// <param name="isSingle">Whether ZooKeeper may run standalone on the folder.</param>
    /// <returns>The id of this lock. The caller reads the folder again, and then stores its state.</returns>
    public long Lock(string voters, bool isSingle)
    {
        // An interrupted attempt may have replaced the epoch already.
        string? epoch = File.Exists(EpochFile) ? File.ReadAllText(EpochFile) : null;
        var record = new Record(
            new SwitchState(SwitchStage.Waiting, voters), epoch == Text ? ReadRecord()?.AcceptedEpoch : epoch, isSingle);
        Write(record);
        if (record.LocksEpoch)
            Replace(EpochFile, Text);
        if (isSingle)
            Replace(LogFile, Text);

        // With forceSync=no, a power failure could otherwise take transactions that the silo has reported.
        var files = ServerFolder.Open(Folder, LogFolder);
        foreach (var file in files.Snapshots.Concat(files.Logs))
        {
            using var stream = File.Open(
                file.Path, FileMode.Open, OperatingSystem.IsWindows() ? FileAccess.ReadWrite : FileAccess.Read,
                FileShare.ReadWrite);
            DiskSync.Flush(stream);
        }
        DiskSync.FlushFolder(LogFolder);
        return (BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) & long.MaxValue) | 1;
    }

    /// <summary>Replaces the state of a locked folder durably.</summary>
    public void Store(SwitchState state) =>
        Write((ReadRecord() ?? throw new IOException($"{RecordFile} was deleted during the switch")) with { State = state });

    /// <summary>Checks that the lock is intact, and that ZooKeeper has logged nothing since.</summary>
    /// <returns>What has changed; null if nothing has, or if the folder is not locked.</returns>
    /// <exception cref="IOException">A file is missing, damaged or cannot be read.</exception>
    public string? FindChange()
    {
        if (ReadRecord() is not { State.Stage: not SwitchStage.Waiting } record)
            return null;
        long last = ServerFolder.Open(Folder, LogFolder).ReadLastTransaction().Zxid;
        if (last > record.State.Zxid)
            return $"ZooKeeper has written up to zxid 0x{last:x} in {LogFolder}, which was locked at 0x{record.State.Zxid:x}";
        string? broken = record.LocksEpoch && !IsLock(EpochFile) ? EpochFile : record.IsSingle && !IsLock(LogFile) ? LogFile : null;
        return broken is null ? null : $"the lock {broken} was removed, so ZooKeeper can run on its old data";
    }

    /// <summary>A value that differs after any change of the folders' files. It reads none of them.</summary>
    public string ReadStamp() => string.Join('\n', ((string[])[Folder, LogFolder]).Distinct().Where(Directory.Exists)
        .SelectMany(static folder => new DirectoryInfo(folder).EnumerateFiles())
        .Select(static file => $"{file.FullName} {file.Length} {file.LastWriteTimeUtc.Ticks}").Order(StringComparer.Ordinal));

    /// <summary>Undoes an unfinished switch, so that ZooKeeper can start.</summary>
    /// <returns>False if the folder was not locked.</returns>
    /// <exception cref="IOException">The folder is no dataDir, its silo runs, or it may count for a running service.</exception>
    public bool Unlock()
    {
        if (!Directory.Exists(Folder))
            throw new IOException($"{dataDir} is not a dataDir of ZooKeeper: it contains no folder {ServerFolder.VersionFolder}");
        if (!IsRecorded && !File.Exists(EpochFile) && !Directory.EnumerateFiles(Folder, "snapshot.*").Any())
            throw new IOException($"{dataDir} has no snapshot. Name ZooKeeper's dataDir, and its dataLogDir with --data-log-dir");
        if (!IsRecorded)
            return IsLock(EpochFile) || IsLock(LogFile) ? throw new IOException($"{RecordFile} is missing") : false;
        if (FolderLock.IsTaken(Folder))
            throw new IOException($"a silo uses {dataDir}. Stop it first");
        using (FolderLock.Take(Folder))
            RemoveLock(ReadRecord()!);
        File.Delete(Path.Combine(Folder, FolderLock.Name));
        return true;
    }

    private static bool IsLock(string path) => File.Exists(path) && File.ReadAllText(path) == Text;

    // With the default mode: ZooKeeper's user must be able to read an epoch that root has restored.
    private static void Replace(string path, string content)
    {
        // ZooKeeper parses each name that begins with "log".
        string folder = Path.GetDirectoryName(path)!;
        string temporary = Path.Combine(folder, $"{RecordName}.tmp");
        File.Delete(temporary);
        using (var file = new FileStream(temporary, FileMode.CreateNew))
        {
            file.Write(Encoding.UTF8.GetBytes(content));
            DiskSync.Flush(file);
        }
        DiskRename.Move(temporary, path, overwrite: true);
        DiskSync.FlushFolder(folder);
    }

    private void RemoveLock(Record record)
    {
        if (!new SwitchRules().MayUnlock(record.State.Stage))
        {
            throw new IOException(
                $"{dataDir} stays locked, because the silos may have accepted writes that it lacks. Go back with 'coordination "
                + $"migrate export', or see {SwitchMember.Manual}");
        }
        if (record.IsSingle && !File.Exists(LogFile) && ServerFolder.Open(Folder, dataLogDir).MissingLog is { } missing)
            throw new IOException($"{missing}. Name the folder of the logs with --data-log-dir");
        Write(record with { State = new SwitchState(SwitchStage.Waiting, record.State.Voters) });
        if (IsLock(EpochFile) && record.AcceptedEpoch is { } epoch)
            Replace(EpochFile, epoch);
        else if (IsLock(EpochFile))
            File.Delete(EpochFile);
        if (File.Exists(LogFile))
        {
            File.Delete(LogFile);
            DiskSync.FlushFolder(LogFolder);
        }
        DiskSync.FlushFolder(Folder);
        File.Delete(RecordFile);
        DiskSync.FlushFolder(Folder);
    }

    private void Write(Record record) => Replace(RecordFile, JsonSerializer.Serialize(record, RecordJson.Default.Record));

    private Record? ReadRecord()
    {
        try
        {
            var record = JsonSerializer.Deserialize(File.ReadAllBytes(RecordFile), RecordJson.Default.Record);
            return record is not null && Enum.IsDefined(record.State.Stage) ? record : throw new JsonException("it has no stage");
        }
        catch (Exception failure) when (failure is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (JsonException failure)
        {
            throw new IOException($"{RecordFile} is damaged: {failure.Message}", failure);
        }
    }

    /// <param name="State">The state of the switch.</param>
    /// <param name="AcceptedEpoch">The original content of that file; null if it did not exist.</param>
    /// <param name="IsSingle">Whether the folder of the logs has a lock, too.</param>
    private sealed record Record(SwitchState State, string? AcceptedEpoch, bool IsSingle)
    {
        [JsonIgnore]
        public bool LocksEpoch => !IsSingle || AcceptedEpoch is not null;
    }

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(Record))]
    private sealed partial class RecordJson : JsonSerializerContext;
}

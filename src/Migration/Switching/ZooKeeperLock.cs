using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Ensemble.Switching;
using Coordination.Migration.Files;
using Coordination.Storage.Disks;
using Coordination.Storage.Folders;

namespace Coordination.Migration.Switching;

/// <summary>The files that keep ZooKeeper from starting on its folder, and the record of the switch beside them. No snapshot and no
/// transaction log is ever changed.</summary>
/// <remarks>
/// <para>A server of an ensemble does not start if its <c>acceptedEpoch</c> is no number, and prints the first line of that file.
/// A standalone server does not read it, but any server fails at a last transaction log with an invalid header. ZooKeeper can come
/// back with another configuration, so a folder gets both locks, and such a log lies in the <c>dataDir</c>, too.</para>
/// <para>The record is a file of its own, because ZooKeeper creates a deleted <c>acceptedEpoch</c> again. It is in
/// <c>version-2</c>, so that it leaves with the old data when an operator goes back with an export.</para>
/// <para>Invariant: unless the record's stage is <see cref="SwitchStage.Waiting"/>, the lock was durable before the record.</para>
/// </remarks>
internal sealed partial class ZooKeeperLock(string dataDir, string? dataLogDir)
{
    private const string RecordName = "coordination-switch";
    // ZooKeeper parses each name that begins with "log".
    private const string TemporaryName = $"{RecordName}.tmp";
    private const string Text = "locked, because a Coordination silo has replaced this server. To go back, run 'coordination "
        + "migrate unlock' if the switch is unfinished, and 'coordination migrate export' otherwise\n";

    public string Folder { get; } = Path.Combine(dataDir, ServerFolder.VersionFolder);

    public string LogFolder { get; } = Path.Combine(dataLogDir ?? dataDir, ServerFolder.VersionFolder);

    /// <summary>Those two, or one if they are the same.</summary>
    public string[] Folders => Folder == LogFolder ? [Folder] : [Folder, LogFolder];

    /// <summary>Whether a silo has begun to lock the folder.</summary>
    public bool IsRecorded => File.Exists(RecordFile);

    private string RecordFile => Path.Combine(Folder, RecordName);

    private string EpochFile => Path.Combine(Folder, "acceptedEpoch");

    private string LogFile => LockLogIn(LogFolder);

    private string[] LogFiles => [LogFile, LockLogIn(Folder)];

    /// <summary>Returns the lock of a folder that the user has named as a <c>dataDir</c>, or as its <c>version-2</c>.</summary>
    public static ZooKeeperLock Of(ServerFolder server) => new(
        Directory.Exists(Path.Combine(server.Path, ServerFolder.VersionFolder)) ? server.Path : Path.Combine(server.Path, ".."),
        dataLogDir: null);

    /// <returns>Null if no silo has begun to lock the folder.</returns>
    /// <exception cref="IOException">The record is damaged or cannot be read.</exception>
    public SwitchState? Read() => ReadRecord()?.State;

    /// <summary>Locks the folder durably, and makes ZooKeeper's last writes durable, too.</summary>
    /// <param name="voters">See <see cref="SwitchState.Voters"/>.</param>
    /// <param name="isSingle">Whether the folder is that of the only voter.</param>
    /// <returns>The id of this lock. The caller reads the folder again, and then stores its state.</returns>
    public long Lock(string voters, bool isSingle)
    {
        // An interrupted attempt may have replaced the epoch already.
        string? epoch = File.Exists(EpochFile) ? File.ReadAllText(EpochFile) : null;
        var record = new Record(
            new SwitchState(SwitchStage.Waiting, voters), epoch == Text ? ReadRecord()?.AcceptedEpoch : epoch, isSingle)
        {
            Place = new Place(Path.GetFullPath(Folder), Path.GetFullPath(LogFolder)),
        };
        Write(record);
        foreach (string path in LocksOf(record))
            Replace(path, Text);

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
        if (new SwitchRules().HasLaterTransaction(record.State, last))
            return $"ZooKeeper has written up to zxid 0x{last:x} in {LogFolder}, which was locked at 0x{record.State.Zxid:x}";
        string? broken = LocksOf(record).FirstOrDefault(static path => !IsLock(path));
        return broken is null ? null : $"the lock {broken} was removed, so ZooKeeper can run on its old data";
    }

    /// <summary>A value that differs after any change of the folders' files. It reads none of them.</summary>
    public string ReadStamp() => string.Join('\n', Folders.Where(Directory.Exists)
        .SelectMany(static folder => new DirectoryInfo(folder).EnumerateFiles())
        .Where(static file => file.Name != TemporaryName && file.Exists)
        .Select(static file => $"{file.FullName} {file.Length} {(IsRenewed(file) ? 0 : file.LastWriteTimeUtc.Ticks)}")
        .Order(StringComparer.Ordinal));

    /// <summary>Keeps the locks from a job that deletes ZooKeeper's logs by their age.</summary>
    public void Renew()
    {
        try
        {
            foreach (string path in LogFiles.Where(File.Exists))
                File.SetLastWriteTimeUtc(path, DateTime.UtcNow);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The folder can be read-only by now. FindChange reports a deleted lock.
        }
    }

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

    private static string LockLogIn(string folder) => Path.Combine(folder, ServerFolder.LockLogName);

    private static bool IsRenewed(FileInfo file) => file.Name == ServerFolder.LockLogName;

    private static bool IsLock(string path) => File.Exists(path) && File.ReadAllText(path) == Text;

    // With the default mode: ZooKeeper's user must be able to read an epoch that root has restored.
    private static void Replace(string path, string content)
    {
        string folder = Path.GetDirectoryName(path)!;
        string temporary = Path.Combine(folder, TemporaryName);
        File.Delete(temporary);
        using (var file = new FileStream(temporary, FileMode.CreateNew))
        {
            file.Write(Encoding.UTF8.GetBytes(content));
            DiskSync.Flush(file);
        }
        DiskRename.Move(temporary, path, overwrite: true);
        DiskSync.FlushFolder(folder);
    }

    // A record without a place belongs to a folder that is locked only against the mode in which its server ran.
    private IEnumerable<string> LocksOf(Record record) => record switch
    {
        { Place: not null } => LogFiles.Prepend(EpochFile).Distinct(),
        { IsSingle: false } => [EpochFile],
        { AcceptedEpoch: null } => [LogFile],
        _ => [EpochFile, LogFile],
    };

    private void ExpectUnused(SwitchState state)
    {
        if (new SwitchRules().MayUnlock(state.Stage))
            return;
        throw new IOException(state is { Stage: SwitchStage.Promised, Promise: { } promise }
            ? $"{dataDir} stays locked, because it counts for the folder of server {promise.Server}. To go back, unlock the other "
                + "servers, and start ZooKeeper there. When ZooKeeper serves again, move this server's version-2 and its silo's "
                + $"folder aside, and start ZooKeeper here, too. If they cannot be unlocked, see {SwitchMember.Manual}"
            : $"{dataDir} stays locked, because the silos may have accepted writes that it lacks. Go back with 'coordination "
                + $"migrate export', or see {SwitchMember.Manual}");
    }

    private string FindLockedLogs(Record record)
    {
        // A copy of the dataDir must not unlock the logs of the original.
        string logs = dataLogDir is null && record.Place?.Folder == Path.GetFullPath(Folder) ? record.Place.LogFolder : LogFolder;
        bool isMissing = record.Place is { } place
            ? place.LogFolder != place.Folder && (logs == Folder || !File.Exists(LockLogIn(logs)))
            : record.IsSingle && !File.Exists(LogFile);
        return isMissing && ServerFolder.Open(Folder, logs == LogFolder ? dataLogDir : logs).MissingLog is { } missing
            ? throw new IOException($"{missing}. Name the folder of the logs with --data-log-dir")
            : logs;
    }

    private void RemoveLock(Record record)
    {
        ExpectUnused(record.State);
        string logs = FindLockedLogs(record);
        Write(record with { State = new SwitchState(SwitchStage.Waiting, record.State.Voters) });
        if (IsLock(EpochFile) && record.AcceptedEpoch is { } epoch)
            Replace(EpochFile, epoch);
        else if (IsLock(EpochFile))
            File.Delete(EpochFile);
        if (File.Exists(LockLogIn(logs)))
        {
            File.Delete(LockLogIn(logs));
            DiskSync.FlushFolder(logs);
        }
        File.Delete(LockLogIn(Folder));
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
    /// <param name="IsSingle">Whether the folder is that of the only voter.</param>
    private sealed record Record(SwitchState State, string? AcceptedEpoch, bool IsSingle)
    {
        /// <summary>A stored record can lack it.</summary>
        public Place? Place { get; init; }
    }

    /// <summary>The full paths of the two folders <c>version-2</c> at the locking.</summary>
    private sealed record Place(string Folder, string LogFolder);

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(Record))]
    private sealed partial class RecordJson : JsonSerializerContext;
}

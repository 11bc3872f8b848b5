using Coordination.Engine.Checkpoint;
using Coordination.Storage.Backups;
using Coordination.Storage.Disks;
using Coordination.Storage.Margins;
using Coordination.Storage.OldFolders;
using Coordination.Storage.Reading;
using Coordination.Storage.Segments;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Folders;

/// <summary>A folder with a log and its checkpoint, which one process can use at a time.</summary>
/// <remarks>The log is a sequence of segment files, which <c>log.db</c> names, and the checkpoint is the SQLite file
/// <c>checkpoint.db</c>. The process locks the file <c>lock</c>; the operating system releases the lock when the process
/// ends.</remarks>
internal sealed class DataFolder : IDataStore
{
    /// <summary>A file of earlier versions. It is neither read nor deleted.</summary>
    public const string RemindersName = "reminders.db";

    private const string NewSuffix = ".new";

    private readonly FolderLock _lock;
    private readonly SegmentLog _log;
    private readonly LogOptions _options;
    private readonly FolderSpace _space;
    private readonly FileRenewal _renewal;
    // Null if the file is too damaged to be opened.
    private readonly SqliteCheckpoint? _checkpoint;

    private DataFolder(string path, FolderLock held, SegmentLog log, SqliteCheckpoint? checkpoint, LogOptions options)
    {
        Path = path;
        _lock = held;
        _log = log;
        _options = options;
        _checkpoint = checkpoint;
        _space = new FolderSpace(path, log, checkpoint);
        _space.DeleteTemporary();
        Margin = log.Margin = new DiskMargin(_space, TimeProvider.System);
        TicketKey = log.Folder.File.TicketKey;
        // Last, because the start may need that room.
        checkpoint?.AllocateWalIndex();
        _renewal = new FileRenewal(path, log.Folder.Path);
    }

    public string Path { get; }

    public string Description => Path;

    public ILog Log => _log;

    /// <summary>The log with the methods that the member of an ensemble needs.</summary>
    public SegmentLog SegmentLog => _log;

    public ICheckpoint Checkpoint => _checkpoint ?? throw new LogCorruptException($"the checkpoint in {Path} is damaged");

    public DiskMargin Margin { get; }

    /// <inheritdoc cref="SqliteCheckpoint.UsedBytes"/>
    public long CheckpointBytes => _checkpoint?.UsedBytes ?? 0;

    public ReadOnlyMemory<byte> TicketKey { get; }

    public ILogNotices Notices => NoNotices.Instance;

    public IEnumerable<string> ListFiles() => _log.ListFiles().Append(System.IO.Path.Combine(Path, CheckpointFile.Name));

    public ValueTask<StoreStatistics> MeasureAsync(CancellationToken cancellationToken)
    {
        long size = _space.MeasureFiles();
        return ValueTask.FromResult(new StoreStatistics(size, size, _renewal.ReadCheckpointTime()));
    }

    public DiskSpace? MeasureDisk() => Margin.Measure();

    /// <summary>Whether a folder has a log or a checkpoint.</summary>
    public static bool HasData(string path) =>
        File.Exists(System.IO.Path.Combine(path, LogFile.Name)) || File.Exists(System.IO.Path.Combine(path, CheckpointFile.Name));

    /// <summary>Checks what <see cref="Open"/> checks first, and changes nothing.</summary>
    /// <exception cref="DataFolderException">The folder belongs to another program, or has an unknown format.</exception>
    public static void ExpectOurs(string path)
    {
        if (Directory.Exists(path))
            new Files(System.IO.Path.GetFullPath(path)).CheckOurs();
    }

    /// <summary>Opens a data folder, or creates it if it does not exist or is empty.</summary>
    /// <param name="path">The folder.</param>
    /// <param name="genesis">The state of a new checkpoint, which corresponds to an empty log.</param>
    /// <param name="znodes">The znodes of a new checkpoint, as <see cref="ZnodeChangeKind.Put"/>.</param>
    /// <param name="options">Null for the default.</param>
    /// <exception cref="DataFolderException">The folder cannot be used, or its files do not belong together. Nothing was changed in
    /// it.</exception>
    /// <exception cref="LogCorruptException">A file is damaged. No row was changed.</exception>
    /// <exception cref="LogUnavailableException">The disk is full.</exception>
    public static DataFolder Open(
        string path, CheckpointState genesis, IEnumerable<ZnodeChange> znodes, LogOptions? options = null)
    {
        path = System.IO.Path.GetFullPath(path);
        var files = new Files(path);
        try
        {
            CreateFolder(path);
            // Checked before the lock file is created, so that the folder of another program does not get one. If there is a lock
            // file, another process may be changing the folder, so the check waits for the lock.
            if (!FolderLock.IsIn(path))
                files.CheckOurs();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new DataFolderException($"{path} cannot be used as a data folder: {failure.Message}", failure);
        }

        var held = FolderLock.Take(path);
        try
        {
            IncomingFiles.Complete(path);
            files.CheckOurs();
            IncomingFiles.DeleteTemporary(path);
            Complete(files, genesis, znodes, options);
            return OpenFiles(files, held, options ?? LogOptions.Default);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            held.Dispose();
            throw new DataFolderException($"{path} cannot be used as a data folder: {failure.Message}", failure);
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    /// <summary>Opens only the log of a folder that <see cref="Open"/> has rejected, if the checkpoint is the cause.</summary>
    /// <returns>Null if the log is damaged, or may be.</returns>
    public static DataFolder? TryOpenWithoutCheckpoint(string path, LogOptions? options = null)
    {
        var files = new Files(System.IO.Path.GetFullPath(path));
        var held = FolderLock.Take(files.Folder);
        SegmentLog? log = null;
        DataFolder? folder = null;
        try
        {
            if (!File.Exists(files.Log))
                return null;
            IncomingFiles.DeleteTemporary(files.Folder);
            using (var stored = IStoredLog.Open(files.Folder, isInUse: false))
            {
                // A checkpoint that has lost its last commits can end before the log begins. Any other difference can be the log's.
                if (TryReadCheckpoint(files.Checkpoint) is var (incarnation, position)
                    && (incarnation != stored.Incarnation || position >= stored.ReadLastTrimmed().Position))
                {
                    return null;
                }
            }
            options ??= LogOptions.Default;
            LogConversion.RunIfNeeded(files.Folder, usesCheckpoint: false, options);
            log = SegmentLog.Open(files.Log, options);
            log.TakeOver();
            return folder = new DataFolder(files.Folder, held, log, checkpoint: null, options);
        }
        catch (Exception failure)
        {
            log?.CloseUnchanged(failure);
            if (!DiskDamage.IsCauseOf(failure))
                throw;
            return null;
        }
        finally
        {
            if (folder is null)
                held.Dispose();
        }
    }

    /// <summary>Closes the files, and replaces them by those in a subfolder. No other thread may use them.</summary>
    /// <param name="subfolder">Has both files, or only a checkpoint that belongs to this log.</param>
    /// <param name="damaged">The names of the files to keep in <see cref="DamagedFiles"/>.</param>
    /// <param name="run">Runs each step that needs room, and may repeat it after a full disk. By default, it runs once.</param>
    /// <returns>The folder with the new files, which takes over the lock.</returns>
    public async Task<DataFolder> ReplaceFilesAsync(string subfolder, string[]? damaged = null, Action<Action>? run = null)
    {
        run ??= static step => step();
        run(() => IncomingFiles.Accept(Path, subfolder));
        await CloseFilesAsync();
        if (damaged is { Length: > 0 })
        {
            DamagedFiles.DeleteEarlier(Path);
            run(() => DamagedFiles.SetAside(Path, damaged));
        }
        run(() => IncomingFiles.Complete(Path));
        DataFolder? opened = null;
        run(() => opened = OpenFiles(new Files(Path), _lock, _options));
        return opened!;
    }

    public async ValueTask DisposeAsync()
    {
        await CloseFilesAsync();
        _lock.Dispose();
    }

    /// <summary>Creates an empty folder durably, unless it exists.</summary>
    internal static void CreateFolder(string path)
    {
        if (Directory.Exists(path))
            return;
        PrivateFiles.CreateFolder(path);
        if (System.IO.Path.GetDirectoryName(path) is { } parent)
            DiskSync.FlushFolder(parent);
    }

    private async ValueTask CloseFilesAsync()
    {
        _renewal.Dispose();
        _space.Dispose();
        await (_checkpoint?.DisposeAsync() ?? ValueTask.CompletedTask);
        await _log.DisposeAsync();
    }

    private static (Guid Incarnation, long Position)? TryReadCheckpoint(string path)
    {
        try
        {
            if (!File.Exists(path))
                return null;
            var row = CheckpointFile.ReadState(path);
            return (row.Incarnation, row.State.Position);
        }
        catch (Exception failure) when (DiskDamage.IsCauseOf(failure))
        {
            return null;
        }
    }

    /// <summary>Creates the two files, or continues after a process that was killed while it created them.</summary>
    /// <remarks>Both files are written under temporary names and then renamed, the log last. So if there is a log, there must be a
    /// checkpoint.</remarks>
    private static void Complete(Files files, CheckpointState genesis, IEnumerable<ZnodeChange> znodes, LogOptions? options)
    {
        if (File.Exists(files.Log))
        {
            FolderChecks.CheckExists(files.Checkpoint, files.Log);
            return;
        }
        if (File.Exists(files.Checkpoint))
        {
            if (!IsIncomplete(files))
                throw FolderChecks.Missing(files.Log, neededBy: files.Checkpoint);
        }
        else
        {
            // The new log stays until it is overwritten, because it shows that the segments beside it have no data.
            if (File.Exists(files.NewLog))
                SegmentFolder.DeleteAll(files.Folder);
            foreach (string left in Directory.EnumerateFiles(files.Folder).Where(path => IsNewFile(path) && path != files.NewLog))
                File.Delete(left);
            var incarnation = Guid.NewGuid();
            SegmentLog.Create(files.NewLog, LogFile.New(incarnation), options: options);
            SqliteCheckpoint.Create(files.NewCheckpoint, incarnation, genesis, znodes);
            DiskRename.Move(files.NewCheckpoint, files.Checkpoint);
        }
        DiskSync.FlushFolder(files.Folder);
        DiskRename.Move(files.NewLog, files.Log);
        DiskSync.FlushFolder(files.Folder);
    }

    private static bool IsNewFile(string path)
    {
        string name = System.IO.Path.GetFileName(path);
        return name == MemberFile.Name + NewSuffix
            || name.StartsWith(LogFile.Name + NewSuffix, StringComparison.Ordinal)
            || name.StartsWith(CheckpointFile.Name + NewSuffix, StringComparison.Ordinal);
    }

    private static bool IsIncomplete(Files files)
    {
        if (!File.Exists(files.NewLog))
            return false;
        using var log = IStoredLog.Open(files.Folder, isInUse: false, LogFile.Name + NewSuffix);
        using var checkpoint = new CheckpointReader(
            SqliteDatabase.Open(files.Checkpoint, SqliteAccess.Read, cacheKilobytes: 64));
        return log.Incarnation == checkpoint.ReadState().Incarnation;
    }

    private static DataFolder OpenFiles(Files files, FolderLock held, LogOptions options)
    {
        SegmentLog? log = null;
        SqliteCheckpoint? checkpoint = null;
        try
        {
            LogConversion.RunIfNeeded(files.Folder, usesCheckpoint: true, options);
            log = SegmentLog.Open(files.Log, options);
            checkpoint = SqliteCheckpoint.Open(files.Checkpoint);
            var state = checkpoint.ReadState();
            var last = new LogTail(state.Position, state.Zxid, state.Checksum);
            FolderChecks.CheckMatch(log, files.Checkpoint, checkpoint.Incarnation, last);
            log.TakeOver();
            // Only now is it certain that the segments of other logs are left from an interrupted transfer.
            SegmentFolder.DeleteAll(files.Folder, except: log.Folder.File);
            return new DataFolder(files.Folder, held, log, checkpoint, options);
        }
        catch (Exception failure)
        {
            checkpoint?.CloseUnchanged(failure);
            log?.CloseUnchanged(failure);
            throw;
        }
    }

    private sealed class Files(string folder)
    {
        public string Folder => folder;

        public string Log { get; } = System.IO.Path.Combine(folder, LogFile.Name);

        public string Checkpoint { get; } = System.IO.Path.Combine(folder, CheckpointFile.Name);

        public string NewLog => Log + NewSuffix;

        public string NewCheckpoint => Checkpoint + NewSuffix;

        /// <summary>Checks that the folder is empty, incomplete, or a data folder with a supported format.</summary>
        public void CheckOurs()
        {
            if (FolderRestore.IsInterrupted(folder))
            {
                throw new DataFolderException(
                    $"the restore of a backup into {folder} is not complete: repeat it, or delete the folder");
            }
            bool hasLog = File.Exists(Log);
            bool hasCheckpoint = File.Exists(Checkpoint);
            if (hasLog)
                LogFile.Read(Log);
            if (hasCheckpoint)
                CheckpointFile.Format.CheckHeader(Checkpoint);
            if (hasLog || hasCheckpoint)
                return;
            // A repair has set both aside. Other files stay, such as the predecessors of a recovered folder.
            if (MemberFile.Read(folder) is { Folder: 0 })
                return;
            foreach (string entry in Directory.EnumerateFileSystemEntries(folder))
            {
                string name = System.IO.Path.GetFileName(entry);
                if (name == RemindersName)
                    throw new DataFolderException($"{Log} and {Checkpoint} are missing, but {name} shows that the folder had data");
                // The root of a new volume contains lost+found.
                if (name is not (FolderLock.Name or "lost+found" or DamagedFiles.Name or MemberFile.Name or FolderSpace.MarginName)
                    && name != FoundingFile.Name && !IsNewFile(entry) && !(SegmentFolder.IsName(name) && File.Exists(NewLog)))
                {
                    throw new DataFolderException(
                        $"{folder} is neither empty nor a data folder of a coordination service: it contains {name}");
                }
            }
        }
    }
}

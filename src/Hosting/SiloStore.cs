using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Hosting.Options;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Storage.Backups.Changes;
using Coordination.Storage.Folders;
using Coordination.Storage.OldFolders;
using Coordination.Storage.Segments;

namespace Coordination.Hosting;

/// <summary>The steps with which several modes open or create their stores.</summary>
internal static class SiloStore
{
    private const int MaxAttempts = 20;

    private static readonly TimeSpan _retryDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>Returns the store after a preparation. If that fails, it closes the store.</summary>
    public static async Task<IDataStore> PrepareAsync(IDataStore store, Func<Task> prepare)
    {
        try
        {
            await prepare();
            return store;
        }
        catch
        {
            await store.DisposeAsync();
            throw;
        }
    }

    public static DataFolder OpenFolder(SiloOptions options, Action<string> report)
    {
        ExpectNoFollower(options);
        var znodes = Genesis.Znodes(options.FirstFormatLevel);
        var log = new LogOptions
        {
            Report = report,
            FindChanges = ticketKey => FindChanges(options, ticketKey),
            CheckOldFolder = (old, checkpoint) => CheckOldFolder(options, old, checkpoint),
        };
        return DataFolder.Open(options.DataDir, GenesisOf(options), znodes, log);
    }

    /// <exception cref="OptionException">The data folder is that of a server of an ensemble.</exception>
    public static void ExpectStandaloneFolder(SiloOptions options, RaftRow? raft)
    {
        if (raft is not { HasJoined: true })
            return;
        throw new OptionException(
            $"{Path.GetFullPath(options.DataDir)} is the data folder of server {raft.Server} of an ensemble. "
            + "Set --ensemble and --server-id, or take it out with 'coordination ensemble recover'");
    }

    /// <exception cref="OptionException">The options forbid the format level of the log.</exception>
    public static void ExpectFormatLevel(SiloOptions options, int level)
    {
        if (options[KnownOptions.FormatLevel] is var maxLevel && level > maxLevel)
            throw new OptionException($"the log has format level {level}, which is above --format-level {maxLevel}");
    }

    /// <exception cref="OptionException">The data folder is that of <c>migrate follow</c>.</exception>
    public static void ExpectNoFollower(SiloOptions options)
    {
        if (!new FollowerFile(options.DataDir).Exists)
            return;
        throw new OptionException(
            $"{options.DataDir} is the copy of a ZooKeeper ensemble that may still accept writes. "
            + "Continue with 'coordination migrate follow', then 'migrate takeover'");
    }

    /// <exception cref="OptionException">The log ends before the zxid.</exception>
    public static async Task CheckFirstZxidAsync(IDataStore store, long zxid, CancellationToken cancellationToken)
    {
        if (zxid != 0)
            ExpectFirstZxid(zxid, await store.Log.ReadTailAsync(cancellationToken), store.Description);
    }

    public static CheckpointState GenesisOf(SiloOptions options) =>
        Genesis.State with { FormatLevel = options.FirstFormatLevel };

    /// <summary>Lets an empty log begin at a zxid, unless that is 0.</summary>
    public static async Task BeginAtAsync(IDataStore store, long zxid, CancellationToken cancellationToken)
    {
        if (zxid == 0)
            return;
        var tail = await store.Log.ReadTailAsync(cancellationToken);
        for (int attempt = 0; tail == default; attempt++)
        {
            if (attempt == MaxAttempts)
                throw new LogUnavailableException("--first-zxid cannot be applied: another silo holds the append lock");
            await Task.Delay(attempt * _retryDelay, cancellationToken);
            // If another silo appends first, its row counts. An append blocks, so it leaves the thread that polls the sockets.
            await Task.Run(() => store.Log.AppendAsync(EpochRow.SkipTo(default, zxid, DateTimeOffset.UtcNow), default).AsTask());
            tail = await store.Log.ReadTailAsync(cancellationToken);
        }
        await CheckFirstZxidAsync(store, zxid, cancellationToken);
    }

    private static void ExpectFirstZxid(long zxid, LogTail tail, string store)
    {
        if (tail.LastZxid < zxid)
            throw new OptionException($"--first-zxid needs a new server, but {store} has data up to zxid 0x{tail.LastZxid:x}");
    }

    // The later checks of a start, as far as the folder alone decides them.
    private static void CheckOldFolder(SiloOptions options, OldLog log, CheckpointState checkpoint)
    {
        string path = Path.GetFullPath(options.DataDir);
        if (options[KnownOptions.Ensemble] is null)
        {
            ExpectStandaloneFolder(options, log.ReadRaft());
            if (log.ReadTail() is { Position: > 0 } tail)
                ExpectFirstZxid(options.FirstZxid, tail, path);
        }
        else if (int.TryParse(options[KnownOptions.ServerId], out int server))
        {
            log.ReadRaft()?.ExpectServer(server, path);
        }

        if (options[KnownOptions.FormatLevel] < LogFormat.MaxLevel)
            ExpectFormatLevel(options, log.ReadFormatLevel(checkpoint));
    }

    private static ChangeFolder? FindChanges(SiloOptions options, byte[] ticketKey)
    {
        if (options[KnownOptions.BackupDir] is not { } path || options[KnownOptions.BackupChanges] is null)
            return null;
        string? standaloneFolder = options[KnownOptions.Ensemble] is null ? Path.GetFullPath(options.DataDir) : null;
        var backups = BackupFolder.Of(path, options.Cluster, ticketKey, standaloneFolder, dataFolders: []);
        return new ChangeFolder(backups, hasProgram: options[KnownOptions.BackupProgram] is not null);
    }
}

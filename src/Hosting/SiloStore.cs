using Coordination.Engine.Checkpoint;
using Coordination.Hosting.Options;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Storage.Backups.Changes;
using Coordination.Storage.Folders;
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
        var log = new LogOptions { Report = report, FindFirstUnsaved = ticketKey => FindFirstUnsaved(options, ticketKey) };
        return DataFolder.Open(options.DataDir, GenesisOf(options), znodes, log);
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
        if (zxid != 0 && (await store.Log.ReadTailAsync(cancellationToken)).LastZxid is var last && last < zxid)
            throw new OptionException($"--first-zxid needs a new server, but {store.Description} has data up to zxid 0x{last:x}");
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

    private static long FindFirstUnsaved(SiloOptions options, byte[] ticketKey)
    {
        if (options[KnownOptions.BackupDir] is not { } path || options[KnownOptions.BackupChanges] is null)
            return long.MaxValue;
        string? standaloneFolder = options[KnownOptions.Ensemble] is null ? Path.GetFullPath(options.DataDir) : null;
        var backups = BackupFolder.Of(path, options.Cluster, ticketKey, standaloneFolder, dataFolders: []);
        return new ChangeFolder(backups, hasProgram: options[KnownOptions.BackupProgram] is not null).FindFirstUnsaved();
    }
}

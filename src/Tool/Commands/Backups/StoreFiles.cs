using Coordination.Engine.Checkpoint;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Backups;

/// <summary>Opens and creates the data of a service without a server.</summary>
internal static class StoreFiles
{
    public static async Task<StoreReader> OpenAsync(
        StoreLocation location, Action<string> warn, CancellationToken cancellationToken)
    {
        var store = location.Database is { } database
            ? await StoreReader.OpenDatabaseAsync(ConnectionStringCheck.ExpectValid(database), location.Cluster, cancellationToken)
            : StoreReader.OpenFolder(location.Folder!);
        if (store.IsMember)
        {
            warn(
                $"{location.Folder} is the folder of one server of an ensemble, so the last acknowledged writes can be missing. "
                + "To include them, see \"The data of a stopped ensemble\" in docs/operate/backup.md");
        }
        return store;
    }

    /// <summary>Creates a data folder or fills a database, and shows the progress in the given unit.</summary>
    public static async Task CreateAsync(
        StoreLocation target, RestoredContent content, string unit, CancellationToken cancellationToken)
    {
        using var progress = new Progress(unit);
        var counted = content with { Changes = CountAsync() };
        if (target.Database is { } database)
            await DatabaseRestore.RunAsync(ConnectionStringCheck.ExpectValid(database), target.Cluster, counted, cancellationToken);
        else
            await FolderRestore.RunAsync(target.Folder!, counted, cancellationToken);

        async IAsyncEnumerable<CheckpointDelta> CountAsync()
        {
            await foreach (var delta in content.Changes.WithCancellation(cancellationToken))
            {
                cancellationToken.ThrowIfCancellationRequested();
                yield return delta;
                progress.Add(delta.Znodes.Count);
            }
        }
    }
}

using Coordination.Engine.Checkpoint;
using Coordination.Ensemble.Recovering;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Backups;

/// <summary>Opens and creates the data of a service without a server.</summary>
internal static class StoreFiles
{
    /// <summary>Opens and verifies stored data. A known loss is an error unless it is accepted, and a possible one is a
    /// warning.</summary>
    public static async Task<StoreReader> OpenAsync(
        StoreLocation location, Action<string> warn, CancellationToken cancellationToken)
    {
        if (location.Database is { } database)
        {
            return await StoreReader.OpenDatabaseAsync(
                ConnectionStringCheck.ExpectValid(database, location.Cluster, Messages.Warning), location.Cluster, cancellationToken);
        }
        var folders = FolderSet.Open(location.Folders, location.NeedsCheckpoint, OnDamage, cancellationToken);
        WarnOfMinority(folders, warn);
        return StoreReader.Of(folders, folders.Chosen.Checkpoint);

        void OnDamage(string damage)
        {
            string remedy = location.Folders.Count > 1 ? "Leave that folder out, or add" : "Add";
            if (!location.AcceptsLoss)
                throw new ToolException(ExitCode.Failure, $"{damage}. {remedy} --accept-loss to use what is intact");
            warn($"{damage}. Only what is intact is used, so acknowledged writes can be missing");
        }
    }

    public static void WarnOfMinority(FolderSet folders, Action<string> warn)
    {
        if (folders.Ensemble?.Membership is not { } members || folders.Voters >= members.Quorum)
            return;
        string cause = folders.Folders.FirstOrDefault(static folder => folder.IsInUse) is { } used
            ? $"{used.Path} is in use by a server of an ensemble"
            : $"the intact folders are those of {folders.Voters} of {members.Voters.Length} voting servers";
        warn($"{cause}, so the last acknowledged writes can be missing. The folders of a stopped majority have all of them");
    }

    /// <summary>Creates a data folder or fills a database, and shows the progress in the given unit.</summary>
    public static async Task CreateAsync(
        StoreLocation target, RestoredContent content, string unit, CancellationToken cancellationToken)
    {
        using var progress = new Progress(unit);
        var counted = content with { Changes = CountAsync() };
        if (target.Database is { } database)
        {
            string connectionString = ConnectionStringCheck.ExpectValid(database, target.Cluster, Messages.Warning);
            await DatabaseRestore.RunAsync(connectionString, target.Cluster, counted, cancellationToken);
        }
        else
        {
            await FolderRestore.RunAsync(target.Folder!, counted, cancellationToken);
        }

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

using Coordination.Engine.Checkpoint;
using Coordination.Ensemble.Recovering;
using Coordination.Storage.Addresses;
using Coordination.Storage.Backups;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Backups;

/// <summary>Opens and creates the data of a service without a server.</summary>
internal static class StoreFiles
{
    /// <summary>Opens and verifies stored data. A known or possible loss is an error unless it is accepted.</summary>
    public static async Task<StoreReader> OpenAsync(
        StoreLocation location, Action<string> warn, CancellationToken cancellationToken)
    {
        if (location.Database is { } database)
        {
            return await StoreReader.OpenDatabaseAsync(
                ConnectionStringCheck.ExpectValid(database, location.Cluster, Messages.Warning), location.Cluster, cancellationToken);
        }
        var folders = FolderSet.Open(location.Folders, location.NeedsCheckpoint, OnDamage, cancellationToken);
        if (DescribeMinority(folders) is { } minority)
        {
            if (location is { NeedsMajority: true, AcceptsLoss: false })
            {
                folders.Dispose();
                throw new ToolException(ExitCode.Failure, $"{minority}. {AdviseOn(folders, location)}");
            }
            warn(minority);
        }
        return StoreReader.Of(folders, folders.Chosen.Checkpoint);

        void OnDamage(string damage)
        {
            string remedy = location.Folders.Count > 1 ? "Leave that folder out, or add" : "Add";
            if (!location.AcceptsLoss)
                throw new ToolException(ExitCode.Failure, $"{damage}. {remedy} --accept-loss to use what is intact");
            warn($"{damage}. Only what is intact is used, so acknowledged writes can be missing");
        }
    }

    /// <summary>Says why the folders of an ensemble can lack acknowledged writes; null if they are a stopped majority.</summary>
    public static string? DescribeMinority(FolderSet folders)
    {
        if (folders.Ensemble?.Membership is not { } members || folders.Voters >= members.Quorum)
            return null;
        string cause = folders.Folders.FirstOrDefault(static folder => folder.IsInUse) is { } used
            ? $"{used.Path} is in use by a server of an ensemble"
            : $"the intact folders are those of {folders.Voters} of {members.Voters.Length} voting servers";
        return $"{cause}, so the last acknowledged writes can be missing. The folders of a stopped majority have all of them";
    }

    /// <summary>Creates a data folder or fills a database, and shows the progress in the given unit.</summary>
    /// <remarks><paramref name="beforeCompletion"/> runs when all content is written, but no silo can use it yet.</remarks>
    public static async Task CreateAsync(
        StoreLocation target, RestoredContent content, string unit, CancellationToken cancellationToken,
        Func<Task>? beforeCompletion = null)
    {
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
            using (var progress = new Progress(unit))
            {
                await foreach (var delta in content.Changes.WithCancellation(cancellationToken))
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    yield return delta;
                    progress.Add(delta.Znodes.Count);
                }
            }
            if (beforeCompletion is not null)
                await beforeCompletion();
        }
    }

    private static string AdviseOn(FolderSet folders, StoreLocation location)
    {
        // Only 'restore --log' needs no checkpoint, and it cannot read a running server.
        string remedy = !folders.Folders.Any(static folder => folder.IsInUse) ? "Name such folders"
            : location.NeedsCheckpoint ? "Ask the running server, with --servers HOST:PORT instead of --data-dir"
            : "Stop the servers";
        return $"{remedy}, or add --accept-loss";
    }
}

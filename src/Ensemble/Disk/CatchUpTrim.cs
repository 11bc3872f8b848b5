using Coordination.Engine.Checkpoint;
using Coordination.Ensemble.Members;
using Coordination.Storage;
using Coordination.Storage.Folders;
using Coordination.Storage.Margins;

namespace Coordination.Ensemble.Disk;

/// <summary>Advances the checkpoint of a folder up to a committed row, while no silo runs.</summary>
internal delegate Task AdvanceCheckpoint(DataFolder folder, long through, CancellationToken cancellationToken);

/// <summary>Cleans up the folder of a member whose disk fills while it catches up.</summary>
/// <remarks>Normally the silo does that. But it starts only when the member has all committed rows. If those did not fit on the
/// disk, the process would fill it and exit at every start.</remarks>
internal sealed class CatchUpTrim(MemberFolder folder, MemberLogger log, AdvanceCheckpoint advance) : ILogCleaner
{
    // A member can receive more than 100 MB per second.
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(50);
    private static readonly StoreRules _rules = new();

    private bool _hasReported;

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (true)
        {
            await TryAsync(_ => CleanUpIfDueAsync(cancellationToken));
            await Task.Delay(_interval, cancellationToken);
        }
    }

    public async Task<bool> TryAdvanceCheckpointAsync(CancellationToken cancellationToken) =>
        folder.Damage == Messages.Damage.None && await TryAsync(files => advance(files.Folder, folder.Commit, cancellationToken));

    // The server has no clients yet, so it gives up its history if that frees space. But it keeps the last rows: after a stop of
    // all servers, another one can lack them. That server would then need a checkpoint, for which such disks have no room.
    public Task TrimAsync(long maxKept, CancellationToken cancellationToken) =>
        TryAsync(files => TrimUpToCheckpointAsync(files, Math.Min(maxKept, DiskMargin.MinHistory), cancellationToken));

    private async Task CleanUpIfDueAsync(CancellationToken cancellationToken)
    {
        var margin = folder.Files.Folder.Margin;
        bool isAlmostFull = margin.Measure().IsAlmostFull;
        if (margin.CleanupDue.IsCompleted)
            await margin.CleanUpAsync(this, cancellationToken);
        else if (isAlmostFull)
            await TrimAsync(DiskMargin.MinHistory, cancellationToken);
    }

    private async Task TrimUpToCheckpointAsync(FolderFiles files, long maxKept, CancellationToken cancellationToken)
    {
        if (folder.Damage != Messages.Damage.None)
            return;
        var (rows, checkpoint, margin) = (files.Folder.Log, files.Folder.Checkpoint, files.Folder.Margin);
        // An append also waits for the checkpoint while there is room for the history.
        if (!margin.IsTrimmingAll && !margin.Measure().IsAlmostFull)
            return;
        long first = await rows.ReadFirstPositionAsync(cancellationToken);
        long recent = await rows.FindFirstOfLastAsync(maxKept, cancellationToken);
        if (margin.LimitTrim(FindFirstKept(await checkpoint.ReadStateAsync(cancellationToken), recent, margin)) <= first)
            return;
        long firstKept = FindFirstKept(await checkpoint.FlushAsync(cancellationToken), recent, margin);
        if (!_hasReported)
            log.TrimmingForCatchUp();
        _hasReported = true;
        while (await rows.TrimAsync(firstKept, cancellationToken))
            files.ThrowIfClosed();
    }

    private long FindFirstKept(CheckpointState checkpoint, long recent, DiskMargin margin)
    {
        long firstNeeded = Math.Min(recent, folder.Retained.FindFirst(margin));
        return _rules.FindFirstKept(Math.Min(checkpoint.Position, firstNeeded), folder.Commit);
    }

    private async Task<bool> TryAsync(Func<FolderFiles, Task> work)
    {
        var files = folder.Files;
        try
        {
            using (files.Use())
                await work(files);
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or LogUnavailableException
            or LogCorruptException or LogHistoryChangedException or DataFolderException)
        {
            // The member's next write, or the start of the silo, reports a lasting failure of the files.
            files.Folder.Margin.ReportFailure(failure);
            return false;
        }
    }
}

using Coordination.Ensemble.Members;
using Coordination.Storage;

namespace Coordination.Ensemble.Disk;

/// <summary>Trims the log of a member whose disk fills while it catches up.</summary>
/// <remarks>Normally the silo trims. But it starts only when the member has all committed rows. If those do not fit beside the rows
/// that only the retention keeps, the process would fill the disk and exit at every start.</remarks>
internal sealed class CatchUpTrim(MemberFolder folder, MemberLogger log)
{
    // A member can receive more than 100 MB per second.
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(50);
    private static readonly StoreRules _rules = new();

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (true)
        {
            try
            {
                await TrimIfDueAsync(cancellationToken);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or LogUnavailableException
                or LogCorruptException or LogHistoryChangedException or DataFolderException)
            {
                // The member's next write, or the start of the silo, reports a lasting failure of the files.
            }
            await Task.Delay(_interval, cancellationToken);
        }
    }

    private async Task TrimIfDueAsync(CancellationToken cancellationToken)
    {
        var files = folder.Files;
        using var usage = files.Use();
        if (folder.Damage != Messages.Damage.None || files.Folder.MeasureDisk() is not { IsAlmostFull: true })
            return;
        var (rows, checkpoint) = (files.Folder.Log, files.Folder.Checkpoint);
        long first = await rows.ReadFirstPositionAsync(cancellationToken);
        if (FindFirstKept((await checkpoint.ReadStateAsync(cancellationToken)).Position) <= first)
            return;
        long firstKept = FindFirstKept((await checkpoint.FlushAsync(cancellationToken)).Position);
        log.TrimmingForCatchUp();
        while (await rows.TrimAsync(firstKept, cancellationToken))
            files.ThrowIfClosed();
    }

    private long FindFirstKept(long checkpoint) => _rules.FindFirstKept(Math.Min(checkpoint, folder.Retained.First), folder.Commit);
}

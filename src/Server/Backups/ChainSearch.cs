using Coordination.Storage.Backups;
using Coordination.Storage.Backups.Changes;

namespace Coordination.Server.Backups;

/// <summary>Chooses the files for a restore, and verifies them.</summary>
/// <remarks>It goes back from the last file that is needed. Each step compares a checksum of the log, which stands for all earlier
/// rows, so the result is one history even if the folder has several.</remarks>
/// <param name="onLoss">Receives each known loss or damage. If it returns, the search continues with what is left.</param>
internal sealed class ChainSearch(BackupCatalog catalog, ReplayLimit limit, Action<string> onLoss)
{
    /// <summary>Receives each gap. By default, a gap is a loss.</summary>
    public Action<ChainGap>? OnGap { get; init; }

    /// <param name="last">The name of the last file; null for the end of the only history.</param>
    /// <exception cref="InvalidBackupException">There are several histories, or no usable backup.</exception>
    public async Task<BackupChain> RunAsync(string? last, CancellationToken cancellationToken)
    {
        if (last is null)
            catalog.CheckOneHistory();
        // Each further round has fewer files.
        for (int reported = 0; ;)
        {
            foreach (string damage in catalog.Damage.Skip(reported))
                onLoss(damage);
            reported = catalog.Damage.Count;
            var chain = last is null ? FindLatest() : FindEndingWith(last);
            bool isIntact = await catalog.VerifyAsync(chain.Files, cancellationToken);
            if (isIntact)
                return chain;
        }
    }

    private BackupChain FindEndingWith(string name)
    {
        var last = catalog.Files.Find(file => file.Name == name)
            ?? throw new InvalidBackupException($"the folder has no intact file {name}");
        return FollowBack(last, out var first) ?? throw NoBackup($"that is continued by {first}");
    }

    private BackupChain FindLatest()
    {
        // Only a file that goes beyond a time shows that no write up to that time is missing.
        var last = catalog.Files.Find(file => file.To.LastZxid >= limit.Zxid || file.Time > limit.Time)
            ?? catalog.Files.LastOrDefault();
        var end = last;
        CatalogFile? afterGap = null;
        while (last is not null)
        {
            if (FollowBack(last, out var first) is { } chain)
            {
                if (afterGap is not null)
                    Report(new ChainGap(last, afterGap, end!));
                return chain;
            }
            afterGap = first;
            last = catalog.Files.FindLast(file => file.To.Position < first.From.Position);
        }
        throw NoBackup($"of {catalog.Service}");
    }

    private void Report(ChainGap gap)
    {
        if (OnGap is null)
            onLoss(gap.Description);
        else
            OnGap(gap);
    }

    // Returns null if no file precedes the first one, and no backup was found.
    private BackupChain? FollowBack(CatalogFile last, out CatalogFile first)
    {
        var backups = catalog.Files.FindAll(file => file.IsBackup && !(file.To.LastZxid > limit.Zxid || file.Time > limit.Time));
        var changes = new Stack<(CatalogFile, long)>();
        var (current, through) = (last, last.To.Position);
        while (true)
        {
            first = current;
            var backup = backups.FindLast(file => file.To.Position <= through && current.Contains(file.To));
            if (!current.IsBackup && backup?.To.Position != through)
                changes.Push((current, through));
            if (backup is not null)
                return new BackupChain(backup, [.. changes]);
            var start = current.From;
            if (catalog.Files.Find(file => file.From.Position < start.Position && file.Contains(start)) is not { } earlier)
                return null;
            (current, through) = (earlier, start.Position);
        }
    }

    private InvalidBackupException NoBackup(string which) =>
        new($"the folder has no intact backup {(limit == default ? "" : "from before --until ")}{which}");
}

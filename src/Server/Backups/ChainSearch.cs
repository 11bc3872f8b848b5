using Coordination.Storage.Backups;
using Coordination.Storage.Backups.Changes;

namespace Coordination.Server.Backups;

/// <summary>Chooses the files for a restore, and verifies them.</summary>
/// <remarks>It goes back from the last file that is needed. Each step compares a checksum of the log, which stands for all earlier
/// rows, so the result is one history even if the folder has several.</remarks>
/// <param name="limit">Its time, if it has one, is converted to a zxid by <see cref="Times"/>.</param>
/// <param name="onLoss">Receives each known loss or damage. If it returns, the search continues with what is left.</param>
internal sealed class ChainSearch(BackupCatalog catalog, ReplayLimit limit, Action<string> onLoss)
{
    // The limit's zxid, or that of its time.
    private long? _zxid = limit.Zxid;

#pragma warning disable RS0030 // Only the tool searches backups, and tests set the time.
    public DateTimeOffset Now { get; init; } = DateTimeOffset.UtcNow;
#pragma warning restore RS0030

    public Action<string> OnWarning { get; init; } = static _ => { };

    /// <summary>Receives the files of the chosen history; null unless the limit is a time.</summary>
    public TimeSearch? Times { get; init; }

    /// <summary>Receives each gap. By default, a gap is a loss.</summary>
    public Action<ChainGap>? OnGap { get; init; }

    /// <param name="last">The name of the last file; null for the end of the only history.</param>
    /// <exception cref="InvalidBackupException">There are several histories, or no usable backup.</exception>
    public async Task<BackupChain> RunAsync(string? last, CancellationToken cancellationToken)
    {
        if (last is null)
            catalog.KeepOneHistory(Now, OnWarning, cancellationToken);
        if (Times is not null)
        {
            var files = last is null ? catalog.Files.Select(static file => (file, file.To.Position)) : FindHistory(Find(last));
            Times.AddFiles(files, cancellationToken);
            _zxid = Times.Decide();
        }
        // Each further round has fewer files.
        for (int reported = 0; ;)
        {
            foreach (string damage in catalog.Damage.Skip(reported))
                onLoss(damage);
            reported = catalog.Damage.Count;
            var chain = last is null ? FindLatest() : FindEndingWith(Find(last));
            bool isIntact = await catalog.VerifyAsync(chain.Files, cancellationToken);
            if (isIntact)
                return chain;
        }
    }

    private CatalogFile Find(string name) => catalog.Files.Find(file => file.Name == name)
        ?? throw new InvalidBackupException($"the folder has no intact file {name}");

    private BackupChain FindEndingWith(CatalogFile last) =>
        FollowBack(last, out var first) ?? throw NoBackup($"that is continued by {first}");

    private BackupChain FindLatest()
    {
        // Only a file that goes beyond a time shows that no write up to that time is missing.
        var last = catalog.Files.Find(file => file.To.LastZxid > _zxid || (file.To.LastZxid == _zxid && !(file.Time <= limit.Time)))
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
        var backups = catalog.Files.FindAll(file => file.IsBackup && !(file.To.LastZxid > _zxid));
        var changes = new Stack<(CatalogFile, long)>();
        first = last;
        foreach (var (current, through) in FindPredecessors(last))
        {
            first = current;
            var backup = backups.FindLast(file => file.To.Position <= through && current.Contains(file.To));
            if (!current.IsBackup && backup?.To.Position != through)
                changes.Push((current, through));
            if (backup is not null)
                return new BackupChain(backup, [.. changes]);
        }
        return null;
    }

    // A file and those that it continues, each with the position up to which it is of the same history.
    private IEnumerable<(CatalogFile File, long Through)> FindPredecessors(CatalogFile last)
    {
        long through = last.To.Position;
        for (var current = last; current is not null;)
        {
            yield return (current, through);
            var start = current.From;
            through = start.Position;
            current = catalog.Files.Find(file => file.From.Position < start.Position && file.Contains(start));
        }
    }

    private IEnumerable<(CatalogFile File, long Through)> FindHistory(CatalogFile last)
    {
        var parts = FindPredecessors(last).ToList();
        var backups = catalog.Files.Where(
            file => file.IsBackup && parts.Exists(part => file.To.Position <= part.Through && part.File.Contains(file.To)));
        return parts.Concat(backups.Select(static file => (file, file.To.Position)));
    }

    private InvalidBackupException NoBackup(string which)
    {
        string age = limit.IsBefore ? "from before that zxid " : limit == default ? "" : "from before --until ";
        return new($"the folder has no intact backup {age}{which}");
    }
}

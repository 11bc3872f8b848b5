using Coordination.Storage.Disks;

namespace Coordination.Storage.Backups.Changes;

/// <summary>Deletes the change files that no kept backup needs, and the oldest ones if all take too much space.</summary>
/// <param name="folder">The folder.</param>
/// <param name="kept">How many scheduled backups are kept.</param>
/// <param name="grace">The time that the program gets for a file that such a backup has made unnecessary.</param>
internal sealed class ChangeRetention(ChangeFolder folder, int kept, TimeSpan grace)
{
    // Two weeks at the default interval. The silo lists the folder for each file.
    private const int MaxFiles = 20_000;
    // Elastic file systems report about the largest number, or one that has overflowed.
    private const ulong MaxSpace = 1UL << 50;
    // For file systems that report no space.
    private const long AssumedSpace = 4L << 30;

    private Dictionary<string, long> _lengths = [];
    private long? _available;
    private (uint Chain, long Position) _dropped;

    /// <summary>How many bytes all change files may have: a quarter of the space that is free without them.</summary>
    /// <remarks>It is at least the margin of the volume. If another program takes all space, deleting so few files would not help,
    /// but break the chain.</remarks>
    public long Budget { get; private set; }

    /// <summary>The last position of a chain whose file has exceeded the budget; 0 if there is none.</summary>
    public long DroppedThrough(uint chain) => _dropped.Chain == chain ? _dropped.Position : 0;

    /// <summary>The part of the budget that a link of the last <see cref="Trim"/> takes.</summary>
    public long WeightOf(ChainLink link) => Math.Max(_lengths.GetValueOrDefault(link.Path), Budget / MaxFiles);

    /// <returns>The remaining links of the current chain.</returns>
    public List<ChainLink> Trim(uint chain, DateTimeOffset now)
    {
        var links = folder.List();
        _lengths = links.Where(static link => link.Exists).ToDictionary(static link => link.Path, ReadLength);
        UpdateBudget(folder.ReadSpace());
        var backups = links.Where(static link => link is { IsBackup: true, IsLost: false }).ToList();
        var oldest = BackupRetention.FindKept(backups.Select(static link => (link.Time, link.IsExtra)), kept, now)
            .Min(static time => (DateTimeOffset?)time);
        var starts = backups.Where(link => !(link.Time < oldest)).DistinctBy(static link => link.Chain)
            .ToDictionary(static link => link.Chain, static link => link.To);
        // Each silo can have its own folder. The files before its first backup then continue the chain of the previous leader.
        bool hasFirstBackup = folder.IsDestination && backups.Count(static link => !link.IsExtra) < kept;
        var deleted = links.Where(link => link.IsLost || (link.Time < oldest && (link.IsBackup || IsObsolete(link)))).ToHashSet();
        var newestFirst = links.Where(static link => !link.IsBackup).Except(deleted)
            .OrderByDescending(link => (link.Chain == chain, link.To)).ToList();
        SpareUncopied(newestFirst);
        foreach (var link in FindOverBudget(newestFirst))
        {
            deleted.Add(link);
            if (link.Chain == chain)
                _dropped = (chain, Math.Max(DroppedThrough(chain), link.To));
        }
        foreach (var link in deleted)
            ChangeFolder.Delete(link);
        return [.. links.Where(link => link.Chain == chain && !deleted.Contains(link))];

        // The current chain can still be waiting for its first backup. Its first file also continues the backups of earlier chains.
        bool IsObsolete(ChainLink link) => (link.IsCopied || now - oldest > grace)
            && (starts.ContainsKey(link.Chain) ? !hasFirstBackup && link.To <= starts.Values.Min() : link.Chain != chain);
    }

    private IEnumerable<ChainLink> FindOverBudget(List<ChainLink> newestFirst)
    {
        long bytes = 0;
        foreach (var link in newestFirst)
        {
            bytes += WeightOf(link);
            if (bytes > Budget)
                yield return link;
        }
    }

    // Later files that are copied go before an earlier one that is not. Their marks stay, and keep the chain complete.
    private void SpareUncopied(List<ChainLink> newestFirst)
    {
        int lastUncopied = newestFirst.FindLastIndex(static link => !link.IsCopied);
        var later = newestFirst.Take(lastUncopied + 1).ToList();
        long excess = later.Sum(WeightOf) - Budget;
        foreach (var link in later.Where(static link => link is { IsCopied: true, Exists: true }).Reverse())
        {
            if (excess <= 0)
                return;
            excess -= WeightOf(link);
            File.Delete(link.Path);
            _lengths.Remove(link.Path);
            excess += WeightOf(link);
        }
    }

    private void UpdateBudget(in DiskSpace space)
    {
        long available = space.IsKnown ? space.Available : 0;
        // A stale figure does not show the space that a deletion has freed, so each deletion would lower the budget again.
        if (available == _available)
            return;
        _available = available;
        long used = _lengths.Values.Sum();
        // Zero is no reason to delete files: either the figure is wrong, or the next write fails and is reported.
        Budget = available == 0
            ? Math.Max(Budget, (AssumedSpace + used) / 4)
            : Math.Max(space.Margin, ((long)Math.Min(unchecked((ulong)available), MaxSpace) + used) / 4);
    }

    private long ReadLength(ChainLink link) => _lengths.TryGetValue(link.Path, out long length) ? length
        : new FileInfo(link.Path) is { Exists: true } file ? file.Length
        : 0;
}

using Coordination.Engine;
using Coordination.Engine.Log;

namespace Coordination.Storage.Backups.Changes;

/// <summary>Finds the rows in backups and change files that a failover or a restore of the database has lost.</summary>
/// <remarks>The log skips zxids whenever the database may have lost its end. Backups list these skips, and change files contain
/// their rows. A skip has lost something only if a file has one of the skipped zxids. A copy of the database skips zxids, too, but
/// the original then continues to write. So the files count as lost only if none of them is later than the skip.</remarks>
internal static class FailoverSearch
{
    /// <summary>Returns the files without their lost rows.</summary>
    /// <param name="files">The files of one service.</param>
    /// <param name="onLoss">Receives a message for each loss.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="InvalidBackupException">A file that has rows from both sides of a skip is damaged.</exception>
    public static List<CatalogFile> RemoveLost(List<CatalogFile> files, Action<string> onLoss, CancellationToken cancellationToken)
    {
        List<CatalogFile> kept = [.. files];
        List<FailoverGap> accepted = [];
        // The latest first, because a failover can lose an earlier one, whose skip then says nothing about the surviving rows.
        var skips = FindSkips(files, cancellationToken).OrderByDescending(static skip => skip.Gap.Next)
            .ThenBy(static skip => skip.Time).DistinctBy(static skip => skip.Gap);
        foreach (var (gap, time) in skips)
        {
            var lost = kept.FindAll(file => gap.Contains(file.To.LastZxid));
            if (accepted.Exists(later => later.Contains(gap.Next)) || lost.Exists(file => file.Time > time))
                continue;
            accepted.Add(gap);
            if (lost.MaxBy(static file => file.To.LastZxid) is not { } last)
                continue;
            onLoss(
                $"the database has lost the writes after zxid 0x{gap.LastKept:x} in a failover or a restore, and has continued at "
                + $"0x{gap.Next:x}. Ignoring the lost writes, which end with {last}. To restore them instead, name that file with "
                + "--last");
            kept.RemoveAll(file => gap.Contains(file.To.LastZxid));
            kept.AddRange(lost.Select(file => FindSurvivingPart(file, gap, cancellationToken)).OfType<CatalogFile>());
        }
        return kept;
    }

    // Each skip, with a time at which it had happened.
    private static IEnumerable<(FailoverGap Gap, DateTimeOffset Time)> FindSkips(
        List<CatalogFile> files, CancellationToken cancellationToken)
    {
        var listed = files.SelectMany(static file => file.Failovers, static (file, gap) => (gap, file.Time));
        var suspects = files.Where(file => Zxid.EpochOf(file.From.LastZxid) < Zxid.EpochOf(file.To.LastZxid)
            && files.Exists(other => file.From.LastZxid < other.To.LastZxid && other.To.LastZxid < file.To.LastZxid
                && !file.Contains(other.To)));
        return listed.Concat(suspects.SelectMany(file => ReadSkips(file, cancellationToken)));
    }

    private static List<(FailoverGap, DateTimeOffset)> ReadSkips(CatalogFile file, CancellationToken cancellationToken)
    {
        List<(FailoverGap, DateTimeOffset)> skips = [];
        long previous = file.From.LastZxid;
        foreach (var row in ChangeReader.ReadRows(file.Path))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var entries = new BatchReader(row.Body);
            while (entries.TryRead(out var entry))
            {
                // An election has the same entry as a skip, but the silo that writes the file has entered its ensemble.
                if (entry.Change.Kind == EntryKind.Ensemble)
                    return [];
                // The epoch of a starting silo names that silo.
                if (entry.Change.Kind == EntryKind.Epoch && entry.Change.Silo == Guid.Empty)
                    skips.Add((new FailoverGap(previous, entry.Header.Zxid), TimeOf(entry.Header)));
            }
            previous = row.LastZxid;
        }
        return skips;
    }

    // No other file may have these rows. Returns null if there are none.
    private static CatalogFile? FindSurvivingPart(CatalogFile file, FailoverGap gap, CancellationToken cancellationToken)
    {
        if (file.From.LastZxid >= gap.LastKept)
            return null;
        var (end, time) = (file.From, DateTimeOffset.MinValue);
        foreach (var row in ChangeReader.ReadRows(file.Path).TakeWhile(row => row.LastZxid <= gap.LastKept))
        {
            cancellationToken.ThrowIfCancellationRequested();
            end = row.AsTail();
            var entries = new BatchReader(row.Body);
            while (entries.TryRead(out var entry))
                time = TimeOf(entry.Header) > time ? TimeOf(entry.Header) : time;
        }
        return end == file.From ? null : file.EndAt(end, time);
    }

    private static DateTimeOffset TimeOf(in EntryHeader header) => DateTimeOffset.FromUnixTimeMilliseconds(header.Time);
}

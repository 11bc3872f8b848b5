namespace Coordination.Storage.Backups;

/// <summary>Decides which backups a folder keeps.</summary>
/// <remarks>An extra backup is one that a chain of change files needs before the next scheduled one, as after a gap. Several can
/// follow each other within minutes, so they have a limit of their own, and displace no scheduled backup.</remarks>
internal static class BackupRetention
{
    public const int MaxExtra = 3;

    /// <summary>Returns the times of the backups to keep, the latest first.</summary>
    /// <param name="backups">Those with a time after <paramref name="now"/> are ignored: they would displace every new one.</param>
    /// <param name="kept">How many scheduled backups are kept.</param>
    /// <param name="now">The current time.</param>
    public static List<DateTimeOffset> FindKept(
        IEnumerable<(DateTimeOffset Time, bool IsExtra)> backups, int kept, DateTimeOffset now)
    {
        var times = new List<DateTimeOffset>();
        int scheduled = 0, extra = 0;
        foreach (var (time, isExtra) in backups.Where(backup => backup.Time <= now).OrderDescending())
        {
            if (isExtra && extra == Math.Min(kept, MaxExtra))
                continue;
            times.Add(time);
            if (isExtra)
                extra++;
            else
                scheduled++;
            if (scheduled == kept)
                break;
        }
        return times;
    }
}

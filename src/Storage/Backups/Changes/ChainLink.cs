namespace Coordination.Storage.Backups.Changes;

/// <summary>A change file or a backup, as the names in a <see cref="ChangeFolder"/> describe it.</summary>
/// <param name="Path">The change file, or the mark that adds a backup to the chain.</param>
/// <param name="Time">The time of the first write in a change file, or that of the backup.</param>
/// <param name="Chain">Links with the same id are of one history, so their positions can be compared.</param>
/// <param name="From">The position before the first row. A backup has no rows.</param>
/// <param name="To">The position of the last row.</param>
/// <param name="Checksum">The end of the log's checksum at that row.</param>
internal sealed record ChainLink(string Path, DateTimeOffset Time, uint Chain, long From, long To, uint Checksum)
{
    public bool IsBackup => From == To;

    /// <summary>Whether the folder has the file with the data.</summary>
    public bool Exists { get; init; }

    public bool IsCopying { get; init; }

    /// <summary>Whether the program has succeeded. Without a program, the folder itself is the destination.</summary>
    public bool IsCopied { get; init; }

    /// <summary>Whether it is a backup that was not scheduled.</summary>
    public bool IsExtra { get; init; }

    public bool IsLost => !Exists && !IsCopying && !IsCopied;

    /// <summary>Finds the link at which a restore of the latest backup among these would end; null without a backup.</summary>
    /// <param name="links">Links of one chain, ordered by <see cref="From"/>.</param>
    public static ChainLink? FindEnd(IEnumerable<ChainLink> links)
    {
        var end = links.LastOrDefault(static link => link.IsBackup);
        foreach (var link in links)
        {
            if (end is not null && link.From <= end.To && end.To <= link.To && !link.IsBackup)
                end = link;
        }
        return end;
    }
}

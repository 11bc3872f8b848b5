namespace Coordination.Storage.Backups.Changes;

/// <summary>A backup, and the change files that continue it without a gap.</summary>
/// <param name="Backup">The backup.</param>
/// <param name="Changes">Each file, with the position up to which it is used. Its later rows can be of another history.</param>
internal sealed record BackupChain(CatalogFile Backup, IReadOnlyList<(CatalogFile File, long Through)> Changes)
{
    public IEnumerable<CatalogFile> Files => Changes.Select(static part => part.File).Prepend(Backup);

    public CatalogFile Last => Changes.Count > 0 ? Changes[^1].File : Backup;

    /// <summary>Reads the rows after the backup. A body is valid until the next row is read.</summary>
    /// <exception cref="InvalidBackupException">A file is damaged.</exception>
    public IEnumerable<LogRow> ReadRows()
    {
        long position = Backup.To.Position;
        foreach (var (file, through) in Changes)
        {
            foreach (var row in ChangeReader.ReadRows(file.Path).Where(row => row.Position > position && row.Position <= through))
            {
                position = row.Position;
                yield return row;
            }
            if (position != through)
                throw new InvalidBackupException($"{file.Path} was replaced during the restore");
        }
    }
}

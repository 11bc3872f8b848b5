namespace Coordination.Storage.Backups.Changes;

/// <summary>A change file or a backup, as its content describes it. A backup has no rows, and begins where it ends.</summary>
internal sealed class CatalogFile(string path, LogTail from, LogTail to, DateTimeOffset time)
{
    private bool _isVerified;

    public string Path { get; } = path;

    public string Name => System.IO.Path.GetFileName(Path);

    public LogTail From { get; } = from;

    public LogTail To { get; } = to;

    /// <summary>No write in the file is later.</summary>
    public DateTimeOffset Time { get; } = time;

    public bool IsBackup => From == To;

    /// <inheritdoc cref="BackupHeader.Failovers"/>
    public IReadOnlyList<FailoverGap> Failovers { get; private init; } = [];

    /// <summary>The log's checksums by position: at both ends, and wherever another file begins or ends between them.</summary>
    public Dictionary<long, UInt128> Checksums { get; } = new() { [from.Position] = from.Checksum, [to.Position] = to.Checksum };

    /// <exception cref="InvalidBackupException">The header is damaged.</exception>
    public static async Task<CatalogFile> ReadAsync(string path, CancellationToken cancellationToken)
    {
        if (path.EndsWith(ChangeHeader.Suffix, StringComparison.Ordinal))
        {
            var header = ChangeReader.ReadHeader(path);
            return new CatalogFile(path, header.From, header.To, header.Time);
        }
        await using var stream = File.OpenRead(path);
        using var backup = await BackupReader.OpenAsync(stream, path, cancellationToken);
        return new CatalogFile(path, backup.Header.Tail, backup.Header.Tail, backup.Header.Time)
        {
            Failovers = backup.Header.Failovers,
        };
    }

    /// <summary>Whether the file has the beginning or the end of another one, in the same history.</summary>
    public bool Contains(LogTail tail) => From.Position <= tail.Position && tail.Position <= To.Position
        && Checksums.TryGetValue(tail.Position, out var checksum) && checksum == tail.Checksum;

    /// <summary>Returns the first part of a change file, as if the file ended with one of its rows.</summary>
    public CatalogFile EndAt(LogTail end, DateTimeOffset endTime)
    {
        var part = new CatalogFile(Path, From, end, endTime) { _isVerified = _isVerified };
        foreach (var (position, checksum) in Checksums.Where(known => known.Key < end.Position))
            part.Checksums[position] = checksum;
        return part;
    }

    /// <summary>Reads the whole file once, and keeps the checksums at some positions.</summary>
    /// <exception cref="InvalidBackupException">It is damaged.</exception>
    public async Task VerifyAsync(IReadOnlySet<long> positions, CancellationToken cancellationToken)
    {
        if (_isVerified)
            return;
        if (IsBackup)
            await BackupReader.VerifyAsync(Path, cancellationToken);
        foreach (var row in IsBackup ? [] : ChangeReader.ReadRows(Path))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (positions.Contains(row.Position))
                Checksums[row.Position] = row.Checksum;
        }
        _isVerified = true;
    }

    public override string ToString() => FormattableString.Invariant($"{Name} (up to zxid 0x{To.LastZxid:x}, {Time:u})");
}

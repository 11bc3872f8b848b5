namespace Coordination.Storage.Segments;

/// <summary>One pass that verifies a log in use, in small steps: first as a start would, and then the chain of its rows.</summary>
/// <param name="log">The open log.</param>
/// <param name="through">The last position. Its row is committed, so it is never replaced.</param>
internal sealed class LogScan(SegmentLog log, long through)
{
    private const int RowsPerStep = 1024;
    private const int BytesPerStep = 1 << 20;

    private bool _hasCheckedFiles;
    private LogTail _verified;

    /// <returns>Whether the pass is complete.</returns>
    /// <exception cref="LogCorruptException">The log is damaged.</exception>
    public bool Step(CancellationToken cancellationToken)
    {
        if (!_hasCheckedFiles)
            log.RunBetweenTrims(CheckFiles);
        _hasCheckedFiles = true;

        var trimmed = log.ReadLastTrimmed();
        if (_verified.Position <= trimmed.Position)
            _verified = trimmed;
        try
        {
            long bytes = 0;
            long last = Math.Min(through, _verified.Position + RowsPerStep);
            foreach (var row in log.Read(_verified, last, cancellationToken, lendsBodies: true, verifiesChain: true))
            {
                _verified = row.AsTail();
                bytes += row.Body.Length;
                if (bytes >= BytesPerStep)
                    break;
            }
        }
        catch (LogHistoryChangedException)
        {
            // The rows were trimmed meanwhile.
        }
        return _verified.Position >= through;
    }

    // By their names, because the open files would hide that one was deleted or replaced.
    private void CheckFiles()
    {
        var written = log.View;
        if (!File.Exists(log.Path) || LogFile.Read(log.Path)?.Id != log.Folder.File.Id)
            throw new LogCorruptException($"{log.Path} was deleted or replaced");
        using var stored = LogRecovery.Run(log.Folder, FileAccess.Read);
        if (stored.Damage is { } damage)
            throw damage;
        if ((stored.View.Last.Number, stored.View.End).CompareTo((written.Last.Number, written.End)) < 0)
            throw new LogCorruptException($"{written.Last.File.Path} is damaged: it lacks its last frames");
    }
}

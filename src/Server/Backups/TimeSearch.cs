using Coordination.Engine.Log;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Storage.Backups.Changes;
using static System.FormattableString;

namespace Coordination.Server.Backups;

/// <summary>Finds the zxid at which a restore to a time ends.</summary>
/// <remarks>Clocks can go back, so the first entry with a later time does not end the search. If an entry with an earlier time
/// follows it, either clock may have been wrong, and the operator must choose. Only a time in the future is known to be
/// wrong.</remarks>
/// <param name="limit">The time to restore.</param>
/// <param name="now">The present time.</param>
internal sealed class TimeSearch(DateTimeOffset limit, DateTimeOffset now)
{
    // Silos that write at the same time have slightly different clocks.
    private static readonly TimeSpan _maxSkew = TimeSpan.FromSeconds(1);

    private readonly List<string> _unread = [];
    // The last zxid whose time is within the limit, and the first ones whose times are after it or in the future.
    private Point? _lastWithin, _firstAfter, _firstFuture;
    // The latest time after the limit so far, and the largest step back from such a time to one within the limit.
    private DateTimeOffset? _latest;
    private TimeSpan _maxStepBack;
    private long _position;

    /// <summary>What the search has ignored or could not decide.</summary>
    public IEnumerable<string> Warnings
    {
        get
        {
            if (_firstFuture is { } future)
                yield return $"ignoring the times in the future, first at {future}: a clock was wrong. Check the restored zxid";
            if (IsAmbiguous)
                yield return $"the clocks of the silos differ: the restore ends before {_firstAfter}, and lacks {_lastWithin}";
            foreach (string failure in _unread)
                yield return $"cannot check whether later writes have times before --until: {failure}";
        }
    }

    private bool IsAmbiguous => _firstAfter?.Zxid <= _lastWithin?.Zxid;

    /// <summary>Returns the last zxid to restore, as far as the added sources show; -1 if all of them are later.</summary>
    /// <exception cref="InvalidBackupException">The times allow several answers.</exception>
    public long Decide()
    {
        if (!IsAmbiguous)
            return _lastWithin?.Zxid ?? -1;
        var (after, within) = (_firstAfter!.Value, _lastWithin!.Value);
        if (_maxStepBack <= _maxSkew && after.Time - within.Time <= _maxSkew)
            return after.Zxid - 1;
        throw new InvalidBackupException(
            $"--until is ambiguous, because a clock has gone back: {after} is after that time, but the later {within} is not. "
            + $"Choose --before 0x{after.Zxid:x} for the earlier state, or --until 0x{within.Zxid:x} for the later one");
    }

    /// <summary>Adds the files of one history, each up to a position.</summary>
    public void AddFiles(IEnumerable<(CatalogFile File, long Through)> files, CancellationToken cancellationToken)
    {
        foreach (var (file, through) in files.OrderBy(static part => part.File.From.Position))
        {
            if (file.IsBackup)
                AddBackup(file.To.LastZxid, file.Time);
            else if (file.Time <= limit && through == file.To.Position)
                AddEntry(new Point(file.To.LastZxid, file.Time));
            else
                AddRows(file, through, cancellationToken);
        }
    }

    /// <remarks>The time of a backup is later than its last write, by any amount. So a later time than the limit proves
    /// nothing.</remarks>
    public void AddBackup(long zxid, DateTimeOffset time)
    {
        if (time <= limit || time > now)
            AddEntry(new Point(zxid, time));
    }

    public async Task AddLogAsync(ILogSource log, LogTail after, CancellationToken cancellationToken)
    {
        // The log can begin before the last file, at a gap.
        (_position, _latest) = (after.Position, null);
        try
        {
            await foreach (var row in log.ReadAsync(after, cancellationToken))
                AddRow(row);
        }
        // The restore fails by itself if it needs those rows.
        catch (Exception e) when (e is LogHistoryChangedException or LogCorruptException)
        {
            _unread.Add(e.Message);
        }
    }

    private void AddRows(CatalogFile file, long through, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var row in ChangeReader.ReadRows(file.Path).TakeWhile(row => row.Position <= through))
            {
                cancellationToken.ThrowIfCancellationRequested();
                AddRow(row);
            }
        }
        // The search for the chain reports the damage if the restore needs this file.
        catch (InvalidBackupException e)
        {
            _unread.Add(e.Message);
        }
    }

    // Files can overlap.
    private void AddRow(in LogRow row)
    {
        if (row.Position <= _position)
            return;
        _position = row.Position;
        var entries = new BatchReader(row.Body);
        while (entries.TryRead(out var entry))
            AddEntry(new Point(entry.Header.Zxid, DateTimeOffset.FromUnixTimeMilliseconds(entry.Header.Time)));
    }

    private void AddEntry(Point point)
    {
        if (point.Time <= limit)
        {
            if (!(_lastWithin?.Zxid >= point.Zxid))
                _lastWithin = point;
            if (point.Zxid > _firstAfter?.Zxid && _latest - point.Time > _maxStepBack)
                _maxStepBack = _latest!.Value - point.Time;
        }
        else if (point.Time > now)
        {
            _firstFuture ??= point;
        }
        else
        {
            if (!(_firstAfter?.Zxid <= point.Zxid))
                _firstAfter = point;
            if (!(_latest >= point.Time))
                _latest = point.Time;
        }
    }

    private readonly record struct Point(long Zxid, DateTimeOffset Time)
    {
        public override string ToString() => Invariant($"zxid 0x{Zxid:x} ({Time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.fff'Z'})");
    }
}

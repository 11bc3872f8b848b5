using Coordination.Engine.Log;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Storage.Backups.Changes;

namespace Coordination.Server.Backups;

/// <summary>Finds the longest session timeout of a service, which is how long its clients can still rely on their locks.</summary>
/// <remarks>Closed sessions count, too: their applications may have opened others that no source shows.</remarks>
internal sealed class SessionTimeouts
{
    private int _longest;

    public TimeSpan Longest => TimeSpan.FromMilliseconds(_longest);

    public static TimeSpan LongestOf(Replica replica) => TimeSpan.FromMilliseconds(
        replica.State.Sessions.Values.Select(static session => session.TimeoutMilliseconds).DefaultIfEmpty().Max());

    public void Add(BackupRows rows)
    {
        foreach (var session in rows.Sessions)
            _longest = Math.Max(_longest, session.TimeoutMilliseconds);
    }

    public void Add(in LogRow row)
    {
        var entries = new BatchReader(row.Body);
        while (entries.TryRead(out var entry))
        {
            if (entry.Change.Kind is EntryKind.OpenSession or EntryKind.AttachSession)
                _longest = Math.Max(_longest, entry.Change.Number);
        }
    }

    /// <summary>Adds the files that a restore leaves out, from the latest backup among them on.</summary>
    public async Task AddFilesAfterAsync(BackupChain chain, BackupCatalog catalog, CancellationToken cancellationToken)
    {
        var later = catalog.Files.FindAll(file => file.To.Position >= chain.Last.To.Position && file != chain.Backup);
        foreach (var file in later.Skip(later.FindLastIndex(static file => file.IsBackup)))
        {
            try
            {
                await AddAsync(file, cancellationToken);
            }
            catch (InvalidBackupException)
            {
                // The restore does not need the damaged part.
            }
        }
    }

    /// <summary>Adds the rows of a log up to its end, which a restore to an earlier moment does not reach.</summary>
    public async Task AddLogAsync(ILogSource log, LogTail after, CancellationToken cancellationToken)
    {
        try
        {
            await foreach (var row in log.ReadAsync(after, cancellationToken))
                Add(row);
        }
        catch (Exception e) when (e is LogHistoryChangedException or LogCorruptException)
        {
            // The restore fails by itself if it needs those rows.
        }
    }

    private async Task AddAsync(CatalogFile file, CancellationToken cancellationToken)
    {
        if (!file.IsBackup)
        {
            foreach (var row in ChangeReader.ReadRows(file.Path))
            {
                cancellationToken.ThrowIfCancellationRequested();
                Add(row);
            }
            return;
        }
        await using var stream = File.OpenRead(file.Path);
        using var backup = await BackupReader.OpenAsync(stream, file.Path, cancellationToken);
        while (await backup.ReadAsync(cancellationToken) is { } rows)
            Add(rows);
    }
}

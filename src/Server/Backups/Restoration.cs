using System.Runtime.CompilerServices;
using Coordination.Engine;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Engine.Tree;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Storage.Backups.Changes;

namespace Coordination.Server.Backups;

/// <summary>Converts a backup to the content of a new store: without sessions and their ephemeral znodes, and with a new epoch.</summary>
internal sealed class Restoration(BackupReader backup, TimeProvider time)
{
    private const int MaxRows = 8192;
    private const long MaxBytes = 16 << 20;

    private readonly HashSet<byte[]> _ephemerals = new(ByteSequenceComparer.Instance);

    /// <summary>The chain that begins with the backup; null for the backup alone.</summary>
    public BackupChain? Chain { get; init; }

    /// <summary>Files of any service. New zxids are also above those that are not restored.</summary>
    public IEnumerable<CatalogFile> KnownFiles { get; init; } = [];

    /// <summary>A further zxid that new ones are above.</summary>
    public long Above { get; init; }

    /// <summary>The log from which later entries are applied, too; null for none. It must continue the backup or chain.</summary>
    public ILogSource? Log { get; init; }

    /// <summary>The last zxid of <see cref="Chain"/> and <see cref="Log"/> that is applied; null for all.</summary>
    public long? Until { get; init; }

    /// <summary>The last zxid of the original service that is restored. Valid after all changes were read.</summary>
    public long LastZxid { get; private set; } = backup.Header.State.Zxid;

    /// <summary>The time of the last restored entry, or else of the backup. Valid after all changes were read.</summary>
    public DateTimeOffset LastTime { get; private set; } = backup.Header.Time;

    /// <summary>The number of restored znodes. Valid after all changes were read.</summary>
    public long Znodes { get; private set; }

    /// <summary>Those of the sessions that the restore ends. Complete after all changes were read.</summary>
    public SessionTimeouts Timeouts { get; } = new();

    /// <summary>Creates the content. Its changes read the backup to its end, and so can be read once.</summary>
    /// <exception cref="InvalidBackupException">A newer version has made the backup, or no log can continue it.</exception>
    public async Task<RestoredContent> CreateAsync(CancellationToken cancellationToken)
    {
        var saved = backup.Header.State;
        if (saved.FormatLevel > LogFormat.MaxLevel)
        {
            throw new InvalidBackupException(
                $"the backup has format level {saved.FormatLevel}; this version supports levels up to {LogFormat.MaxLevel}");
        }
        var now = time.GetUtcNow();
        int epoch = NewLog.NextEpoch(Math.Max(saved.Epoch, Zxid.EpochOf(saved.Zxid)), now, backup.Header.Time);
        if (Log is not null && backup.Header.Origin == BackupOrigin.Client)
            throw new InvalidBackupException("the backup was made by a client, so no log continues it");
        if (Log is not null)
            epoch = Math.Max(epoch, NewLog.NextEpoch(Zxid.EpochOf((await Log.ReadTailAsync(cancellationToken)).LastZxid), now));
        foreach (var file in KnownFiles)
            epoch = Math.Max(epoch, NewLog.NextEpoch(Zxid.EpochOf(file.To.LastZxid), now, file.Time));
        epoch = Math.Max(epoch, NewLog.NextEpoch(Zxid.EpochOf(Above), now));
        // Any level can store the backup of a lower one, and the rows of the log may need a higher one.
        var (log, state) = NewLog.BeginAt(Zxid.FirstOf(epoch), LogFormat.InitialLevel, now);
        return new RestoredContent(log, state, ReadAsync(state, cancellationToken));
    }

    public static CheckpointDelta Delta(
        CheckpointState state, IReadOnlyCollection<ZnodeChange> znodes, IReadOnlyDictionary<string, long> counters) => new()
        {
            Base = state,
            Target = state,
            Znodes = znodes,
            Sessions = new Dictionary<long, SessionRecord?>(),
            Counters = counters,
        };

    private async IAsyncEnumerable<CheckpointDelta> ReadAsync(
        CheckpointState state, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        while (await backup.ReadAsync(cancellationToken) is { } rows)
        {
            NoteEphemerals(rows.Znodes);
            Timeouts.Add(rows);
            yield return Delta(state, rows.Znodes, rows.Counters);
        }
        await foreach (var replayed in ReplayAsync(cancellationToken))
        {
            NoteEphemerals(replayed.Znodes);
            yield return Delta(state, replayed.Znodes, replayed.Counters);
        }
        Znodes += backup.Counts.Znodes - _ephemerals.Count;
        foreach (byte[][] paths in _ephemerals.Chunk(MaxRows))
            yield return Delta(state, Delete(paths, state.Zxid), new Dictionary<string, long>());
    }

    private async IAsyncEnumerable<CheckpointDelta> ReplayAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var builder = new CheckpointBuilder(backup.Header.State);
        long bytes = 0, last = Until ?? long.MaxValue;
        await foreach (var row in ReadRowsAsync(cancellationToken))
        {
            builder.Fold(row.Position, row.Checksum, row.Body, last);
            Count(row, last);
            Timeouts.Add(row);
            LastZxid = builder.Zxid;
            if (last < row.LastZxid)
                break;
            bytes += row.Body.Length;
            if (builder.RowCount < MaxRows && bytes < MaxBytes)
                continue;
            var delta = ToDelta(builder);
            yield return delta;
            builder = new CheckpointBuilder(delta.Target);
            bytes = 0;
        }
        yield return ToDelta(builder);
    }

    private async IAsyncEnumerable<LogRow> ReadRowsAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var tail = backup.Header.Tail;
        foreach (var row in Chain?.ReadRows() ?? [])
        {
            cancellationToken.ThrowIfCancellationRequested();
            tail = row.AsTail();
            yield return row;
        }
        if (Log is null)
            yield break;
        await foreach (var row in Log.ReadAsync(tail, cancellationToken))
            yield return row;
    }

    // A delta does not show whether a znode that it deletes or replaces has existed before it.
    private void Count(in LogRow row, long lastZxid)
    {
        var entries = new BatchReader(row.Body);
        while (entries.TryRead(out var entry) && entry.Header.Zxid <= lastZxid)
        {
            Znodes += GrowthOf(entry.Change);
            LastTime = DateTimeOffset.FromUnixTimeMilliseconds(entry.Header.Time);
        }
    }

    private static int GrowthOf(Change change) => change.Kind switch
    {
        EntryKind.Create => 1,
        EntryKind.Delete => -1,
        EntryKind.Multi or EntryKind.CloseSession => change.Items.Sum(GrowthOf),
        _ => 0,
    };

    private static CheckpointDelta ToDelta(CheckpointBuilder builder) => builder.ToDelta(new Dictionary<long, byte[]?>(), applied: null);

    private void NoteEphemerals(IEnumerable<ZnodeChange> changes)
    {
        foreach (var change in changes)
        {
            if (change.Kind == ZnodeChangeKind.Patch)
                continue;
            if (EphemeralType.SessionOf(change.EphemeralOwner) != 0)
                _ephemerals.Add(change.Path.ToArray());
            else if (_ephemerals.Count > 0)
                _ephemerals.Remove(change.Path.ToArray());
        }
    }

    // As when their sessions expire.
    private static IReadOnlyCollection<ZnodeChange> Delete(byte[][] paths, long zxid)
    {
        var changes = new Dictionary<byte[], ZnodeChange>(ByteSequenceComparer.Instance);
        foreach (byte[] path in paths)
        {
            changes[path] = new ZnodeChange { Path = path, Kind = ZnodeChangeKind.Delete };
            var parent = ZnodePath.ParentOf(path);
            byte[] key = (parent.IsEmpty ? ZnodePath.Root : parent).ToArray();
            changes[key] = new ZnodeChange { Path = key, Kind = ZnodeChangeKind.Patch, PzxidSet = true, Pzxid = zxid };
        }
        return changes.Values;
    }
}

/// <summary>Limits the entries that are applied after a backup. By default, all are.</summary>
/// <param name="Zxid">The last zxid; null for no limit.</param>
/// <param name="Time">The last time, which a <see cref="TimeSearch"/> converts to a zxid; null for no limit.</param>
internal readonly record struct ReplayLimit(long? Zxid = null, DateTimeOffset? Time = null)
{
    /// <summary>Whether the operator has named the next zxid instead.</summary>
    public bool IsBefore { get; init; }

    public string Option => IsBefore ? "--before" : "--until";
}

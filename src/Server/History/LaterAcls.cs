using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Server.Memory;
using Coordination.Storage;

namespace Coordination.Server.History;

/// <summary>Finds in the log which ACLs were set after a change, in a scope and above it.</summary>
/// <remarks>Each row is read once at most. After a limit is reached or the rows were trimmed, what was not found is
/// unknown.</remarks>
internal sealed class LaterAcls(ILog log, PastScope scope, long maxCost, LogReadRoom.Lease lease)
{
    // What the log reads ahead.
    private const int ReadBytes = 2 << 20;

    private readonly Dictionary<byte[], AclChanges>.AlternateLookup<ReadOnlySpan<byte>> _paths =
        new Dictionary<byte[], AclChanges>(ByteSequenceComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();
    private LogTail? _read;
    private long _cost;
    private long _bytes;
    private bool _isIncomplete;

    /// <summary>Reads the log from a row, which must not precede that of an earlier call, up to a zxid.</summary>
    /// <exception cref="LogUnavailableException">The log cannot be read now.</exception>
    public async ValueTask ReadAsync(long position, long through, CancellationToken cancellationToken)
    {
        if (_isIncomplete || _read?.LastZxid >= through)
            return;
        _isIncomplete = true;
        if (_read is null || _read.Value.Position < position - 1)
            _read = await log.ReadTailAtAsync(position - 1, cancellationToken);
        if (_read is not { } start)
            return;
        await lease.GrowAsync(ReadBytes, cancellationToken);
        try
        {
            await foreach (var row in log.ReadAsync(start, cancellationToken))
            {
                await ReadAsync(row, cancellationToken);
                _isIncomplete = row.LastZxid < through;
                if (!_isIncomplete || _cost >= maxCost || _bytes >= HistoryLimits.AclBytes)
                    return;
            }
        }
        catch (LogHistoryChangedException)
        {
            // The rows were trimmed meanwhile.
        }
        finally
        {
            lease.Release(ReadBytes);
        }
    }

    /// <summary>Whether the ACL at a path was set at a zxid or later; null if unknown.</summary>
    public bool? WasSet(ReadOnlySpan<byte> path, long zxid) =>
        Answer(_paths.TryGetValue(path, out var changes) && changes.LastSet >= zxid);

    /// <summary>Whether an ACL that excludes the reader was set at a zxid or later, and not replaced; null if unknown.</summary>
    public bool? WasClosed(ReadOnlySpan<byte> path, long zxid) =>
        Answer(_paths.TryGetValue(path, out var changes) && changes.LastClosed >= zxid);

    private bool? Answer(bool isFound) => isFound || !_isIncomplete ? isFound : null;

    private async ValueTask ReadAsync(LogRow row, CancellationToken cancellationToken)
    {
        var entries = new BatchReader(row.Body);
        while (entries.TryRead(out var entry))
        {
            // Only a setACL adds a path, and a multi cannot contain one.
            if (IsRelevantAcl(entry.Change) && !_paths.ContainsKey(entry.Change.Path.Span))
                await lease.GrowAsync(entry.Change.Path.Length + HistoryLimits.AclOverhead, cancellationToken);
            if (entry.Change.Kind is not (EntryKind.Multi or EntryKind.CloseSession))
            {
                Read(entry.Header.Zxid, entry.Change);
                continue;
            }
            var items = entry.Change.Items.Read();
            while (items.TryRead(out var item))
                Read(entry.Header.Zxid, item);
        }
        _read = row.AsTail();
        _cost += row.Body.Length + HistoryLimits.RowCost;
    }

    private bool IsRelevantAcl(in Change change) =>
        change.Kind == EntryKind.SetAcl && (scope.Includes(change.Path.Span) || ZnodePath.IsAtOrBelow(scope.Top, change.Path.Span));

    private void Read(long zxid, in Change change)
    {
        var path = change.Path.Span;
        if (change.Kind == EntryKind.Delete && _paths.TryGetValue(path, out var deleted))
        {
            _paths[path] = deleted with { ClosedAndDeleted = deleted.LastClosed };
        }
        else if (IsRelevantAcl(change))
        {
            if (!_paths.TryGetValue(path, out var earlier))
                _bytes += path.Length + HistoryLimits.AclOverhead;
            _paths[path] = earlier with { LastSet = zxid, IsClosed = !scope.AllowsEncoded(change.Acl) };
        }
    }

    /// <param name="LastSet">The zxid of the last setACL.</param>
    /// <param name="IsClosed">Whether its ACL excludes the reader.</param>
    /// <param name="ClosedAndDeleted">The zxid of the last such ACL that a znode had at its deletion; 0 for none.</param>
    private readonly record struct AclChanges(long LastSet, bool IsClosed, long ClosedAndDeleted)
    {
        public long LastClosed => IsClosed ? LastSet : ClosedAndDeleted;
    }
}

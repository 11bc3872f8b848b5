using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Server.Memory;
using Coordination.Storage;

namespace Coordination.Server.History;

/// <summary>Searches the log backwards for the ACLs that the znodes of a scope had at a place in it.</summary>
/// <remarks>Each search continues the previous one, so each row is read once at most, and all searches share the limits.</remarks>
internal sealed class EarlierAcls(ILog log, PastScope scope, HistoryCursor place, long maxCost, LogReadRoom.Lease lease)
{
    // Whether the ACL allows the reader to read. Null from the deletion of a znode back to its creation.
    private readonly Dictionary<byte[], bool?>.AlternateLookup<ReadOnlySpan<byte>> _paths =
        new Dictionary<byte[], bool?>(ByteSequenceComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();
    private readonly BackwardLogReader _rows = new(log, place.Position);
    private readonly GrowingReservation _reservation = new(lease);
    private long _repeatedBytes;
    private long _bytes;
    private bool _isLogExhausted;

    private bool CanContinue => !_isLogExhausted && _rows.Cost + _repeatedBytes < maxCost && _bytes < HistoryLimits.AclBytes;

    /// <summary>Whether the reader could read a znode that existed at the place; null if its ACL is not found.</summary>
    /// <exception cref="LogUnavailableException">The log cannot be read now.</exception>
    public async ValueTask<bool?> AllowedAsync(byte[] path, CancellationToken cancellationToken)
    {
        if (CanContinue && !_paths.ContainsKey(path))
            await SearchAsync(path, cancellationToken);
        return _paths.Dictionary.GetValueOrDefault(path);
    }

    // Reads to the end of the window, so that no rows stay in memory between searches.
    private async ValueTask SearchAsync(byte[] path, CancellationToken cancellationToken)
    {
        await lease.GrowAsync(BackwardLogReader.MaxWindowBytes, cancellationToken);
        var changes = new RowChanges(long.MaxValue, scope.Includes);
        while (CanContinue && (_rows.HasWindow || !_paths.ContainsKey(path)))
        {
            if (await _rows.ReadAsync(cancellationToken) is { } row)
                await ReadAsync(row, changes, cancellationToken);
            else
                _isLogExhausted = true;
        }
        _rows.DropWindow();
        lease.Release(BackwardLogReader.MaxWindowBytes);
    }

    private async ValueTask ReadAsync(LogRow row, RowChanges changes, CancellationToken cancellationToken)
    {
        int before = row.Position == place.Position ? place.Index : int.MaxValue;
        bool hasMore;
        do
        {
            foreach (var logged in changes.Read(row, before, out hasMore))
            {
                await _reservation.GrowToAsync(_bytes + logged.Change.Path.Length + HistoryLimits.AclOverhead, cancellationToken);
                Read(logged.Change);
                before = logged.Cursor.Index;
            }
            _repeatedBytes += hasMore ? row.Body.Length : 0;
        }
        while (hasMore && CanContinue);
    }

    private void Read(in Change change)
    {
        if (change.Kind == EntryKind.SetData)
            return;
        var path = change.Path.Span;
        if (!_paths.TryGetValue(path, out bool? allowed))
        {
            _paths[path] = change.Kind == EntryKind.Delete ? null : scope.AllowsEncoded(change.Acl);
            _bytes += path.Length + HistoryLimits.AclOverhead;
        }
        else if (allowed is null && change.Kind == EntryKind.Create)
        {
            // Short-lived znodes, such as those of locks, must not fill the memory.
            _paths.Remove(path);
            _bytes -= path.Length + HistoryLimits.AclOverhead;
        }
    }
}

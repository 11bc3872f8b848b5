using System.Text;
using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Engine.Tree;
using Coordination.Server.Memory;
using Coordination.Storage;

namespace Coordination.Server.History;

/// <summary>Reads the log backwards to find how the znodes of a scope differed from the present at a zxid.</summary>
/// <remarks>The changes after the zxid show which znodes differ. Entries do not contain what they replace, so the search then
/// continues for the last earlier data and ACL of these znodes.</remarks>
internal sealed class PastStateSearch(
    ILog log, Replica replica, PastScope scope, long zxid, HistoryLimits limits, LogReadRoom.Lease lease)
{
    private const int ZnodeOverhead = 192;
    // The objects of a znode in the result, and in the search for a deletion around the zxid.
    private const int ResultOverhead = 224;
    // A decoded ACL with short entries needs five times the bytes that it has in the log.
    private const int OverheadPerAclByte = 4;

    private readonly Dictionary<byte[], PastZnodeDraft>.AlternateLookup<ReadOnlySpan<byte>> _drafts =
        new Dictionary<byte[], PastZnodeDraft>(ByteSequenceComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();
    private readonly PastAccess _access = new(log, replica, scope, limits.ChangeCost, lease);
    private readonly GrowingReservation _reservation = new(lease);
    private long _bytes;
    // Memory that does not count for the limit of a search.
    private long _overhead;
    private int _incomplete;

    // The position of the oldest row with an entry after the zxid.
    private long _position;

    /// <exception cref="LogUnavailableException">The log cannot be read now.</exception>
    public async Task<PastState> RunAsync(CancellationToken cancellationToken)
    {
        var failure = await SearchAsync(cancellationToken);
        if (failure == PastGaps.None && _drafts.Dictionary.Values.Any(static draft => draft.NeedsLastAcl))
            failure = await FindLastAclsAsync(cancellationToken);
        return failure == PastGaps.None ? await DecideAsync(cancellationToken) : new PastState([], failure);
    }

    private async Task<PastGaps> SearchAsync(CancellationToken cancellationToken)
    {
        bool hasReachedZxid = false;
        var rowChanges = new RowChanges(
            replica.LastZxid, path => hasReachedZxid ? _drafts.ContainsKey(path) : scope.Includes(path));
        _position = (await log.ReadTailAsync(cancellationToken)).Position;
        var rows = new BackwardLogReader(log, _position);
        while (await rows.ReadAsync(cancellationToken) is { } row)
        {
            if (!await TryReadAsync(row, rowChanges, Add, cancellationToken))
                return PastGaps.TooLarge;
            _position = row.LastZxid > zxid ? row.Position : _position;
            hasReachedZxid = row.FirstZxid - 1 <= zxid;
            if (hasReachedZxid && _incomplete == 0)
                break;
            if (rows.Cost >= limits.ChangeCost)
                return hasReachedZxid ? PastGaps.None : PastGaps.TooLarge;
        }
        return hasReachedZxid ? PastGaps.None : PastGaps.Trimmed;
    }

    // A second pass, because the first one forgets short-lived znodes, which can have had the path of a deleted one.
    private async Task<PastGaps> FindLastAclsAsync(CancellationToken cancellationToken)
    {
        var rowChanges = new RowChanges(replica.LastZxid, path => _drafts.TryGetValue(path, out var draft) && draft.NeedsLastAcl);
        var rows = new BackwardLogReader(log, (await log.ReadTailAsync(cancellationToken)).Position);
        while (await rows.ReadAsync(cancellationToken) is { } row)
        {
            if (!await TryReadAsync(row, rowChanges, AddLastAcl, cancellationToken))
                return PastGaps.TooLarge;
            if (row.Position <= _position)
                return PastGaps.None;
        }
        return PastGaps.Trimmed;
    }

    /// <returns>False if the changes exceed the limit of a search.</returns>
    private async ValueTask<bool> TryReadAsync(
        LogRow row, RowChanges rowChanges, Action<LoggedChange> add, CancellationToken cancellationToken)
    {
        bool hasMore = true;
        for (int before = int.MaxValue; hasMore && _bytes <= limits.StateBytes;)
        {
            cancellationToken.ThrowIfCancellationRequested();
            foreach (var change in rowChanges.Read(row, before, out hasMore))
            {
                await _reservation.GrowToAsync(_bytes + _overhead + MaxGrowthBy(change.Change), cancellationToken);
                add(change);
                before = change.Cursor.Index;
            }
        }
        return _bytes <= limits.StateBytes;
    }

    private void AddLastAcl(LoggedChange logged)
    {
        var change = logged.Change;
        var draft = _drafts[change.Path.Span];
        bool setsAcl = change.Kind is EntryKind.Create or EntryKind.SetAcl;
        if (!setsAcl || logged.Header.Zxid <= zxid || !draft.NeedsLastAcl)
            return;
        draft.LastAcl = AclTable.Decode(change.Acl.Span);
        _bytes += change.Acl.Length;
        _overhead += OverheadPerAclByte * change.Acl.Length;
    }

    private static long MaxGrowthBy(in Change change) =>
        Math.Max(change.Path.Length + ZnodeOverhead, change.Data.Length + change.Acl.Length);

    private void Add(LoggedChange logged)
    {
        var path = logged.Change.Path.Span;
        _drafts.TryGetValue(path, out var draft);
        bool wasIncomplete = draft is { IsComplete: false };
        if (logged.Header.Zxid > zxid)
        {
            if (draft is null)
            {
                _drafts[path] = draft = new PastZnodeDraft(existsNow: logged.Change.Kind != EntryKind.Delete);
                _bytes += path.Length + ZnodeOverhead;
            }
            draft.Undo(logged, scope);
            // Short-lived znodes, such as those of locks, must not fill the memory.
            if (draft is { Existed: false, ExistsNow: false } && _drafts.Remove(path))
                _bytes -= path.Length + ZnodeOverhead;
        }
        else if (wasIncomplete)
        {
            int kept = draft!.Complete(logged);
            _bytes += kept;
            _overhead += OverheadPerAclByte * Math.Min(kept, logged.Change.Acl.Length);
        }
        _incomplete += (draft is { IsComplete: false } ? 1 : 0) - (wasIncomplete ? 1 : 0);
    }

    private async Task<PastState> DecideAsync(CancellationToken cancellationToken)
    {
        _overhead += _drafts.Dictionary.Keys.Sum(static path => (sizeof(char) * (long)path.Length) + ResultOverhead);
        await _reservation.GrowToAsync(_bytes + _overhead, cancellationToken);
        var znodes = new List<PastZnode>();
        var gaps = PastGaps.None;
        var ancestors = new AncestorAcls(log, replica, scope, limits.ChangeCost, lease);
        foreach (var (path, draft) in _drafts.Dictionary)
            await ancestors.AddAsync(path, SeenAt(draft), _position, cancellationToken);
        await ancestors.SearchAsync(cancellationToken);
        foreach (var (path, draft) in _drafts.Dictionary)
        {
            if (!draft.Existed && !draft.ExistsNow)
                continue;
            if (ancestors.CouldList(path, SeenAt(draft)) is not true and var couldList)
            {
                gaps |= couldList is null && !draft.WasEphemeral ? PastGaps.UnknownAcl : PastGaps.None;
                continue;
            }
            bool mayReadNow = ReadPresent(path, draft);
            var visibility = draft.Existed
                ? await DecideAsync(path, draft, cancellationToken)
                : mayReadNow ? PastVisibility.Full : PastVisibility.Hidden;
            string text = Encoding.UTF8.GetString(path);
            if (visibility is PastVisibility.Full or PastVisibility.WithoutData)
                znodes.Add(draft.Existed ? draft.End(text, scope, visibility == PastVisibility.Full) : new PastZnode(text, false));
            else if (!draft.WasEphemeral)
                gaps |= await GapOfAsync(path, draft, visibility, cancellationToken);
        }
        // The search for a deletion uses the room of the drafts. It can run on this stack, which would keep them alive.
        _drafts.Dictionary.Clear();
        znodes.Sort(static (one, other) => string.CompareOrdinal(one.Path, other.Path));
        return new PastState(znodes, gaps);
    }

    // A znode that was created after the zxid is named only because it exists now.
    private long SeenAt(PastZnodeDraft draft) => draft.Existed ? zxid : long.MaxValue;

    // The past state is what the first later change has replaced, so the same rule applies.
    private ValueTask<PastVisibility> DecideAsync(byte[] path, PastZnodeDraft? draft, CancellationToken cancellationToken) =>
        _access.DecideAsync(path, zxid + 1, _position, draft?.AllowedThen(scope), cancellationToken);

    // A reader of the parent could see that a child was deleted, and must learn that an undo would lack it. The parent of the scope
    // has no draft, and counts only if its ACL is unchanged.
    private async ValueTask<PastGaps> GapOfAsync(
        byte[] path, PastZnodeDraft draft, PastVisibility visibility, CancellationToken cancellationToken)
    {
        if (visibility == PastVisibility.Gap)
            return draft.AllowedThen(scope) is null ? PastGaps.UnknownAcl : PastGaps.Forbidden;
        if (draft.ExistsNow)
            return PastGaps.None;
        byte[] parent = ZnodePath.ParentOf(path) is { IsEmpty: false } name ? name.ToArray() : ZnodePath.Root.ToArray();
        return await DecideAsync(parent, _drafts.Dictionary.GetValueOrDefault(parent), cancellationToken) == PastVisibility.Full
            ? PastGaps.Forbidden
            : PastGaps.None;
    }

    // Returns whether a znode has the path, and the reader may read it.
    private bool ReadPresent(byte[] path, PastZnodeDraft draft)
    {
        using (replica.Lock.EnterRead())
        {
            if (replica.State.Tree.Find(path) is not { } node)
                return false;
            draft.Complete(node, zxid);
            return scope.Allows(replica.State.Tree.Acls[node.AclId]);
        }
    }
}

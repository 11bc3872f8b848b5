using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Server.Memory;
using Coordination.Storage;

namespace Coordination.Server.History;

/// <summary>Decides whether a reader could find the changed znodes by listing children, from the top of its scope.</summary>
/// <remarks>ACLs are not inherited, so a znode below a protected one can be open. Its name is a secret nevertheless. An ancestor
/// that exists counts with its present ACL. One that was deleted since counts with its ACL at the time of the change, which only
/// the log has. Call <see cref="AddAsync"/> for all changes, then <see cref="SearchAsync"/>, and then <see cref="CouldList"/>.
/// </remarks>
internal sealed class AncestorAcls(ILog log, Replica replica, PastScope scope, long maxCost, LogReadRoom.Lease lease)
{
    private const int AncestorOverhead = 3 * HistoryLimits.AclOverhead;

    private readonly Dictionary<byte[], Ancestor>.AlternateLookup<ReadOnlySpan<byte>> _ancestors =
        new Dictionary<byte[], Ancestor>(ByteSequenceComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();
    private readonly GrowingReservation _reservation = new(lease);
    private long _bytes;
    private long _lastPosition;
    private int _incomplete;

    /// <summary>Notes a change.</summary>
    /// <param name="path">The path of its znode.</param>
    /// <param name="zxid">Its zxid.</param>
    /// <param name="position">The position of its row, or of a later one.</param>
    /// <param name="cancellationToken">Cancels the wait for memory.</param>
    public async ValueTask AddAsync(byte[] path, long zxid, long position, CancellationToken cancellationToken)
    {
        if (IsTrivial(path))
            return;
        for (var ancestor = Register(path); ancestor is not null; ancestor = ancestor.Parent)
        {
            if (ancestor.Czxid <= zxid)
                continue;
            _incomplete += ancestor.NeededAt is null ? 1 : 0;
            ancestor.NeededAt = Math.Min(ancestor.NeededAt ?? zxid, zxid);
            _lastPosition = Math.Max(_lastPosition, position);
        }
        await _reservation.GrowToAsync(_bytes, cancellationToken);
    }

    /// <summary>Searches the log backwards for the ACLs of the ancestors that the tree no longer has.</summary>
    /// <exception cref="LogUnavailableException">The log cannot be read now.</exception>
    public async ValueTask SearchAsync(CancellationToken cancellationToken)
    {
        if (_incomplete == 0)
            return;
        await lease.GrowAsync(BackwardLogReader.MaxWindowBytes, cancellationToken);
        var rows = new BackwardLogReader(log, _lastPosition);
        var changes = new RowChanges(long.MaxValue, path => _ancestors.TryGetValue(path, out var one) && one.NeededAt is not null);
        long repeatedBytes = 0;
        while (CanContinue() && await rows.ReadAsync(cancellationToken) is { } row)
        {
            bool hasMore = true;
            for (int before = int.MaxValue; hasMore && CanContinue(); repeatedBytes += hasMore ? row.Body.Length : 0)
            {
                foreach (var logged in changes.Read(row, before, out hasMore))
                {
                    Read(logged);
                    before = logged.Cursor.Index;
                }
                await _reservation.GrowToAsync(_bytes, cancellationToken);
            }
        }
        lease.Release(BackwardLogReader.MaxWindowBytes);

        bool CanContinue() => _incomplete > 0 && rows.Cost + repeatedBytes < maxCost && _bytes < HistoryLimits.AclBytes;
    }

    /// <summary>Whether the reader may list all ancestors of a change that was added; null if an ACL is unknown.</summary>
    public bool? CouldList(byte[] path, long zxid)
    {
        if (IsTrivial(path))
            return true;
        if (!_ancestors.TryGetValue(ParentOf(path), out var ancestor))
            return null;
        bool? couldList = true;
        for (; ancestor is not null; ancestor = ancestor.Parent)
            couldList &= ancestor.Allowed(zxid);
        return couldList;
    }

    private static ReadOnlySpan<byte> ParentOf(ReadOnlySpan<byte> path) =>
        ZnodePath.ParentOf(path) is { IsEmpty: false } parent ? parent : ZnodePath.Root;

    private bool IsTrivial(ReadOnlySpan<byte> path) => scope.IsSuperuser || path.Length == scope.Top.Length;

    // Returns the parent of a path, with all its ancestors; null if they exceed the limit.
    private Ancestor? Register(ReadOnlySpan<byte> path)
    {
        var missing = new Stack<int>();
        Ancestor? known = null;
        long bytes = _bytes;
        for (var name = path; name.Length > scope.Top.Length && !_ancestors.TryGetValue(name = ParentOf(name), out known);)
        {
            missing.Push(name.Length);
            bytes += name.Length + AncestorOverhead;
            if (bytes > HistoryLimits.AclBytes)
                return null;
        }
        _bytes = bytes;
        while (missing.TryPop(out int length))
            _ancestors[path[..length]] = known = ReadPresent(path[..length], known);
        return known;
    }

    private Ancestor ReadPresent(ReadOnlySpan<byte> path, Ancestor? parent)
    {
        using (replica.Lock.EnterRead())
        {
            var tree = replica.State.Tree;
            return tree.Find(path) is { } node
                ? new Ancestor(parent, node.Czxid, scope.Allows(tree.Acls[node.AclId]))
                : new Ancestor(parent, long.MaxValue, allowsNow: true);
        }
    }

    private void Read(in LoggedChange logged)
    {
        var ancestor = _ancestors[logged.Change.Path.Span];
        if (logged.Change.Kind is not (EntryKind.Create or EntryKind.SetAcl) || ancestor.NeededAt is null)
            return;
        ancestor.Past.Add((logged.Header.Zxid, scope.AllowsEncoded(logged.Change.Acl)));
        _bytes += HistoryLimits.AclOverhead;
        if (logged.Header.Zxid > ancestor.NeededAt)
            return;
        ancestor.NeededAt = null;
        _incomplete--;
    }

    /// <param name="czxid">The zxid of the znode that has the path now; the maximum if none has.</param>
    /// <param name="allowsNow">False if that znode excludes the reader.</param>
    private sealed class Ancestor(Ancestor? parent, long czxid, bool allowsNow)
    {
        /// <summary>Null at the top of the scope.</summary>
        public Ancestor? Parent => parent;

        public long Czxid => czxid;

        /// <summary>The earliest zxid for which the search still needs the ACL.</summary>
        public long? NeededAt { get; set; }

        /// <summary>Whether each ACL that was found allows reading, newest first.</summary>
        public List<(long Zxid, bool Allows)> Past { get; } = [];

        public bool? Allowed(long zxid) =>
            !allowsNow || czxid <= zxid ? allowsNow
            : Past.FindIndex(acl => acl.Zxid <= zxid) is >= 0 and var index ? Past[index].Allows
            : null;
    }
}

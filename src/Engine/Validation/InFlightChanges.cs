using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.Engine.Validation;

/// <summary>A znode as it will be when everything in flight is applied.</summary>
/// <remarks><c>Zxid</c> is the last entry in flight that changes the znode; 0 for none.</remarks>
internal record struct PendingZnode(
    bool Exists, int Version, int Aversion, int CreatedChildren, int ChildCount, Acl[] Acls, long EphemeralOwner,
    int DataLength, long Zxid, long Czxid)
{
    public static PendingZnode Deleted(long zxid) => new(false, 0, 0, 0, 0, [], 0, 0, zxid, 0);
}

/// <summary>A session as it will be when everything in flight is applied.</summary>
internal readonly record struct PendingSession(bool Exists, long AttachZxid, ReadOnlyMemory<byte> Password, long Zxid);

/// <summary>The state as it will be when every validated entry is applied; ZooKeeper's "outstanding changes".</summary>
/// <remarks>Contains only what differs from the applied state. <see cref="Applied"/> removes what no longer does.</remarks>
internal sealed class InFlightChanges
{
    private readonly CoordinationState _state;
    private readonly Dictionary<byte[], PendingZnode> _znodes = new(ByteSequenceComparer.Instance);
    private readonly Dictionary<byte[], PendingZnode>.AlternateLookup<ReadOnlySpan<byte>> _byPath;
    private readonly Dictionary<long, PendingSession> _sessions = [];

    // The zxid of the entry that closes each session. It implies the deletion of the session's ephemerals, which are not listed
    // in _znodes one by one.
    private readonly Dictionary<long, long> _closes = [];
    private readonly Dictionary<string, (long Next, long Zxid)> _counters = [];
    private readonly Dictionary<long, PendingResponses> _responses = [];
    private readonly Queue<(long Zxid, object Key)> _byZxid = new();
    private readonly List<(byte[] Path, PendingZnode? Before)> _undo = [];
    private bool _isInTransaction;
    private int _raisedFormatLevel;

    public InFlightChanges(CoordinationState state)
    {
        _state = state;
        _byPath = _znodes.GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    /// <summary>The format level of the next entry.</summary>
    public int FormatLevel
    {
        get => Math.Max(_state.FormatLevel, _raisedFormatLevel);
        set => _raisedFormatLevel = value;
    }

    /// <summary>The znodes that differ from the applied state, unordered.</summary>
    public IEnumerable<KeyValuePair<byte[], PendingZnode>> Znodes => _znodes;

    public bool TryGetZnode(ReadOnlySpan<byte> path, out PendingZnode znode)
    {
        if (path.IsEmpty)
            path = ZnodePath.Root;
        if (_byPath.TryGetValue(path, out znode))
            return znode.Exists;
        if (_state.Tree.Find(path) is not { } node || IsDeletedByClose(node))
            return false;
        znode = new PendingZnode(
            true, node.Version, node.Aversion, node.CreatedChildren, node.ChildCount,
            _state.Tree.Acls.ArrayOf(node.AclId), node.EphemeralOwner, node.Data.Length, 0, node.Czxid);
        return true;
    }

    public void SetZnode(ReadOnlySpan<byte> path, in PendingZnode znode)
    {
        if (path.IsEmpty)
            path = ZnodePath.Root;
        ref var slot = ref CollectionsMarshal.GetValueRefOrNullRef(_byPath, path);
        if (Unsafe.IsNullRef(ref slot))
        {
            byte[] key = path.ToArray();
            _znodes.Add(key, znode);
            Track(key, null, znode.Zxid);
            return;
        }
        // Each entry tracks a znode once. A multi may change the same parent thousands of times.
        if (slot.Zxid != znode.Zxid)
        {
            _byPath.TryGetValue(path, out byte[]? key, out _);
            Track(key!, slot, znode.Zxid);
        }
        slot = znode;
    }

    /// <summary>Whether a znode of the applied state is an ephemeral of a session that an entry in flight closes.</summary>
    /// <remarks>Does not consider later changes of the path, which are in <see cref="Znodes"/>.</remarks>
    public bool IsDeletedByClose(Znode node) =>
        _closes.Count > 0 && node.EphemeralOwner is not 0 and var owner && _closes.TryGetValue(owner, out long zxid)
        && node.Czxid < zxid;

    /// <summary>Lists a znode and all its descendants, unordered.</summary>
    /// <returns>False if there are more than <paramref name="maxCount"/>, or if their paths have more than
    /// <paramref name="maxBytes"/> bytes.</returns>
    public bool TryListTree(ReadOnlySpan<byte> top, int maxCount, int maxBytes, out List<byte[]> paths)
    {
        paths = [];
        if (_state.Tree.Find(top) is { } applied)
        {
            var walk = new ZnodeWalk(applied);
            while (walk.MoveNext())
            {
                byte[] path = walk.Current.GetPath();
                if (_znodes.TryGetValue(path, out var znode) ? !znode.Exists : IsDeletedByClose(walk.Current))
                    continue;
                paths.Add(path);
                maxBytes -= path.Length;
                if (paths.Count > maxCount || maxBytes < 0)
                    return false;
            }
        }
        foreach (var (path, znode) in _znodes)
        {
            if (!znode.Exists || !ZnodePath.IsAtOrBelow(path, top) || _state.Tree.Find(path) is not null)
                continue;
            paths.Add(path);
            maxBytes -= path.Length;
            if (paths.Count > maxCount || maxBytes < 0)
                return false;
        }
        return true;
    }

    public bool TryGetSession(long id, out PendingSession session)
    {
        if (_sessions.TryGetValue(id, out session))
            return session.Exists;
        if (!_state.Sessions.TryGetValue(id, out var applied))
            return false;
        session = new PendingSession(true, applied.AttachZxid, applied.Password, 0);
        return true;
    }

    public void SetSession(long id, in PendingSession session)
    {
        _sessions[id] = session;
        _byZxid.Enqueue((session.Zxid, id));
    }

    /// <summary>Whether an entry in flight changes a znode, other than by closing its session.</summary>
    public bool IsChanged(ReadOnlySpan<byte> path) => _byPath.ContainsKey(path);

    /// <summary>Deletes an ephemeral of a session that <see cref="CloseSession"/> closes in the same entry.</summary>
    public void DeleteByClose(ReadOnlySpan<byte> path, long zxid)
    {
        if (IsChanged(path))
            SetZnode(path, PendingZnode.Deleted(zxid));
        var parentPath = ZnodePath.ParentOf(path);
        TryGetZnode(parentPath, out var parent);
        parent.ChildCount--;
        parent.Zxid = zxid;
        SetZnode(parentPath, parent);
    }

    public void CloseSession(long sessionId, long zxid)
    {
        _closes[sessionId] = zxid;
        SetSession(sessionId, new PendingSession(false, 0, default, zxid));
    }

    public long NextOfCounter(string name) =>
        _counters.TryGetValue(name, out var counter) ? counter.Next : _state.NextOfCounter(name);

    public void SetCounter(string name, long next, long zxid)
    {
        _counters[name] = (next, zxid);
        _byZxid.Enqueue((zxid, name));
    }

    /// <summary>The highest number of a session's executed writes; 0 for none.</summary>
    public long LastWriteNumberOf(long sessionId)
    {
        if (_responses.TryGetValue(sessionId, out var pending))
            return pending.LastNumber;
        return _state.Sessions.TryGetValue(sessionId, out var session) ? session.Responses?.LastNumber ?? 0 : 0;
    }

    /// <summary>Whether one more response fits into what the silo stores for a session.</summary>
    /// <param name="sessionId">The session.</param>
    /// <param name="firstOpen">The lowest write number whose response the client still needs.</param>
    /// <param name="length">The response's length in bytes.</param>
    public bool HasRoomForResponse(long sessionId, long firstOpen, int length)
    {
        long inFlight = _responses.TryGetValue(sessionId, out var pending) ? pending.Bytes : 0;
        var stored = _state.Sessions.TryGetValue(sessionId, out var session) ? session.Responses : null;
        if (inFlight + (stored?.Bytes ?? 0) + length <= PendingResponses.MaxBytes)
            return true;
        long open = inFlight + (stored?.BytesFrom(firstOpen) ?? 0);
        // A single response may exceed the limit: the request's length already bounds it.
        return open == 0 || open + length <= PendingResponses.MaxBytes;
    }

    public void AddResponse(long sessionId, long number, int length, long zxid)
    {
        if (!_responses.TryGetValue(sessionId, out var pending))
            _responses.Add(sessionId, pending = new PendingResponses(sessionId));
        pending.Add(number, length);
        _byZxid.Enqueue((zxid, pending));
    }

    /// <summary>Starts recording the changes of a multi, so that <see cref="Rollback"/> can undo them.</summary>
    public void BeginTransaction() => _isInTransaction = true;

    public void Commit(long zxid)
    {
        foreach (var (path, _) in _undo)
            _byZxid.Enqueue((zxid, path));
        EndTransaction();
    }

    public void Rollback()
    {
        for (int i = _undo.Count - 1; i >= 0; i--)
        {
            if (_undo[i].Before is { } before)
                _znodes[_undo[i].Path] = before;
            else
                _znodes.Remove(_undo[i].Path);
        }
        EndTransaction();
    }

    /// <summary>Removes the changes of all entries up to one that was applied.</summary>
    public void Applied(long zxid)
    {
        while (_byZxid.TryPeek(out var oldest) && oldest.Zxid <= zxid)
        {
            switch (_byZxid.Dequeue().Key)
            {
                case byte[] path when _znodes.TryGetValue(path, out var znode) && znode.Zxid <= zxid:
                    _znodes.Remove(path);
                    break;
                case long id:
                    if (_sessions.TryGetValue(id, out var session) && session.Zxid <= zxid)
                        _sessions.Remove(id);
                    if (_closes.TryGetValue(id, out long close) && close <= zxid)
                        _closes.Remove(id);
                    break;
                case string name when _counters.TryGetValue(name, out var counter) && counter.Zxid <= zxid:
                    _counters.Remove(name);
                    break;
                case PendingResponses pending:
                    if (pending.RemoveFirst())
                        _responses.Remove(pending.SessionId);
                    break;
            }
        }
    }

    public void Clear()
    {
        EndTransaction();
        _znodes.Clear();
        _sessions.Clear();
        _closes.Clear();
        _counters.Clear();
        _responses.Clear();
        _byZxid.Clear();
        _raisedFormatLevel = 0;
    }

    private void Track(byte[] path, PendingZnode? before, long zxid)
    {
        if (_isInTransaction)
            _undo.Add((path, before));
        else
            _byZxid.Enqueue((zxid, path));
    }

    private void EndTransaction()
    {
        _isInTransaction = false;
        _undo.Clear();
    }

    /// <summary>The responses to a session's numbered writes in flight: their lengths, which are upper bounds.</summary>
    private sealed class PendingResponses(long sessionId)
    {
        public const long MaxBytes = 4 << 20;

        private readonly Queue<int> _lengths = new();

        public long SessionId { get; } = sessionId;

        public long LastNumber { get; private set; }

        public long Bytes { get; private set; }

        public void Add(long number, int length)
        {
            LastNumber = number;
            Bytes += length;
            _lengths.Enqueue(length);
        }

        /// <summary>Removes the oldest response. Returns whether it was the last.</summary>
        public bool RemoveFirst()
        {
            Bytes -= _lengths.Dequeue();
            return _lengths.Count == 0;
        }
    }
}

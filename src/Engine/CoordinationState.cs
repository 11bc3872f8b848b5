// Coordination is a service for coordinating distributed systems that speaks ZooKeeper's protocol. Its clients share a tree of
// small znodes, and use it for configuration, locks, leader election and group membership.
//
// Every write is an entry of one log. Each silo (server) applies the entries in order to its CoordinationState, and answers
// reads from it. Applying an entry is deterministic, so all silos have the same state at the same zxid.
//
// Parts of the server, each of which depends only on those before it:
//
//   Protocol           encodes ZooKeeper's records
//   Engine             validates writes and applies log entries, without I/O, clocks or threads
//   Storage            stores the log and the checkpoint in SQLite or PostgreSQL
//   Server             appends writes to the log, and applies the log to the state
//   Grains             serves Orleans clients
//   ZooKeeperFrontend  serves ZooKeeper clients
//   Silo               the executable
//
// The way of a write through the engine: Requests, Validation, Log, then this state (Tree, Sessions, Quotas), then Watches and
// ChangeStreams. Checkpoint combines old entries into rows, so that the log can be trimmed.

using System.Text;
using Coordination.Engine.ChangeStreams;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Engine.Quotas;
using Coordination.Engine.Requests;
using Coordination.Engine.Sessions;
using Coordination.Engine.Tree;
using Coordination.Engine.Watches;
using Coordination.Protocol;

namespace Coordination.Engine;

/// <summary>The result of applying a prefix of the log.</summary>
/// <remarks>Deterministic: no clock, random numbers or I/O. Guarded by the replica's lock.</remarks>
internal sealed class CoordinationState
{
    private const int MaxReusedBuffer = 64 << 10;
    private const int BytesPerCounter = 72;

    private readonly Dictionary<long, Session> _sessions = [];
    private readonly Dictionary<string, long> _counters = [];
    private readonly ISessionListener? _listener;
    private readonly JuteBuffer _responseBuffer = new();
    private HashSet<Znode>? _unsettledAcls;
    private long _bytesBesideTree;

    /// <summary>Creates an empty state, for a <see cref="StateLoader"/>.</summary>
    public CoordinationState(ISessionListener? listener = null)
    {
        _listener = listener;
        Quotas = new QuotaTable(Tree);
        UpdateSubscribers = new UpdateSubscribers(Watches, Tree.Acls);
    }

    public ZnodeTree Tree { get; } = new();

    /// <summary>The watches of this silo's clients. Not determined by the log.</summary>
    public WatchTable Watches { get; } = new();

    /// <summary>The subscriptions of this silo's clients. Not determined by the log.</summary>
    public UpdateSubscribers UpdateSubscribers { get; }

    public ExpiringZnodes ExpiringZnodes { get; } = new();

    public IReadOnlyDictionary<long, Session> Sessions => _sessions;

    public SessionsBySilo SessionsBySilo { get; } = new();

    /// <summary>The zxid of the last applied entry.</summary>
    public long LastZxid { get; private set; }

    /// <summary>Whether an entry is partially applied. Then clients may only read what <see cref="IsSettled"/>.</summary>
    public bool HasPartialEntry { get; private set; }

    public int Epoch { get; private set; }

    /// <summary>The silo incarnation that began the epoch; empty if the checkpoint already contains the epoch.</summary>
    public Guid EpochSilo { get; private set; }

    /// <summary>When the epoch began, in milliseconds since 1970; null if the checkpoint already contains the epoch.</summary>
    public long? EpochTime { get; private set; }

    /// <summary>The format level that all silos support.</summary>
    public int FormatLevel { get; private set; } = LogFormat.InitialLevel;

    internal QuotaTable Quotas { get; }

    public int EphemeralCount { get; private set; }

    /// <summary>The memory of the znodes, the sessions and the counters.</summary>
    public long MemoryBytes => Tree.MemoryBytes + _bytesBesideTree;

    public bool HasCounters => _counters.Count > 0;

    /// <summary>The next number of a named counter; 0 for a new one.</summary>
    public long NextOfCounter(string name) => _counters.GetValueOrDefault(name);

    /// <summary>Creates the state of an empty log.</summary>
    public static CoordinationState Genesis(ISessionListener? listener = null)
    {
        var state = new CoordinationState(listener);
        var loader = new StateLoader(state);
        foreach (var change in Checkpoint.Genesis.Znodes())
            loader.Znode(Checkpoint.Genesis.RecordOf(change));
        return state;
    }

    /// <summary>Applies an entry. Does nothing if the entry is already applied.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="results">Receives the results of its changes.</param>
    public void Apply(in LogEntry entry, List<ChangeResult> results)
    {
        if (ApplyAtOnce(entry, results) is not { } rest)
            return;
        while (!rest.TryComplete(int.MaxValue))
            continue;
        rest.End();
    }

    /// <summary>Applies an entry, or begins to if that would take long.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="results">Receives the results of its changes.</param>
    /// <returns>The rest of the work; null if the entry is applied.</returns>
    public IncrementalApply? Begin(in LogEntry entry, List<ChangeResult> results) =>
        IncrementalApply.IsLong(entry) && entry.Header.Zxid > LastZxid
            ? BeginIncremental(entry, results)
            : ApplyAtOnce(entry, results);

    /// <summary>Begins to apply a multi or the closing of a session. The entry must be new.</summary>
    internal IncrementalApply BeginIncremental(in LogEntry entry, List<ChangeResult> results)
    {
        HasPartialEntry = true;
        return new IncrementalApply(this, entry, results);
    }

    /// <summary>Whether reading a path gives its state at <see cref="LastZxid"/>.</summary>
    /// <remarks>The changes of a partially applied entry have a higher zxid. A missing znode may be one that the entry has
    /// deleted.</remarks>
    public bool IsSettled(ReadOnlySpan<byte> path)
    {
        if (!HasPartialEntry)
            return true;
        return Tree.Find(path) is { } node && node.Czxid <= LastZxid && node.Mzxid <= LastZxid && node.Pzxid <= LastZxid
            && !QuotaPath.IsBelowRoot(path) && _unsettledAcls?.Contains(node) != true;
    }

    /// <summary>Frees the znodes, which are most of the memory. The state cannot be read or changed afterwards.</summary>
    public void Discard()
    {
        Tree.Discard();
        ExpiringZnodes.Clear();
        foreach (var session in _sessions.Values)
        {
            session.OwnedEphemerals = null;
            session.Responses = null;
        }
    }

    internal void EndEntry(in EntryHeader header)
    {
        LastZxid = header.Zxid;
        HasPartialEntry = false;
        _unsettledAcls = null;
        if (UpdateSubscribers.HasPending)
            UpdateSubscribers.SendPending();
    }

    // Before the ephemerals are deleted, so that they need not be removed from the session one by one.
    internal void ReleaseEphemerals(long sessionId) => _sessions[sessionId].OwnedEphemerals = null;

    internal void EndSession(long id)
    {
        if (_sessions.Remove(id, out var closed))
        {
            SessionsBySilo.Remove(closed);
            _bytesBesideTree -= closed.MemoryBytes;
        }
        _listener?.SessionClosed(id);
    }

    internal void Load(SessionRecord record) => AddSession(record);

    internal void Load(scoped in ZnodeRecord record)
    {
        var node = Tree.Load(record);
        if (node.Owner != 0)
            AddToOwner(node, record.Path.Length);
    }

    internal void SetCounter(string name, long next)
    {
        if (!_counters.ContainsKey(name))
            _bytesBesideTree += BytesPerCounter + (2 * name.Length);
        _counters[name] = next;
    }

    internal void Loaded(CheckpointState checkpoint)
    {
        LastZxid = Tree.LastAclZxid = checkpoint.Zxid;
        Epoch = checkpoint.Epoch;
        LogFormat.Check(checkpoint.FormatLevel);
        FormatLevel = checkpoint.FormatLevel;
        Quotas.Load();
    }

    /// <summary>Finds the stored response to a repeated write.</summary>
    /// <param name="sessionId">The session.</param>
    /// <param name="number">The client's number of the write.</param>
    /// <param name="operation">The repeated operation.</param>
    /// <param name="results">Receives the results of the changes, which are valid until the next entry is applied.</param>
    /// <returns>Ok, or why there is no response.</returns>
    public ErrorCode FindStoredResponse(long sessionId, long number, WriteOperation operation, List<ChangeResult> results)
    {
        results.Clear();
        if (!_sessions.TryGetValue(sessionId, out var session) || session.Responses is not { } responses)
            return ErrorCode.WasRefused;
        var error = responses.Find(number, out var response);
        if (error != ErrorCode.Ok)
            return error;
        return ResponseCodec.TryRead(response, operation, results) ? ErrorCode.Ok : ErrorCode.BadArguments;
    }

    /// <summary>Encodes a session's stored responses up to a zxid for a checkpoint. Returns null if there are none.</summary>
    public byte[]? EncodeStoredResponses(long sessionId, long through) =>
        _sessions.TryGetValue(sessionId, out var session) ? session.Responses?.Encode(through) : null;

    private IncrementalApply? ApplyAtOnce(in LogEntry entry, List<ChangeResult> results)
    {
        results.Clear();
        if (entry.Header.Zxid <= LastZxid)
            return null;
        if (entry.Change.Kind == EntryKind.Multi)
        {
            var changes = entry.Change.Items.Read();
            while (changes.TryRead(out var change))
                Apply(entry.Header, change, results);
        }
        else
        {
            Apply(entry.Header, entry.Change, results);
        }
        if (entry.Once.IsGiven)
            StoreResponse(entry, results);
        if (Watches.HasDeferredEvents || Quotas.HasNew)
        {
            HasPartialEntry = true;
            return new IncrementalApply(this, entry.Header);
        }
        LastZxid = entry.Header.Zxid;
        if (UpdateSubscribers.HasPending)
            UpdateSubscribers.SendPending();
        return null;
    }

    internal void Apply(in EntryHeader header, in Change change, List<ChangeResult> results)
    {
        switch (change.Kind)
        {
            case EntryKind.Create:
                results.Add(Create(header, change));
                break;
            case EntryKind.Delete:
                Delete(change.Path.Span, header);
                results.Add(new ChangeResult(change.Path, default));
                break;
            case EntryKind.SetData:
                results.Add(SetData(header, change));
                break;
            case EntryKind.SetAcl:
                var node = NodeAt(change.Path.Span);
                bool hasSubscriber = UpdateSubscribers.HasSubscriber(change.Path.Span);
                var before = hasSubscriber ? UpdateSubscribers.AclOf(node) : default;
                Tree.SetAcl(node, change.Acl.Span, change.Number, header.Zxid);
                // Setting an ACL changes no zxid of the znode.
                if (HasPartialEntry)
                    (_unsettledAcls ??= []).Add(node);
                if (hasSubscriber)
                    UpdateSubscribers.AclSet(change.Path.Span, node, header, before);
                results.Add(new ChangeResult(change.Path, node.Stat));
                break;
            case EntryKind.OpenSession:
                var session = AddSession(new SessionRecord(
                    change.SessionId, change.Data, change.Number, header.Zxid, change.Silo));
                _listener?.SessionOpened(session);
                break;
            case EntryKind.AttachSession:
                session = _sessions[change.SessionId];
                session.TimeoutMilliseconds = change.Number;
                SessionsBySilo.Attach(session, change.Silo, header.Zxid);
                _listener?.SessionAttached(session);
                break;
            case EntryKind.CloseSession:
                ReleaseEphemerals(change.SessionId);
                var deletions = change.Items.Read();
                while (deletions.TryRead(out var deletion))
                    Delete(deletion.Path.Span, header);
                EndSession(change.SessionId);
                break;
            case EntryKind.Counter:
                SetCounter(Encoding.UTF8.GetString(change.Data.Span), change.LongNumber);
                break;
            case EntryKind.Epoch:
                Epoch = change.Number;
                EpochSilo = change.Silo;
                EpochTime = header.Time;
                break;
            case EntryKind.FormatLevel:
                LogFormat.Check(change.Number);
                // The checkpoint may have the level of an entry after its position.
                FormatLevel = Math.Max(FormatLevel, change.Number);
                break;
            case EntryKind.Ensemble or EntryKind.Nothing or EntryKind.SiloBatch or EntryKind.ForgetSilos:
                break;
            default:
                throw new InvalidOperationException($"a change of kind {change.Kind} cannot be applied");
        }
    }

    /// <summary>Stores the response to a numbered write.</summary>
    internal void StoreResponse(in LogEntry entry, List<ChangeResult> results)
    {
        _responseBuffer.Clear(MaxReusedBuffer);
        ResponseCodec.Write(_responseBuffer, entry.Change, results);
        var session = _sessions[entry.Header.SessionId];
        long before = session.MemoryBytes;
        session.Responses ??= new StoredResponses();
        session.Responses.Add(entry.Once, entry.Header.Zxid, _responseBuffer.WrittenSpan);
        _bytesBesideTree += session.MemoryBytes - before;
    }

    private Session AddSession(SessionRecord record)
    {
        var session = new Session(record);
        _sessions.Add(session.Id, session);
        _bytesBesideTree += session.MemoryBytes;
        SessionsBySilo.Attach(session, record.Silo, record.AttachZxid);
        return session;
    }

    private ChangeResult Create(in EntryHeader header, in Change change)
    {
        var path = change.Path.Span;
        var node = Tree.Create(
            path, change.Data.Span, change.HasData, change.Acl.Span, change.SessionId, header.Zxid, header.Time,
            change.Number);
        if (node.Owner != 0)
            AddToOwner(node, path.Length);
        var result = new ChangeResult(change.Path, node.Stat);
        if (Quotas.AreAffectedBy(path))
            Quotas.Created(path, node);
        if (UpdateSubscribers.HasSubscriber(path))
            UpdateSubscribers.Created(path, node, header);
        Watches.Created(path, header.Zxid, RestrictedAclOf(node), RestrictedAclOf(node.Parent!));
        return result;
    }

    private ChangeResult SetData(in EntryHeader header, in Change change)
    {
        var path = change.Path.Span;
        var node = NodeAt(path);
        int lengthBefore = node.Data.Length;
        bool hasSubscriber = UpdateSubscribers.HasSubscriber(path);
        var before = hasSubscriber ? UpdateSubscribers.PreviousDataOf(node) : default;
        Tree.SetData(node, change.Data.Span, change.HasData, change.Number, header.Zxid, header.Time);
        var result = new ChangeResult(change.Path, node.Stat);
        if (Quotas.AreAffectedBy(path))
            Quotas.DataSet(path, node, lengthBefore);
        if (hasSubscriber)
            UpdateSubscribers.DataSet(path, node, header, before);
        Watches.DataChanged(path, header.Zxid, RestrictedAclOf(node));
        return result;
    }

    private void Delete(ReadOnlySpan<byte> path, in EntryHeader header)
    {
        var node = NodeAt(path);
        var acl = RestrictedAclOf(node);
        if (UpdateSubscribers.HasSubscriber(path))
            UpdateSubscribers.Deleted(path, node, header);
        Tree.Delete(node, path, header.Zxid);
        if (Quotas.AreAffectedBy(path))
            Quotas.Deleted(path, node);
        if (node.Owner != 0)
            RemoveFromOwner(node, path.Length);
        node.DropData();
        Watches.Deleted(path, header.Zxid, acl, RestrictedAclOf(node.Parent!));
    }

    // Null if everybody may read the znode.
    private Protocol.Acl[]? RestrictedAclOf(Znode node) => node.AclId == AclTable.OpenId ? null : Tree.Acls.ArrayOf(node.AclId);

    private void AddToOwner(Znode node, int pathLength)
    {
        if (EphemeralType.IsReserved(node.Owner))
        {
            ExpiringZnodes.Add(node);
            return;
        }
        EphemeralCount++;
        _sessions[node.EphemeralOwner].AddEphemeral(node, pathLength);
    }

    private void RemoveFromOwner(Znode node, int pathLength)
    {
        if (EphemeralType.IsReserved(node.Owner))
        {
            ExpiringZnodes.Remove(node);
            return;
        }
        EphemeralCount--;
        _sessions[node.EphemeralOwner].RemoveEphemeral(node, pathLength);
    }

    private Znode NodeAt(ReadOnlySpan<byte> path) =>
        Tree.Find(path)
        ?? throw new InvalidOperationException($"an entry changes the znode {Encoding.UTF8.GetString(path)}, which does not exist");
}

/// <summary>The result of a change, as the client receives it.</summary>
/// <param name="Path">The path, including the suffix of a sequential znode. Valid only while the result is passed on.</param>
/// <param name="Stat">The Stat after the change; default for a delete.</param>
internal readonly record struct ChangeResult(ReadOnlyMemory<byte> Path, Stat Stat);

/// <summary>Receives the changes of sessions when their entries are applied.</summary>
internal interface ISessionListener
{
    void SessionOpened(Session session);

    void SessionAttached(Session session);

    void SessionClosed(long sessionId);
}

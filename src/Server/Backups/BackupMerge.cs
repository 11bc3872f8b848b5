using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using Coordination.Engine;
using Coordination.Engine.Checkpoint;
using Coordination.Server.Sessions;
using Coordination.Storage;
using Coordination.Storage.Backups;

namespace Coordination.Server.Backups;

/// <summary>Combines the rows of a checkpoint with later changes, and writes the result to a backup.</summary>
/// <remarks>The changes contain results. So it does not matter if the checkpoint already contains some of them, because it has
/// advanced since they were read.</remarks>
internal sealed class BackupMerge(
    CheckpointDelta changes, TimeProvider time, Stream destination, BackupPace? pace, CancellationToken cancellationToken)
    : ICheckpointReceiver, IDisposable
{
    private readonly Dictionary<byte[], ZnodeChange> _znodes = new(ByteSequenceComparer.Instance);
    private readonly Dictionary<string, long> _counters = [];
    private readonly Dictionary<long, SessionRecord?> _sessions = [];
    private Dictionary<byte[], ZnodeChange>.AlternateLookup<ReadOnlySpan<byte>> _byPath;
    private BackupWriter? _writer;

    /// <inheritdoc cref="BackupHeader.Failovers"/>
    public IReadOnlyList<FailoverGap> Failovers { get; init; } = [];

    /// <summary>Why the destination cannot be written to; null if it can.</summary>
    /// <remarks>The checkpoint must not see this exception: it would take it for one about its content.</remarks>
    public ExceptionDispatchInfo? Failure { get; private set; }

    public void Begin(CheckpointState state)
    {
        _byPath = _znodes.GetAlternateLookup<ReadOnlySpan<byte>>();
        // A checkpoint that has advanced beyond the changes contains all of them, and maybe newer ones.
        bool isBehind = state.Position < changes.Target.Position;
        if (isBehind)
        {
            foreach (var change in changes.Znodes)
                _znodes.Add(ArrayOf(change.Path), change);
            foreach (var (name, next) in changes.Counters)
                _counters.Add(name, next);
            foreach (var (id, session) in changes.Sessions)
                _sessions.Add(id, session);
        }
        var header = new BackupHeader(isBehind ? changes.Target : state, time.GetUtcNow(), BackupOrigin.Store)
        {
            Failovers = Failovers,
        };
        Try(() => _writer = new BackupWriter(destination, header));
    }

    public void Session(SessionRecord session)
    {
        if (!_sessions.Remove(session.Id, out var changed))
            Try(() => Write(session));
        else if (changed is not null)
            Try(() => Write(changed.Password.IsEmpty ? changed with { Password = session.Password } : changed));
    }

    public void Counter(string name, long next)
    {
        if (!_counters.ContainsKey(name))
            Try(() => _writer!.Write(name, next));
    }

    public void Znode(scoped in ZnodeRecord record)
    {
        cancellationToken.ThrowIfCancellationRequested();
        pace?.Step();
        if (_znodes.Count > 0 && _byPath.Remove(record.Path, out _, out var change))
        {
            if (change.Kind != ZnodeChangeKind.Delete)
                Write(change.ApplyTo(record));
            return;
        }
        Write(record);
    }

    /// <summary>Writes the znodes that were created after the checkpoint, and the end of the backup.</summary>
    public BackupCounts Complete()
    {
        foreach (var (name, next) in _counters)
            _writer!.Write(name, next);
        foreach (var opened in _sessions.Values.OfType<SessionRecord>())
            Write(opened);
        var created = _znodes.Values.Where(static change => change.Kind is ZnodeChangeKind.Add or ZnodeChangeKind.Put).ToArray();
        Array.Sort(created, static (one, other) => one.Path.Span.SequenceCompareTo(other.Path.Span));
        foreach (var change in created)
            _writer!.Write(change.ToRecord());
        _writer!.Complete();
        return _writer.Counts;
    }

    public void Dispose() => _writer?.Dispose();

    // Copies of long paths would double the memory of the changes.
    private static byte[] ArrayOf(ReadOnlyMemory<byte> path) =>
        MemoryMarshal.TryGetArray(path, out var segment) && segment.Array!.Length == path.Length ? segment.Array : path.ToArray();

    private void Write(SessionRecord session) => _writer!.Write(new BackupSession(
        session.Id, session.TimeoutMilliseconds, session.Password.Span.SequenceEqual(ZooKeeperPassword.Of(session.Id))));

    private void Write(scoped in ZnodeRecord record)
    {
        try
        {
            _writer!.Write(record);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            throw Failed(e);
        }
    }

    private void Try(Action write)
    {
        try
        {
            write();
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            throw Failed(e);
        }
    }

    private OperationCanceledException Failed(Exception e)
    {
        Failure = ExceptionDispatchInfo.Capture(e);
        return new OperationCanceledException("the backup cannot be written", e);
    }
}

using System.Text;
using Coordination.Engine.Log;
using Coordination.Engine.Tests.Properties;
using Coordination.Engine.Watches;
using Coordination.Testing.States;

namespace Coordination.Engine.Tests.Structures;

/// <summary>Checks how much of a large entry is applied while the replica's lock is held.</summary>
public sealed class IncrementalApplyTests : IDisposable
{
    private const int Count = 3000;
    private const int ChunkSize = 100;
    private const long SessionId = 7;

    private readonly CoordinationState _state = CheckpointRows.Genesis().Load();
    private readonly TestWatcher _watcher = new();
    private readonly List<ChangeResult> _results = [];
    private readonly BatchWriter _batch = new();
    private long _zxid = Zxid.FirstOf(1);

    public IncrementalApplyTests()
    {
        _state.Apply(Entry(static batch => batch.WriteOpenSession(SessionId, [], 1000, Guid.Empty)), _results);
        _state.Apply(Entry(static batch => batch.WriteCreate("/a"u8, [], [], owner: 0, parentCreated: 1)), _results);
    }

    public void Dispose() => _batch.Dispose();

    [Fact]
    public void Multi_is_applied_in_chunks()
    {
        CheckChunks(Multi(static (batch, path) => batch.WriteCreate(path, [], [], owner: 0, parentCreated: 1)), Count, Count);
        CheckChunks(Multi(static (batch, path) => batch.WriteSetData(path, [1], version: 1)), Count, 0);
        CheckChunks(Multi(static (batch, path) => batch.WriteDelete(path)), Count, -Count);
    }

    [Fact]
    public void Ephemerals_of_closed_session_are_deleted_in_chunks()
    {
        CheckChunks(Multi(static (batch, path) => batch.WriteCreate(path, [], [], SessionId, parentCreated: 1)), Count, Count);
        CheckChunks(
            Entry(static batch => WriteList(
                batch, batch.BeginCloseSession(SessionId), static (batch, path) => batch.WriteDelete(path))),
            Count,
            -Count);
        Assert.DoesNotContain(SessionId, _state.Sessions.Keys);
    }

    [Fact]
    public void Events_of_large_multi_are_sent_in_chunks()
    {
        _state.Watches.Add(WatchKind.Recursive, "/a"u8, _watcher);
        CheckChunks(Multi(static (batch, path) => batch.WriteCreate(path, [], [], owner: 0, parentCreated: 1)), 2 * Count, Count);
        Assert.Equal(Count, _watcher.Events.Count);
    }

    // Each change and each event is a step.
    private void CheckChunks(LogEntry entry, int steps, int grownBy)
    {
        int znodes = _state.Tree.Count, chunks = 1, before = znodes, events = _watcher.Events.Count;
        var apply = _state.Begin(entry, _results);
        Assert.NotNull(apply);
        for (; !apply.TryComplete(ChunkSize); chunks++)
        {
            Assert.InRange(Math.Abs(_state.Tree.Count - before) + _watcher.Events.Count - events, 0, ChunkSize);
            (before, events) = (_state.Tree.Count, _watcher.Events.Count);
        }
        apply.End();
        Assert.InRange(chunks, steps / ChunkSize, (steps / ChunkSize) + 2);
        Assert.Equal(znodes + grownBy, _state.Tree.Count);
    }

    private LogEntry Multi(Action<BatchWriter, byte[]> write) => Entry(batch => WriteList(batch, batch.BeginMulti(), write));

    private static void WriteList(BatchWriter batch, BatchWriter.ListMark mark, Action<BatchWriter, byte[]> write)
    {
        for (int i = 0; i < Count; i++)
            write(batch, Encoding.UTF8.GetBytes($"/a/{i:d4}"));
        batch.EndList(mark, Count);
    }

    private LogEntry Entry(Action<BatchWriter> write)
    {
        _batch.Clear();
        _batch.BeginEntry(new EntryHeader(++_zxid, 1000, 0, 0));
        write(_batch);
        _batch.EndEntry(_zxid);
        Assert.True(new BatchReader(_batch.Body.ToArray()).TryRead(out var entry));
        return entry;
    }
}

using System.Text;
using Coordination.Engine.Log;
using Coordination.Engine.Tests.Checks;
using Coordination.Engine.Tests.Properties;
using Coordination.Engine.Watches;
using Coordination.Testing.States;

namespace Coordination.Engine.Tests.Structures;

/// <summary>Events with many watchers are sent in chunks.</summary>
public sealed class DeferredEventsTests(ITestOutputHelper output) : IDisposable
{
    private const int Count = 1000;

    private static readonly string[] s_paths = ["/a", "/a/b", "/c"];

    private readonly CoordinationState _state = CheckpointRows.Genesis().Load();
    private readonly CoordinationState _atOnce = CheckpointRows.Genesis().Load();
    private readonly List<ChangeResult> _results = [];
    private readonly BatchWriter _batch = new();
    private long _zxid = Zxid.FirstOf(1);

    public void Dispose() => _batch.Dispose();

    [Theory]
    [InlineData(nameof(WatchKind.Data), 0)]
    [InlineData(nameof(WatchKind.Persistent), 2 * Count)]
    [InlineData(nameof(WatchKind.Recursive), Count)]
    public void TryComplete_notifies_at_most_the_given_number(string kind, int remainingWatches)
    {
        _state.Apply(Create("/a"), _results);
        _state.Apply(Create("/c"), _results);
        var watchers = Enumerable.Range(0, Count).Select(_ => new TestWatcher()).ToArray();
        foreach (var watcher in watchers)
            _state.Watches.Add(Enum.Parse<WatchKind>(kind), "/a"u8, watcher);

        var rest = _state.Begin(SetData("/a"), _results);

        Assert.NotNull(rest);
        int chunks = 1, notified = 0;
        for (; !rest.TryComplete(100); chunks++)
        {
            int before = notified;
            notified = watchers.Count(static watcher => watcher.Events.Count == 1);
            Assert.InRange(notified - before, 1, 100);
            Assert.True(_state.HasPartialEntry && _state.LastZxid < _zxid);
            Assert.True(_state.IsSettled("/c"u8));
            Assert.False(_state.IsSettled("/a"u8));
        }
        rest.End();
        Assert.InRange(chunks, Count / 100, (Count / 100) + 1);
        Assert.All(watchers, watcher => Assert.Equal([$"NodeDataChanged /a {_zxid:x}"], watcher.Events));
        Assert.False(_state.HasPartialEntry);
        Assert.Equal(_zxid, _state.LastZxid);
        Assert.Equal(remainingWatches, _state.Watches.Count);
    }

    [Fact]
    public void Few_watchers_are_notified_immediately()
    {
        var watchers = Enumerable.Range(0, 200).Select(_ => new TestWatcher()).ToArray();
        foreach (var watcher in watchers)
            _state.Watches.Add(WatchKind.Data, "/a"u8, watcher);
        Assert.Null(_state.Begin(Create("/a"), _results));
        Assert.All(watchers, static watcher => Assert.Single(watcher.Events));
    }

    [Fact]
    public void Watcher_removed_during_dispatch_receives_nothing_later()
    {
        _state.Apply(Create("/a"), _results);
        var watchers = Enumerable.Range(0, Count).Select(_ => new TestWatcher()).ToArray();
        foreach (var watcher in watchers)
            _state.Watches.Add(WatchKind.Persistent, "/a"u8, watcher);
        var rest = _state.Begin(SetData("/a"), _results)!;
        Assert.False(rest.TryComplete(10));
        foreach (var watcher in watchers)
            _state.Watches.RemoveAll(watcher);
        while (!rest.TryComplete(10))
            continue;
        rest.End();
        Assert.Equal(0, _state.Watches.Count);
        Assert.Null(_state.Begin(SetData("/a"), _results));
        Assert.All(watchers, static watcher => Assert.InRange(watcher.Events.Count, 0, 1));
    }

    [Fact]
    public void Incremental_dispatch_sends_the_same_events()
    {
        var random = new Random(Effort.Seed(output));
        var watchers = Enumerable.Range(0, Count)
            .Select(_ => (Incremental: new TestWatcher(), AtOnce: new TestWatcher())).ToArray();
        bool hasDeferred = false;
        for (int round = 0; round < 60; round++)
        {
            WatchSome(watchers, random);
            var entry = RandomEntry(random);
            ApplyAtOnce(entry);
            var rest = _state.Begin(entry, _results);
            hasDeferred |= rest is not null;
            while (rest is not null && !rest.TryComplete(random.Next(1, 200)))
                continue;
            rest?.End();
            Assert.Equal(_atOnce.LastZxid, _state.LastZxid);
            Assert.Equal(_atOnce.Watches.Count, _state.Watches.Count);
        }
        Assert.True(hasDeferred);
        Assert.All(watchers, static watcher => Assert.Equal(watcher.AtOnce.Events, watcher.Incremental.Events));
        foreach (var (incremental, _) in watchers)
            _state.Watches.RemoveAll(incremental);
        Assert.Equal(0, _state.Watches.Count);
    }

    private void ApplyAtOnce(in LogEntry entry)
    {
        var rest = _atOnce.Begin(entry, _results);
        Assert.True(rest is null || rest.TryComplete(int.MaxValue));
        rest?.End();
    }

    private void WatchSome((TestWatcher Incremental, TestWatcher AtOnce)[] watchers, Random random)
    {
        var kind = (WatchKind)random.Next(4);
        byte[] path = Encoding.UTF8.GetBytes(s_paths[random.Next(s_paths.Length)]);
        int share = random.Next(1, 6);
        foreach (var (incremental, atOnce) in watchers)
        {
            if (random.Next(share) > 0)
                continue;
            _state.Watches.Add(kind, path, incremental);
            _atOnce.Watches.Add(kind, path, atOnce);
        }
        if (random.Next(4) == 0)
        {
            var (incremental, atOnce) = watchers[random.Next(watchers.Length)];
            _state.Watches.RemoveAll(incremental);
            _atOnce.Watches.RemoveAll(atOnce);
        }
    }

    private LogEntry RandomEntry(Random random)
    {
        string path = s_paths[random.Next(s_paths.Length)];
        var node = _state.Tree.Find(Encoding.UTF8.GetBytes(path));
        if (node is null)
            return path != "/a/b" || _state.Tree.Find("/a"u8) is not null ? Create(path) : Create("/a");
        return node.ChildCount == 0 && random.Next(2) == 0 ? Delete(path) : SetData(path);
    }

    private LogEntry Create(string path) =>
        Entry(batch => batch.WriteCreate(Encoding.UTF8.GetBytes(path), [], [], owner: 0, parentCreated: 1));

    private LogEntry SetData(string path) => Entry(batch => batch.WriteSetData(Encoding.UTF8.GetBytes(path), [], version: 1));

    private LogEntry Delete(string path) => Entry(batch => batch.WriteDelete(Encoding.UTF8.GetBytes(path)));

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

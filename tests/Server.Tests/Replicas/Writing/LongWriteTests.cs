using System.Diagnostics;
using System.Text;
using Coordination.Engine;
using Coordination.Engine.Quotas;
using Coordination.Engine.Requests;
using Coordination.Engine.Validation;
using Coordination.Engine.Watches;
using Coordination.Protocol;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Coordination.Server.Writing;

namespace Coordination.Server.Tests.Replicas.Writing;

/// <summary>Long requests, during which others can enter the lock.</summary>
public sealed class LongWriteTests : IAsyncLifetime
{
    private const int Many = 10_000;
    private const string Limits = "/zookeeper/quota/many/zookeeper_limits";

    private static readonly TimeSpan _longest = TimeSpan.FromSeconds(60);

    private readonly FaultyLog _log = new(new MemoryLog());
    private WriterInProcess _writer = null!;

    public ValueTask InitializeAsync()
    {
        _writer = WriterInProcess.Start(_log);
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync() => await _writer.DisposeAsync();

    [Fact]
    public async Task Readers_enter_while_long_multi_is_applied()
    {
        await _writer.WriteAsync(Writes.Create("/beside"));
        await _writer.WriteAsync(Writes.Create("/many"));
        using var done = new CancellationTokenSource();
        var looking = Task.Run(() => SeesPartialEntry(_writer.Replica, done.Token));
        for (var ran = Stopwatch.StartNew(); ran.Elapsed < _longest && !looking.IsCompleted;)
        {
            await _writer.WriteAsync(Writes.Multi([.. Paths(Many).Select(path => Writes.Create(path))]));
            await _writer.WriteAsync(Writes.Multi([.. Paths(Many).Select(path => Writes.Delete(path))]));
        }
        await done.CancelAsync();
        Assert.True(await looking, "nobody ever looked at the state while a multi was applied");
    }

    // On another writer, because the one that validates the quota has counted already.
    [Fact]
    public async Task Readers_enter_while_foreign_quota_is_counted()
    {
        await using var other = WriterInProcess.Start(_log, firstCxid: 1000);
        foreach (string path in new[] { "/beside", "/many", "/zookeeper/quota/many" })
            await _writer.WriteAsync(Writes.Create(path));
        await _writer.WriteAsync(Writes.Multi([.. Paths(Many).Select(path => Writes.Create(path))]));
        await other.CatchUpAsync();
        using var done = new CancellationTokenSource();
        var looking = Task.Run(() => SeesPartialEntry(other.Replica, done.Token));
        for (var ran = Stopwatch.StartNew(); ran.Elapsed < _longest && !looking.IsCompleted;)
        {
            await _writer.WriteAsync(Writes.Create(Limits, "count=-1,bytes=-1"));
            await other.CatchUpAsync();
            await _writer.WriteAsync(Writes.Delete(Limits));
        }
        await done.CancelAsync();
        Assert.True(await looking, "nobody ever looked at the state while it was counted");
    }

    [Fact]
    public async Task New_quota_is_counted_equally_by_all_writers()
    {
        await using var other = WriterInProcess.Start(_log, firstCxid: 1000);
        const string Stats = "/zookeeper/quota/many/zookeeper_stats";
        foreach (string path in new[] { "/many", "/zookeeper/quota/many", Stats, "/many/gone" })
            await _writer.WriteAsync(Writes.Create(path));
        // Most changes are in flight when the quota is validated; some follow in the same multi or later.
        RecordedWrite[] writes =
        [
            _writer.Submit(Writes.Create("/many/a", "12345")),
            _writer.Submit(Writes.Delete("/many/gone")),
            _writer.Submit(Writes.Multi(
                Writes.Create("/many/b", "678"), Writes.Create(Limits, "count=-1,bytes=-1"), Writes.Create("/many/a/c", "90"))),
            _writer.Submit(Writes.Multi(Writes.Set(Limits, "count=9,bytes=-1"), Writes.Create(Limits, "refused"))),
            _writer.Submit(Writes.Set("/many/a", "1")),
            _writer.Submit(Writes.Multi(Writes.Delete(Limits), Writes.Create(Limits, "count=-1,bytes=-1"))),
            _writer.Submit(Writes.Create("/many/d", "1234")),
        ];
        foreach (var write in writes)
            await Wait.ForAsync(write.Reply);
        await other.CatchUpAsync();
        Assert.Equal(_writer.Replica.State.Describe(), other.Replica.State.Describe());
        using (_writer.Replica.Lock.EnterRead())
            Assert.Equal("count=5,bytes=10", Encoding.UTF8.GetString(_writer.Replica.State.Tree.Find(Encoding.UTF8.GetBytes(Stats))!.Data));
    }

    [Fact]
    public async Task Readers_enter_while_many_watchers_are_notified()
    {
        await _writer.WriteAsync(Writes.Create("/beside"));
        await _writer.WriteAsync(Writes.Create("/watched"));
        var watchers = Enumerable.Range(0, 2 * Many).Select(static _ => new CountingWatcher()).ToArray();
        using (_writer.Replica.Lock.EnterRead())
        {
            foreach (var watcher in watchers)
                _writer.Replica.State.Watches.Add(WatchKind.Persistent, "/watched"u8, watcher);
        }
        using var done = new CancellationTokenSource();
        var looking = Task.Run(() => SeesPartialEntry(_writer.Replica, done.Token));
        int rounds = 0;
        for (var ran = Stopwatch.StartNew(); ran.Elapsed < _longest && !looking.IsCompleted; rounds++)
        {
            Assert.Equal(ErrorCode.Ok, (await _writer.WriteAsync(Writes.Set("/watched", "x"))).Error);
            Assert.All(watchers, watcher => Assert.Equal(rounds + 1, watcher.Told));
        }
        await done.CancelAsync();
        Assert.True(await looking, "nobody ever looked at the state while a crowd was told");
    }

    [Fact]
    public async Task Readers_enter_while_foreign_multi_is_applied()
    {
        await using var other = WriterInProcess.Start(_log, firstCxid: 1000);
        await _writer.WriteAsync(Writes.Create("/beside"));
        await _writer.WriteAsync(Writes.Create("/many"));
        using var done = new CancellationTokenSource();
        await other.CatchUpAsync();
        var looking = Task.Run(() => SeesPartialEntry(other.Replica, done.Token));
        for (var ran = Stopwatch.StartNew(); ran.Elapsed < _longest && !looking.IsCompleted;)
        {
            await _writer.WriteAsync(Writes.Multi([.. Paths(Many).Select(path => Writes.Create(path))]));
            await _writer.WriteAsync(Writes.Multi([.. Paths(Many).Select(path => Writes.Delete(path))]));
            await other.CatchUpAsync();
        }
        await done.CancelAsync();
        Assert.True(await looking, "nobody ever looked at the state while a multi was applied");
        Assert.Equal(_writer.Replica.State.Describe(), other.Replica.State.Describe());
    }

    [Fact]
    public async Task Capacity_is_free_after_foreign_multi()
    {
        await using var other = WriterInProcess.Start(_log, firstCxid: 1000);
        await _writer.WriteAsync(Writes.Create("/many"));
        await _writer.WriteAsync(Writes.Multi([.. Paths(Many).Select(path => Writes.Create(path))]));

        other.Pipeline.CatchUp.Add(_writer.Replica.LastZxid);

        await Wait.UntilAsync(() => other.Replica.LastZxid == _writer.Replica.LastZxid, "the other has caught up");
        await Wait.ForAsync(other.Pipeline.WaitForRoomAsync(default));
    }

    [Fact]
    public async Task Wait_for_partial_entry_ends_when_it_is_applied()
    {
        await _writer.WriteAsync(Writes.Create("/many"));
        var replica = _writer.Replica;
        Assert.True(replica.WhenSettledAsync(default).IsCompleted);
        var writing = _writer.WriteAsync(Writes.Multi([.. Paths(Many).Select(path => Writes.Create(path))]));
        while (!writing.IsCompleted)
            await Wait.ForAsync(replica.WhenSettledAsync(default));
        Assert.Equal(ErrorCode.Ok, (await writing).Error);
        Assert.True(replica.WhenSettledAsync(default).IsCompleted);
        Assert.False(replica.State.HasPartialEntry);
    }

    [Fact]
    public async Task Validation_does_not_wait_for_replica_lock()
    {
        RecordedWrite submitted;
        var held = Task.Factory.StartNew(
            () =>
            {
                using (_writer.Replica.Lock.EnterWrite())
                {
                    var submitting = Task.Run(() => _writer.Submit(Writes.Create("/a")));
                    Assert.True(submitting.Wait(TimeSpan.FromSeconds(60)), "validation waits for the state's lock");
                    return submitting.Result;
                }
            },
            TaskCreationOptions.LongRunning);
        submitted = await held;
        Assert.Equal(ErrorCode.Ok, (await Wait.ForAsync(submitted.Reply)).Error);
    }

    [Fact]
    public void Pipeline_accepts_no_requests_while_long_multi_is_validated()
    {
        var replica = new Replica(Guid.NewGuid(), CoordinationState.Genesis(), default);
        var hearing = new RoomListener();
        using var pipeline = Defaults.Pipeline(
            replica, TimeProvider.System,
            new WriteValidator(replica.State, replica.Identity, new QuotaSettings { Listener = hearing }));
        hearing.Pipeline = pipeline;
        Submit(
            pipeline, Writes.Create("/many"), Writes.Create("/zookeeper/quota/many"),
            Writes.Create("/zookeeper/quota/many/zookeeper_limits", "count=1,bytes=-1"));
        Assert.True(pipeline.HasRoom);
        Submit(pipeline, Writes.Multi([.. Paths(100).Select(path => Writes.Create(path))]));
        Assert.Equal((100, 0), (hearing.WithRoom, hearing.WithoutRoom));
        Submit(pipeline, Writes.Multi([.. Paths(Many).Select(path => Writes.Create(path + "x"))]));
        Assert.Equal((100, Many), (hearing.WithRoom, hearing.WithoutRoom));
        Assert.True(pipeline.HasRoom);
        Assert.True(pipeline.WaitForRoomAsync(default).IsCompleted);
    }

    private static IEnumerable<string> Paths(int count) => Enumerable.Range(0, count).Select(static i => $"/many/{i}");

    private static void Submit(WritePipeline pipeline, params WriteOperation[] operations) =>
        pipeline.Submit(Array.ConvertAll(operations, static operation => new RecordedWrite(operation, 1, [])));

    // Returns whether it saw a partially applied entry, and could read znodes that the entry does not change.
    private static bool SeesPartialEntry(Replica replica, CancellationToken until)
    {
        while (!until.IsCancellationRequested)
        {
            using (replica.Lock.EnterRead())
            {
                if (replica.State.HasPartialEntry)
                {
                    Assert.True(replica.State.IsSettled("/beside"u8));
                    Assert.False(replica.State.IsSettled("/many/none"u8));
                    return true;
                }
            }
            // Otherwise this reader would not let the writer enter the lock.
            replica.Lock.YieldToWriter();
        }
        return false;
    }

    private sealed class CountingWatcher : Watcher
    {
        public int Told { get; private set; }

        public override void Notify(in WatchEvent watchEvent) => Told++;
    }

    private sealed class RoomListener : IQuotaListener
    {
        public WritePipeline Pipeline { get; set; } = null!;

        public int WithRoom { get; private set; }

        public int WithoutRoom { get; private set; }

        public void LimitExceeded(ReadOnlySpan<byte> path, QuotaLimitKind kind, long usage, long limit)
        {
            if (Pipeline.HasRoom)
                WithRoom++;
            else
                WithoutRoom++;
        }
    }
}

using Coordination.Protocol;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;

namespace Coordination.Server.Tests.Replicas.Writing;

public sealed class WritePipelineTests : IAsyncLifetime
{
    private readonly FaultyLog _log = new(new MemoryLog());
    private WriterInProcess _writer = null!;

    public ValueTask InitializeAsync()
    {
        _writer = WriterInProcess.Start(_log);
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync() => await _writer.DisposeAsync();

    [Fact]
    public async Task Writes_complete_in_order_with_their_zxids()
    {
        _log.Before = () => Task.Delay(Random.Shared.Next(3));
        var writes = new List<RecordedWrite>();
        await _writer.WriteAsync(Writes.Create("/a"));
        for (int i = 0; i < 2000; i++)
        {
            writes.Add(_writer.Submit(i % 5 == 4 ? Writes.Create("/a") : Writes.Set("/a", $"{i}")));
            if (i % 10 == 0)
                await Task.Yield();
        }
        await Wait.ForAsync(writes[^1].Reply);

        Assert.Equal(writes, _writer.Completed.Skip(1));
        long zxid = 0;
        for (int i = 0; i < writes.Count; i++)
        {
            var reply = await writes[i].Reply;
            Assert.Equal(i % 5 == 4 ? ErrorCode.NodeExists : ErrorCode.Ok, reply.Error);
            Assert.True(reply.Zxid > zxid || (reply.Error != ErrorCode.Ok && reply.Zxid == zxid));
            zxid = reply.Zxid;
        }
        await Wait.UntilAsync(() => _writer.Pipeline.RequestsInFlight == 0, "nothing is in flight");
        Assert.Equal((await _log.FoldAsync()).Describe(), _writer.Replica.State.Describe());
    }

    [Fact]
    public async Task Error_waits_for_commit_of_the_write_it_depends_on()
    {
        var held = _log.Hold();
        var create = _writer.Submit(Writes.Create("/a"));
        await Wait.ForAsync(held.Reached);
        var again = _writer.Submit(Writes.Create("/a"));
        var child = _writer.Submit(Writes.Create("/a/b"));
        var wrongVersion = _writer.Submit(Writes.Set("/a", "x", 7));
        await Wait.AssertPendingAsync(create.Reply, again.Reply, child.Reply, wrongVersion.Reply);
        Assert.Equal(4, _writer.Pipeline.RequestsInFlight);

        held.Release();
        Assert.Equal(ErrorCode.Ok, (await Wait.ForAsync(create.Reply)).Error);
        Assert.Equal(ErrorCode.NodeExists, (await Wait.ForAsync(again.Reply)).Error);
        Assert.Equal(ErrorCode.Ok, (await Wait.ForAsync(child.Reply)).Error);
        Assert.Equal(ErrorCode.BadVersion, (await Wait.ForAsync(wrongVersion.Reply)).Error);
        Assert.Equal((await create.Reply).Zxid, (await again.Reply).Zxid);
    }

    [Theory]
    [InlineData(AppendFault.None)]
    [InlineData(AppendFault.UnknownButAppended)]
    [InlineData(AppendFault.UnknownAndLost)]
    public async Task Waiting_rows_share_a_flush_up_to_its_limit(AppendFault fault)
    {
        var held = _log.Hold();
        _writer.Submit(Writes.Create("/a"));
        await Wait.ForAsync(held.Reached);
        // Each is a row, and 42 of them exceed 4 MB. The last batch has only a rejection.
        string value = new('x', 100_000);
        var writes = _writer.Submit([.. Enumerable.Range(0, 50).Select(i => Writes.Set("/a", value, i)), Writes.Create("/a")]);
        _log.Fail(AppendFault.None, fault);
        held.Release();

        Assert.Equal(ErrorCode.NodeExists, (await Wait.ForAsync(writes[^1].Reply)).Error);
        Assert.Equal(writes, _writer.Completed.Skip(1));
        Assert.All(await Task.WhenAll(writes[..^1].Select(write => write.Reply)), reply => Assert.Equal(ErrorCode.Ok, reply.Error));
        Assert.Equal(fault == AppendFault.None ? 3 : 4, _log.Appends);
        Assert.Equal(51, (await _log.ReadTailAsync(default)).Position);
        Assert.Equal((await _log.FoldAsync()).Describe(), _writer.Replica.State.Describe());
    }

    [Fact]
    public async Task Rejected_request_writes_nothing()
    {
        await _writer.WriteAsync(Writes.Create("/a"));
        int appends = _log.Appends;
        Assert.Equal(ErrorCode.NodeExists, (await _writer.WriteAsync(Writes.Create("/a"))).Error);
        Assert.Equal(ErrorCode.NoNode, (await _writer.WriteAsync(Writes.Delete("/b"))).Error);
        Assert.Equal(appends, _log.Appends);
    }

    [Fact]
    public async Task Epoch_started_by_rejected_request_is_applied()
    {
        var refused = await _writer.WriteAsync(Writes.Delete("/missing"));
        Assert.Equal(ErrorCode.NoNode, refused.Error);

        var tail = await _log.ReadTailAsync(default);
        await Wait.UntilAsync(() => _writer.Replica.Tail == tail, "the row is applied");
        Assert.Equal(tail.LastZxid, refused.Zxid);
        Assert.Equal(tail.LastZxid, _writer.Replica.LastZxid);
        Assert.Equal(1, _writer.Replica.State.Epoch);
        await Wait.ForAsync(
            new LogTailReader(_log, _writer.Replica, _writer.Pipeline, TimeProvider.System).SyncAsync(default).AsTask());
        Assert.Equal(tail.LastZxid + 1, (await _writer.WriteAsync(Writes.Create("/a"))).Zxid);
    }

    [Fact]
    public async Task Writer_continues_after_conflict_on_its_first_row()
    {
        await _writer.WriteAsync(Writes.Delete("/missing"));
        await using var other = WriterInProcess.Start(_log, firstCxid: 1000);
        await other.WriteAsync(Writes.Create("/other"));
        Assert.Equal(ErrorCode.NodeExists, (await _writer.WriteAsync(Writes.Create("/other"))).Error);
        Assert.Equal(ErrorCode.Ok, (await _writer.WriteAsync(Writes.Create("/own"))).Error);
        // Each writer has begun one epoch; a conflict begins none.
        Assert.Equal(2, _writer.Replica.State.Epoch);
    }

    [Fact]
    public async Task Requests_are_validated_again_after_foreign_rows()
    {
        var held = _log.Hold();
        var writes = _writer.Submit(
            Writes.Create("/a", "mine"), Writes.Create("/b"), Writes.Set("/a", "next", 0), Writes.Take("c", 3));
        await Wait.ForAsync(held.Reached);
        var behind = _writer.Submit(Writes.Delete("/b"), Writes.Delete("/a", 1));
        await using var other = WriterInProcess.Start(_log, firstCxid: 1000);
        foreach (var write in other.Submit(Writes.Create("/a", "theirs"), Writes.Set("/a", "set"), Writes.Take("c", 2)))
            Assert.Equal(ErrorCode.Ok, (await Wait.ForAsync(write.Reply)).Error);
        held.Release();

        await Wait.ForAsync(behind[^1].Reply);
        Assert.Equal(
            [ErrorCode.NodeExists, ErrorCode.Ok, ErrorCode.BadVersion, ErrorCode.Ok, ErrorCode.Ok, ErrorCode.Ok],
            _writer.Completed.Select(write => write.Reply.Result.Error));
        Assert.Equal(2, (await writes[3].Reply).FirstNumber);
        Assert.Equal([.. writes, .. behind], _writer.Completed);
        Assert.Equal((await _log.FoldAsync()).Describe("c"), _writer.Replica.State.Describe("c"));
    }

    [Fact]
    public async Task Stop_completes_requests_in_flight_and_rejects_new_ones()
    {
        var held = _log.Hold();
        var before = _writer.Submit(Writes.Create("/a"));
        await Wait.ForAsync(held.Reached);
        var behind = _writer.Submit(Writes.Create("/a"), Writes.Create("/b"));
        var stopped = _writer.Loop.StopAsync(default);
        var late = _writer.Submit(Writes.Create("/c"));
        Assert.Equal(ErrorCode.ConnectionLoss, (await Wait.ForAsync(late.Reply)).Error);
        await Wait.AssertPendingAsync(before.Reply, behind[0].Reply, stopped);

        held.Release();
        await Wait.ForAsync(stopped);
        await Wait.ForAsync(_writer.Loop.Completion);
        Assert.Equal(ErrorCode.Ok, (await before.Reply).Error);
        Assert.Equal(ErrorCode.NodeExists, (await behind[0].Reply).Error);
        Assert.Equal(ErrorCode.Ok, (await behind[1].Reply).Error);
        Assert.Null((await _log.FoldAsync()).Tree.Find("/c"u8));
    }

    [Fact]
    public async Task Unstarted_loop_can_be_disposed()
    {
        var writer = new WriterInProcess(_log);
        await Wait.ForAsync(writer.DisposeAsync().AsTask());
    }
}

using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Coordination.Storage;
using Coordination.Storage.Segments;
using Coordination.Storage.Tests;

namespace Coordination.Server.Tests.Replicas.Writing;

/// <summary>Writes while the log fails.</summary>
public sealed class CommitFaultTests : IAsyncLifetime
{
    private readonly TempFolder _folder = new();
    private SegmentLog _stored = null!;
    private FaultyLog _log = null!;
    private WriterInProcess _writer = null!;

    public async ValueTask InitializeAsync()
    {
        _stored = TestLog.Create(_folder.Combine("log.db"));
        _log = new FaultyLog(_stored);
        _writer = WriterInProcess.Start(_log);
        await _writer.WriteAsync(Writes.Create("/a"));
    }

    public async ValueTask DisposeAsync()
    {
        _log.Default = AppendFault.None;
        await _writer.DisposeAsync();
        await _stored.DisposeAsync();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(AppendFault.UnknownButAppended)]
    [InlineData(AppendFault.UnknownAndLost)]
    [InlineData(AppendFault.UnknownButAppended, AppendFault.UnknownAndLost)]
    [InlineData(AppendFault.UnknownAndLost, AppendFault.UnknownButAppended, AppendFault.UnknownButAppended)]
    [InlineData(AppendFault.UnknownButAppended, AppendFault.Unavailable)]
    [InlineData(AppendFault.UnknownAndLost, AppendFault.Unavailable, AppendFault.UnknownAndLost)]
    public async Task Row_with_unknown_outcome_is_retried_and_committed_once(params AppendFault[] faults)
    {
        int appends = _log.Appends;
        _log.Fail(faults);
        var held = _log.Hold();
        var writes = _writer.Submit(Writes.Create("/b"), Writes.Create("/b"), Writes.Take("c", 5));
        await Wait.ForAsync(held.Reached);
        var behind = _writer.Submit(Writes.Set("/b", "x"), Writes.Take("c", 1));
        held.Release();

        await Wait.ForAsync(behind[^1].Reply);
        Assert.Equal([.. writes, .. behind], _writer.Completed.Skip(1));
        Assert.Equal(
            [ErrorCode.Ok, ErrorCode.NodeExists, ErrorCode.Ok, ErrorCode.Ok, ErrorCode.Ok],
            _writer.Completed.Skip(1).Select(write => write.Reply.Result.Error));
        Assert.Equal(faults.Length + 2, _log.Appends - appends);
        await AssertStateIsTheLogsAsync(entries: 6);
    }

    [Fact]
    public async Task No_request_completes_while_outcome_is_unknown()
    {
        _log.Default = AppendFault.UnknownButAppended;
        int appends = _log.Appends;
        var create = _writer.Submit(Writes.Create("/b"));
        await Wait.UntilAsync(() => _log.Appends >= appends + 2, "the append is retried");
        var refused = _writer.Submit(Writes.Create("/b"));
        await Wait.AssertPendingAsync(create.Reply, refused.Reply);
        Assert.Null(_writer.Replica.State.Tree.Find("/b"u8));

        _log.Default = AppendFault.None;
        Assert.Equal(ErrorCode.Ok, (await Wait.ForAsync(create.Reply)).Error);
        Assert.Equal(ErrorCode.NodeExists, (await Wait.ForAsync(refused.Reply)).Error);
    }

    [Fact]
    public async Task Cancelled_stop_leaves_unknown_outcome_pending()
    {
        _log.Default = AppendFault.UnknownAndLost;
        int appends = _log.Appends;
        var create = _writer.Submit(Writes.Create("/b"));
        await Wait.UntilAsync(() => _log.Appends > appends, "the append is called");
        using var impatient = new CancellationTokenSource(TimeSpan.FromMilliseconds(20));
        await Wait.ForAsync(_writer.Loop.StopAsync(impatient.Token));
        await Wait.ForAsync(_writer.Loop.Completion);
        Assert.False(create.Reply.IsCompleted);
    }

    [Fact]
    public async Task Unavailable_log_fails_requests_in_flight_only()
    {
        string before = _writer.Replica.State.Describe();
        _log.Fail(AppendFault.Unavailable, AppendFault.Unavailable);
        var held = _log.Hold();
        var first = _writer.Submit(Writes.Create("/b"));
        await Wait.ForAsync(held.Reached);
        // In several batches, among them a request whose error depends on the failed write.
        byte[] large = new byte[100_000];
        var behind = _writer.Submit(
            Writes.Create("/b"), Writes.Set("/b", large), Writes.Set("/b", large), Writes.Delete("/b"), Writes.Delete("/b"));
        held.Release();
        await Wait.ForAsync(behind[^1].Reply);
        Assert.Equal([first, .. behind], _writer.Completed.Skip(1));
        Assert.All(_writer.Completed.Skip(1), write => Assert.Equal(ErrorCode.SystemError, write.Reply.Result.Error));
        Assert.Equal(before, _writer.Replica.State.Describe());

        Assert.Equal(ErrorCode.SystemError, (await _writer.WriteAsync(Writes.Create("/b"))).Error);
        Assert.Equal(ErrorCode.Ok, (await _writer.WriteAsync(Writes.Create("/b"))).Error);
        Assert.Equal(ErrorCode.NodeExists, (await _writer.WriteAsync(Writes.Create("/b"))).Error);
        Assert.Equal(ErrorCode.NoNode, (await _writer.WriteAsync(Writes.Set("/c", "x"))).Error);
        await AssertStateIsTheLogsAsync(entries: 3);
    }

    [Fact]
    public async Task Corrupt_log_stops_loop_without_completing_requests()
    {
        _log.Fail(AppendFault.CorruptButAppended);
        var held = _log.Hold();
        var create = _writer.Submit(Writes.Create("/b"));
        await Wait.ForAsync(held.Reached);
        var refused = _writer.Submit(Writes.Create("/b"));
        held.Release();
        await Assert.ThrowsAsync<LogCorruptException>(() => Wait.ForAsync(_writer.Loop.Completion));
        var late = _writer.Submit(Writes.Create("/a"));
        await Wait.AssertPendingAsync(create.Reply, refused.Reply, late.Reply);
        Assert.Null(_writer.Replica.State.Tree.Find("/b"u8));
        Assert.Single(_writer.Completed);
    }

    [Fact]
    public async Task Invalid_foreign_row_stops_loop_and_is_reported()
    {
        var tail = await _log.ReadTailAsync(default);
        var row = tail.Next(tail.LastZxid + 1, tail.LastZxid + 1, Writes.Utf8("no batch"));
        Assert.True(await _stored.AppendAsync(row, tail));
        var create = _writer.Submit(Writes.Create("/b"));
        var corrupt = await Assert.ThrowsAsync<LogCorruptException>(() => Wait.ForAsync(_writer.Loop.Completion));
        Assert.Contains($"row {row.Position} ", corrupt.Message);
        Assert.False(create.Reply.IsCompleted);
    }

    [Fact]
    public async Task Random_faults_keep_state_equal_to_log()
    {
        var random = new Random(1);
        var faults = new[]
        {
            AppendFault.None, AppendFault.None, AppendFault.None, AppendFault.UnknownButAppended,
            AppendFault.UnknownAndLost, AppendFault.Unavailable,
        };
        var writes = new List<RecordedWrite>();
        for (int i = 0; i < 150; i++)
        {
            _log.Fail(faults[random.Next(faults.Length)]);
            string path = $"/a/{random.Next(10)}";
            WriteOperation[] operations = random.Next(4) switch
            {
                0 => [Writes.Delete(path), Writes.Create(path)],
                1 => [Writes.Set(path, $"{i}")],
                2 => [Writes.Take("c", random.Next(1, 4))],
                _ => [Writes.Create(path), Writes.Multi(Writes.Set(path, "m"), Writes.Delete(path, 7))],
            };
            writes.AddRange(_writer.Submit(operations));
            if (random.Next(3) == 0)
                await Wait.ForAsync(writes[^1].Reply);
        }
        await Wait.ForAsync(writes[^1].Reply);

        Assert.Equal(writes, _writer.Completed.Skip(1));
        var entries = (await _log.ReadEntriesAsync()).ToDictionary(entry => entry.Entry.Header.Zxid, entry => entry.Entry);
        var succeeded = writes.Where(write => write.Reply.Result.Error == ErrorCode.Ok).ToList();
        Assert.All(succeeded, write => Assert.Equal(write.Cxid, entries[write.Reply.Result.Zxid].Header.Cxid));
        Assert.Contains(writes, write => write.Reply.Result.Error == ErrorCode.SystemError);
        // Plus the entry that begins the epoch, and the create of the setup.
        await AssertStateIsTheLogsAsync(entries: 2 + succeeded.Count);
    }

    private async Task AssertStateIsTheLogsAsync(int entries)
    {
        Assert.Equal(entries, (await _log.ReadEntriesAsync()).Count);
        Assert.Equal((await _log.FoldAsync()).Describe("c"), _writer.Replica.State.Describe("c"));
    }
}

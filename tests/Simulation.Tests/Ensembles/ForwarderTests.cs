using System.Text;
using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Engine.Quotas;
using Coordination.Engine.Requests;
using Coordination.Engine.Validation;
using Coordination.Ensemble.Rows;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Forwarding;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Writing;
using Coordination.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Simulation.Tests.Ensembles;

/// <summary>The limits and rare cases of forwarding, with a silo that leads an ensemble of one.</summary>
public sealed class ForwarderTests : ILeaderLink, IDisposable
{
    private readonly ManualTimeProvider _time = new();
    private readonly MeterFactory _meters = new();
    private readonly Replica _replica = new(Guid.NewGuid(), CoordinationState.Genesis(), default);
    private readonly List<LogRow> _log = [RowEntry.BeginEpoch(default, 1, DateTimeOffset.UnixEpoch).Row];
    private readonly List<byte[]> _forwarded = [];
    private readonly WritePipeline _pipeline;
    private readonly EnsembleStep _step;
    private readonly SiloWriter _writer;
    private bool _holdsMessages;
    private int? _commit;
    private int? _rejectedPosition;

    public ForwarderTests()
    {
        var quotas = new QuotaSettings { Listener = new FailingListener() };
        _pipeline = Defaults.Pipeline(_replica, _time, new WriteValidator(_replica.State, _replica.Identity, quotas));
        _writer = Defaults.Writer(_pipeline, _replica, _time);
        _step = new EnsembleStep(this, _replica, _pipeline, new CommitMetrics(_meters), new(), _time, NullLogger.Instance);
        _pipeline.BeginForwarding(static () => { });
        Run();
    }

    [Fact]
    public async Task Rows_are_appended_before_earlier_ones_are_committed()
    {
        _commit = 1;
        Task<WriteReply>[] writes = [Write(Create("/a")), Write(Create("/a")), Write(Create("/a/b"))];
        Assert.Equal((4, 3), (_log.Count, _pipeline.RequestsInFlight));
        _commit = null;
        Run();
        Assert.Equal(
            [(ErrorCode.Ok, 1u), (ErrorCode.NodeExists, 1u), (ErrorCode.Ok, 3u)],
            (await Task.WhenAll(writes)).Select(static reply => (reply.Error, (uint)reply.Zxid)));
        Assert.Equal(0, _pipeline.RequestsInFlight);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Row_waits_a_limited_time_for_the_answered_clients(bool returns)
    {
        _commit = 1;
        var first = _writer.WriteAsync(Caller.Service, Create("/a"));
        var second = Write(Create("/b"));
        _time.Advance(TimeSpan.FromMilliseconds(4));
        _commit = null;
        Run();
        await Task.WhenAll(first, second);

        var next = Write(Create("/c"));
        Assert.Equal(TimeSpan.FromMilliseconds(3), _step.Run());
        Assert.Equal(2, _log.Count);
        if (returns)
            await Write(Create("/d"));
        else
            _time.Advance(TimeSpan.FromMilliseconds(3));
        Run();
        Assert.Equal(ErrorCode.Ok, (await next).Error);
        Assert.Equal(3, _log.Count);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public async Task Rows_that_other_threads_hash_keep_their_order(int? rejectedPosition)
    {
        var raise = _writer.WriteAsync(Caller.Service, new RaiseFormatLevelOperation(LogFormat.DigestLevel));
        await Task.WhenAll(raise, Write(Create("/a")));
        _rejectedPosition = rejectedPosition;
        int[] lengths = [300_000, 70_000, 1, 300_000, 1];

        var writes = Task.WhenAll(lengths.Select((length, version) =>
            _writer.WriteAsync(Caller.Service, new SetDataOperation("/a"u8.ToArray(), new byte[length], version))));
        Run();

        Assert.All(await Wait.ForAsync(writes), static reply => Assert.Equal(ErrorCode.Ok, reply.Error));
        Assert.Equal((6, null), (_log.Count, _rejectedPosition));
    }

    [Fact]
    public async Task Attach_of_a_closed_connection_is_not_sent_again()
    {
        long opened = (await Write(new OpenSessionOperation(1, [], 1000, Guid.Empty))).Zxid;
        using var closed = new CancellationTokenSource();
        _holdsMessages = true;
        var attach = _writer.WriteUnlessWithdrawnAsync(new AttachSessionOperation(1, [], 1000, Guid.Empty), closed.Token);
        var next = Write(Create("/next"));
        _forwarded.Clear();
        await closed.CancelAsync();
        _holdsMessages = false;
        _time.Advance(TimeSpan.FromSeconds(1));
        Run();
        Assert.Equal((ErrorCode.ConnectionLoss, ErrorCode.Ok), ((await Wait.ForAsync(attach)).Error, (await next).Error));
        Assert.Equal(opened, _replica.State.Sessions[1].AttachZxid);
    }

    [Fact]
    public async Task Undecided_writes_end_as_unknown_and_keep_the_order_of_their_connection()
    {
        var session = new Caller(1, (await Write(new OpenSessionOperation(1, [], 1000, Guid.Empty))).Zxid, []);
        _holdsMessages = true;
        var ofConnection = new RecordedWrite(session, Create("/parent"));
        _pipeline.Submit([ofConnection]);
        var ofGrain = Write(Create("/grain"), session);
        // A pause of the process does not count.
        _time.Advance(TimeSpan.FromMinutes(1));
        Run();
        Assert.Empty(ofConnection.Outcomes);
        for (int step = 0; step < 50; step++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            Run();
        }
        Assert.True((await ofGrain).IsUnknown);

        _forwarded.Clear();
        _holdsMessages = false;
        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(ErrorCode.Ok, (await Write(Create("/parent/child"), session)).Error);
        Assert.Equal(["unknown", "late Ok"], ofConnection.Outcomes);
        Assert.Null(_replica.State.Tree.Find("/grain"u8));
        Assert.Equal(0, _pipeline.RequestsInFlight);
    }

    [Fact]
    public async Task Write_that_cannot_be_logged_is_rejected_and_stops_nothing()
    {
        var large = new CreateOperation("/large"u8.ToArray(), new byte[LogRow.MaxBodyLength - 1000], [Acl.Open], 0, false);
        WriteOperation[] operations = [Create("/a"), large, new MultiOperation([large, large]), Create("/large")];
        var writes = Array.ConvertAll(operations, static operation => new PendingWrite(Caller.Service, operation, null));
        _pipeline.Submit(writes);
        Run();
        Assert.Equal(
            [ErrorCode.Ok, ErrorCode.SystemError, ErrorCode.MarshallingError, ErrorCode.Ok],
            (await Wait.ForAsync(Task.WhenAll(writes.Select(static write => write.Reply)))).Select(static reply => reply.Error));
    }

    [Fact]
    public async Task Small_write_passes_only_the_waiting_large_ones_of_other_sessions()
    {
        var callers = new List<Caller>();
        foreach (long id in (long[])[1, 2])
            callers.Add(new Caller(id, (await Write(new OpenSessionOperation(id, [], 1000, Guid.Empty))).Zxid, []));
        (int Caller, int Size)[] sizes = [(0, 600_000), (0, 600_000), (0, 600_000), (0, 1), (1, 1), (1, 600_000), (1, 1)];
        RecordedWrite[] writes =
            [.. sizes.Select(each => new RecordedWrite(callers[each.Caller], new SetDataOperation([47], new byte[each.Size], -1)))];
        _pipeline.Submit(writes);
        Run();
        Run();
        Assert.All(writes, static write => Assert.Equal(["Ok"], write.Outcomes));
        Assert.Equal([0, 1, 4, 2, 3, 5, 6], Enumerable.Range(0, writes.Length).OrderBy(index => writes[index].Zxid));
    }

    [Fact]
    public async Task Exception_in_validation_rejects_only_its_request()
    {
        await Write(Create("/zookeeper/quota/full"));
        await Write(new CreateOperation([.. "/zookeeper/quota/full/zookeeper_limits"u8], [.. "count=0"u8], [Acl.Open], 0, false));
        WriteOperation[] operations = [Create("/a"), new MultiOperation([Create("/b"), Create("/full")]), Create("/b")];
        var writes = Array.ConvertAll(operations, static operation => new PendingWrite(Caller.Service, operation, null));
        _pipeline.Submit(writes);
        Run();
        Assert.Equal(
            [ErrorCode.Ok, ErrorCode.SystemError, ErrorCode.Ok],
            (await Wait.ForAsync(Task.WhenAll(writes.Select(static write => write.Reply)))).Select(static reply => reply.Error));
    }

    [Fact]
    public async Task Session_of_an_earlier_version_is_closed_whatever_its_size()
    {
        await Write(new OpenSessionOperation(1, [], 1000, Guid.Empty));
        for (int i = 0; i < 70; i++)
        {
            using var batch = new BatchWriter();
            long zxid = _log[^1].LastZxid + 1;
            batch.BeginEntry(new EntryHeader(zxid, 0, 1, i));
            batch.WriteCreate(Encoding.UTF8.GetBytes($"/{i}".PadRight(1 << 20, 'x')), null, [], owner: 1, i + 2);
            batch.EndEntry(zxid);
            _log.Add(_log[^1].AsTail().Next(zxid, zxid, batch.Body.ToArray()));
        }
        Assert.Equal(ErrorCode.Ok, (await Write(new CloseSessionOperation(1, null))).Error);
        Assert.Equal((0, 0), (_replica.State.Sessions.Count, _replica.State.EphemeralCount));
        Assert.All(_log, static row => Assert.InRange(row.Body.Length, 1, LogRow.MaxBodyLength));
    }

    [Fact]
    public async Task Silo_above_its_memory_limit_stops_the_growth_by_its_clients()
    {
        (_pipeline.HasRoomToGrow, _holdsMessages) = (false, true);
        var write = Write(Create("/client"), new Caller(0, 0, []));
        // The leader has room.
        (_pipeline.HasRoomToGrow, _holdsMessages) = (true, false);
        Run();
        Assert.Equal(ErrorCode.SystemError, (await write).Error);
    }

    [Fact]
    public async Task Writer_waits_for_an_election_at_the_end_of_its_epoch()
    {
        using var batch = new BatchWriter();
        long last = Zxid.FirstOf(2) - 2;
        batch.BeginEntry(new EntryHeader(last, 0, 0, 0));
        batch.WriteNothing();
        batch.EndEntry(last);
        _log.Add(_log[^1].AsTail().Next(last, last, batch.Body.ToArray()));
        Task<WriteReply>[] writes = [Write(Create("/a")), Write(Create("/b"))];
        Assert.Equal(2, _log.Count);

        _log.Add(RowEntry.BeginEpoch(_log[^1].AsTail(), 2, DateTimeOffset.UnixEpoch).Row);
        Run();
        Assert.Equal([Zxid.FirstOf(2) + 1, Zxid.FirstOf(2) + 2], (await Task.WhenAll(writes)).Select(static reply => reply.Zxid));
    }

    [Fact]
    public void Changed_messages_and_rows_are_read_or_rejected_as_malformed()
    {
        var (random, caller) = (new Random(1), new Caller(1, 2, [new Identity("ip", "::1")]));
        byte[] path = [(byte)'/'];
        WriteOperation[] operations =
        [
            new CreateOperation(path, [1], [Acl.Open, new Acl(0, new Identity("x", null!))], 5, true) { TimeToLive = 1 },
            new MultiOperation([new CheckOperation(path, 1) { Czxid = 2 }, new DeleteOperation(WriteOperation.NullPath, 1)]),
            new SetDataOperation(path, null, 1), new SetAclOperation(path, [], 1), new DeleteTreeOperation(path, 1),
            new OpenSessionOperation(1, [2], 3, Guid.Empty), new AttachSessionOperation(1, [2], 3, Guid.Empty) { Seen = 4 },
            new CloseSessionOperation(1, 2), new TakeNumbersOperation("c", 1), new RemoveUnusedOperation(path, 1),
            new RaiseFormatLevelOperation(1),
        ];
        _pipeline.Submit([.. operations.Select(each => new PendingWrite(caller, each, null) { Once = new OnceNumber(2, 1) })]);
        _holdsMessages = true;
        Run();
        byte[] message = _forwarded[^1];
        var requests = ForwardMessage.Decode(message).Requests;
        Assert.Equal(operations.Length, requests.Count);
        foreach (var request in requests)
            Assert.Equal(
                request.ToArray(), ForwardedWrite.Encode([new RequestCodec().Read(request.Span)])[0].Encoded.Span.ToArray());
        _holdsMessages = false;
        Run();

        int rejected = 0;
        for (int i = 0; i < 20_000; i++)
        {
            byte[] bytes = i % 2 == 0 ? [.. message] : _log[^1].Body.ToArray();
            bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            var failure = Record.Exception(() => Read(bytes[..(random.Next(8) == 0 ? random.Next(bytes.Length) : ^0)], i % 2 == 0));
            Assert.True(failure is null or MalformedRecordException, $"{Convert.ToHexString(bytes)}: {failure}");
            rejected += failure is null ? 0 : 1;
        }
        Assert.InRange(rejected, 1_000, 19_000);

        static void Read(byte[] bytes, bool isMessage)
        {
            if (isMessage)
            {
                ForwardMessage.Decode(bytes).Requests.ForEach(static request => new RequestCodec().Read(request.Span));
                return;
            }
            var entries = new BatchReader(bytes);
            for (var decisions = new DecisionReader(entries.Decisions); decisions.TryRead(out _) || entries.TryRead(out _);)
                continue;
        }
    }

    public void Dispose()
    {
        _step.Dispose();
        _pipeline.Dispose();
        _meters.Dispose();
    }

    TimeSpan ILeaderLink.RequestTimeout => TimeSpan.FromSeconds(5);

    void ILeaderLink.Attach(Action wake) => throw new NotSupportedException();

    void ILeaderLink.Detach() => throw new NotSupportedException();

    PollResult ILeaderLink.Poll(LogTail applied)
    {
        int term = Zxid.EpochOf(_log[^1].LastZxid);
        byte[][] received = _holdsMessages ? [] : [.. _forwarded];
        _forwarded.RemoveRange(0, received.Length);
        return new PollResult(
            new LogRange(_log[(int)applied.Position..(_commit ?? _log.Count)], true), new LeaderRoute(term, 0),
            new LeaderNews(term, _log[^1].AsTail(), received));
    }

    void IRequestLink.Forward(long term, byte[] requests) => _forwarded.Add(requests);

    Dictionary<Guid, long> ILeaderLink.ReadNextNumbers() => [];

    bool ILeaderLink.IsRowDue() => true;

    bool IAppendLink.TryAppend(LogRow row, LogTail previous)
    {
        Assert.Equal(_log[^1].AsTail(), previous);
        Assert.Equal(previous.Next(row.FirstZxid, row.LastZxid, row.Body).Checksum, row.Checksum);
        if (row.Position == _rejectedPosition)
        {
            _rejectedPosition = null;
            return false;
        }
        _log.Add(row);
        return true;
    }

    private static CreateOperation Create(string path) => new(Encoding.UTF8.GetBytes(path), null, [Acl.Open], 0, false);

    private Task<WriteReply> Write(WriteOperation operation, Caller? caller = null)
    {
        var reply = _writer.WriteAsync(caller ?? Caller.Service, operation);
        Run();
        return Wait.ForAsync(reply);
    }

    // A step forwards, the next one appends, and the third applies. A refused row takes further ones.
    private void Run()
    {
        for (int step = 0; step < 10; step++)
            _step.Run();
    }

    private sealed class FailingListener : IQuotaListener
    {
        public void LimitExceeded(ReadOnlySpan<byte> path, QuotaLimitKind kind, long usage, long limit) =>
            throw new InsufficientMemoryException();
    }

    private sealed class RecordedWrite(Caller caller, WriteOperation operation) : WriteRequest(caller, operation, cxid: 1)
    {
        public List<string> Outcomes { get; } = [];

        public long Zxid { get; private set; }

        public override void Complete(in WriteOutcome outcome)
        {
            Zxid = outcome.Zxid;
            Outcomes.Add(outcome.IsUnknown ? "unknown" : $"{outcome.Error}");
        }

        public override void CompleteLate(in WriteOutcome outcome) => Outcomes.Add($"late {outcome.Error}");
    }
}

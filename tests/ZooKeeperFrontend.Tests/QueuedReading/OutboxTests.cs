using System.Buffers;
using System.Diagnostics;
using System.IO.Pipelines;
using Coordination.Engine;
using Coordination.Engine.Requests;
using Coordination.Server;
using Coordination.Server.Memory;
using Coordination.ZooKeeperFrontend.Activity;
using Coordination.ZooKeeperFrontend.Connections;
using Coordination.ZooKeeperFrontend.Requests;
using Coordination.ZooKeeperFrontend.Sharing;
using Coordination.ZooKeeperFrontend.Tests.Wire;
using ErrorCode = Coordination.Protocol.ErrorCode;
using OperationCode = Coordination.Protocol.OperationCode;

namespace Coordination.ZooKeeperFrontend.Tests.QueuedReading;

/// <summary>An outbox whose client receives one buffer at a time.</summary>
public sealed class OutboxTests : IAsyncLifetime
{
    private const int RetainedBytes = 1000;

    private readonly Pipe _pipe = new(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
    private readonly TaskCompletionSource _aborted = new();
    private readonly TimeSliceScheduler _slices = new();
    private readonly Replica _replica = new(Guid.NewGuid(), CoordinationState.Genesis(), default);
    private MemoryBudget _memory = null!;
    private Outbox _outbox = null!;
    private int _encoded;

    public ValueTask InitializeAsync()
    {
        _memory = new MemoryBudget(new MemoryLimits(Heap: 1 << 30), _replica);
        var output = new ClientOutput(_pipe.Writer, socket: null);
        _outbox = new Outbox(output, _aborted.SetResult, _replica.State.Watches.Events, _memory, _slices);
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync()
    {
        _slices.Dispose();
        return _pipe.Reader.CompleteAsync();
    }

    [Fact]
    public async Task Deferred_responses_are_encoded_in_order_as_the_client_reads()
    {
        for (int xid = 1; xid <= 3; xid++)
            Defer(xid, () => Assert.False(_outbox.Gate.IsHeldByCurrentThread));
        ResponseFrame.Write(_outbox.Buffer, 4, 0, ErrorCode.Ok);
        _outbox.Flush();
        for (int xid = 1; xid <= 4; xid++)
        {
            var input = await Wait.ForAsync(_pipe.Reader.ReadAsync().AsTask());
            Assert.Equal(xid, WireReply.Read(input.Buffer.Slice(sizeof(int)).ToArray()).Xid);
            Assert.Equal(Math.Min(xid, 3), _encoded);
            Assert.Equal((3 - _encoded) * RetainedBytes, _outbox.Retained);
            var progress = _outbox.WaitForProgressAsync();
            Assert.False(progress.IsCompleted);
            _pipe.Reader.AdvanceTo(input.Buffer.End);
            await Wait.ForAsync(progress);
        }
        await _outbox.DisposeAsync();
    }

    [Fact]
    public async Task Large_value_needs_one_chunk_and_counts_after_the_tree_has_dropped_it()
    {
        byte[] value = new byte[900_000];
        new Random(1).NextBytes(value);
        ResponseFrame.Begin(_outbox.Buffer, 1, 0, ErrorCode.Ok);
        _outbox.Defer(new DataResponse(new SharedValue(value, Node: null), default));
        _outbox.Flush();
        _memory.Values.Refresh();
        Assert.Equal((value.Length, value.Length), (_memory.Used, _outbox.MeasureBacklog()));

        var received = new List<byte>();
        while (received.Count < value.Length + 92)
        {
            var input = await Wait.ForAsync(_pipe.Reader.ReadAsync().AsTask());
            Assert.InRange(input.Buffer.Length, 1, 64 * 1024);
            received.AddRange(input.Buffer.ToArray());
            _pipe.Reader.AdvanceTo(input.Buffer.End);
        }

        Assert.Equal(received.Count - sizeof(int), new Protocol.JuteReader([.. received]).ReadInt());
        Assert.Equal(value, received[24..^68]);
        Assert.Equal(0, _memory.Used);
    }

    [Fact]
    public void Closed_outbox_drops_its_snapshots()
    {
        Defer(1, static () => { });
        _outbox.Close();
        _outbox.Flush();
        Assert.Equal((0, 0L, false), (_outbox.Unsent, _outbox.Retained, _outbox.HasDeferred));
    }

    [Fact]
    public async Task Failure_to_encode_ends_the_connection()
    {
        Defer(1, static () => throw new InsufficientMemoryException());
        _outbox.Flush();
        await Wait.ForAsync(_aborted.Task);
        await Assert.ThrowsAsync<InsufficientMemoryException>(() => _outbox.DisposeAsync().AsTask());
        Assert.False(_pipe.Reader.TryRead(out _));
    }

    [Theory]
    [InlineData(ErrorCode.ConnectionLoss)]
    [InlineData(ErrorCode.SessionMoved)]
    [InlineData(ErrorCode.SessionExpired)]
    public void Reads_fail_after_a_write_that_ends_the_connection(ErrorCode error)
    {
        var (_, reads, writes) = CreateConnection();
        long now = Stopwatch.GetTimestamp();
        var write = new ConnectionWrite(writes, Caller.Service, new DeleteOperation([], -1), new(1, OperationCode.Delete), now);
        Assert.True(reads.TryAdd(write, Frames.GetChildren(2, "/", watch: true).AsSpan(sizeof(int)), now));
        write.Complete(new WriteOutcome { Error = error, Zxid = 0 });
        var response = WireReply.Read(_outbox.Buffer.WrittenSpan[^16..].ToArray());
        Assert.Equal((2, (int)error), (response.Xid, (int)response.Error));
    }

    [Fact]
    public async Task Write_that_a_stopped_pipeline_rejects_overtakes_no_earlier_write()
    {
        var (channel, _, writes) = CreateConnection();
        channel.WritesSubmitted(2);
        var second = new ConnectionWrite(
            writes, Caller.Service, new DeleteOperation([], -1), new(2, OperationCode.Delete), Stopwatch.GetTimestamp());

        second.Complete(new WriteOutcome { Error = ErrorCode.ConnectionLoss, Zxid = 0 });
        _outbox.Flush();

        Assert.False(_pipe.Reader.TryRead(out _));
        await Wait.ForAsync(_aborted.Task);
    }

    private (ClientChannel Channel, QueuedReads Reads, ConnectionWrites Writes) CreateConnection()
    {
        var (options, statistics) = (new FrontendOptions(), new ServerStatistics());
        var time = TimeProvider.System;
        var replica = _replica;
        var activity = new ConnectionActivity(new(replica, _memory, time), new(options.Authentication, Caller.Service), null);
        var channel = new ClientChannel(
            null!, _pipe.Reader, _outbox, _aborted.SetResult, null, new(), activity, replica, null!, options, statistics, null!,
            new SharedCapacity(_slices, null!, _memory, null!, null!, null!, null!, time));
        // Nothing is there that could answer from the state.
        var reads = new QueuedReads(channel, reads: null!, replica, options);
        var writes = new ConnectionWrites(channel, null!, reads, null!, new(options), options, statistics, audit: null);
        return (channel, reads, writes);
    }

    private void Defer(int xid, Action encoding)
    {
        ResponseFrame.Begin(_outbox.Buffer, xid, 0, ErrorCode.Ok);
        _outbox.Defer(new Response(() =>
        {
            encoding();
            _encoded++;
        }));
    }

    private sealed class Response(Action encode) : DeferredResponse(OutboxTests.RetainedBytes)
    {
        protected override List<ResponsePart> CreateParts() => [BytesPart.Encode(_ => encode())];
    }
}

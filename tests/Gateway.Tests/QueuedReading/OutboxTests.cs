using System.Buffers;
using System.Diagnostics;
using System.IO.Pipelines;
using Coordination.Engine;
using Coordination.Engine.Requests;
using Coordination.Gateway.Activity;
using Coordination.Gateway.Connections;
using Coordination.Gateway.Requests;
using Coordination.Gateway.Sharing;
using Coordination.Gateway.Tests.Wire;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Memory;
using ErrorCode = Coordination.Protocol.ErrorCode;
using OperationCode = Coordination.Protocol.OperationCode;

namespace Coordination.Gateway.Tests.QueuedReading;

/// <summary>An outbox whose client receives one buffer at a time.</summary>
public sealed class OutboxTests : IAsyncLifetime
{
    private const int RetainedBytes = 1000;

    private readonly Pipe _pipe = new(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
    private readonly TaskCompletionSource _aborted = new();
    private readonly TurnScheduler _turns = new();
    private Outbox _outbox = null!;
    private int _encoded;

    public Task InitializeAsync()
    {
        _outbox = new Outbox(_pipe.Writer, socket: null, _aborted.SetResult, _turns);
        return Task.CompletedTask;
    }

    public Task DisposeAsync()
    {
        _turns.Dispose();
        return _pipe.Reader.CompleteAsync().AsTask();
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
        var (options, statistics) = (new GatewayOptions(), new ServerStatistics());
        var time = TimeProvider.System;
        var replica = new Replica(Guid.NewGuid(), CoordinationState.Genesis(), default);
        var activity = new ConnectionActivity(new(replica, TimeProvider.System), new(options.Authentication, Caller.Service), null);
        var channel = new ClientChannel(
            null!, _pipe.Reader, _outbox, _aborted.SetResult, null, new(), activity, replica, null!, options, statistics, null!,
            new SharedCapacity(_turns, null!, new MemoryBudget(1 << 30, time), null!, null!, null!, null!, time));
        // Nothing is there that could answer from the state.
        var reads = new QueuedReads(channel, reads: null!, replica, options);
        var writes = new ConnectionWrites(channel, null!, reads, null!, new(options), options, statistics, audit: null);
        return (channel, reads, writes);
    }

    private void Defer(int xid, Action encoding) =>
        _outbox.Defer(new Response(ResponseFrame.Begin(_outbox.Buffer, xid, 0, ErrorCode.Ok), () =>
        {
            encoding();
            _encoded++;
        }));

    private sealed class Response(int start, Action encode) : DeferredResponse(start, OutboxTests.RetainedBytes)
    {
        protected override void WriteRecord(JuteBuffer buffer) => encode();
    }
}

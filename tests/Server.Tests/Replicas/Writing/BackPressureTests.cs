using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;

namespace Coordination.Server.Tests.Replicas.Writing;

/// <summary>The limits of the pipeline while the log is slow.</summary>
public sealed class BackPressureTests : IAsyncLifetime
{
    private const int MaxRequests = 16 * 1024;
    private const int MostBytes = 64 << 20;
    private const int DataLength = 8 * 1024;

    private readonly FaultyLog _log = new(new MemoryLog());
    private WriterInProcess _writer = null!;

    public async ValueTask InitializeAsync()
    {
        _writer = WriterInProcess.Start(_log);
        await _writer.WriteAsync(Writes.Create("/a"));
        await NothingIsInFlightAsync();
    }

    public async ValueTask DisposeAsync() => await _writer.DisposeAsync();

    [Fact]
    public async Task Pipeline_limits_requests_in_flight()
    {
        var held = _log.Hold();
        var set = Writes.Set("/a", "x");
        for (int i = 0; i < MaxRequests - 1; i++)
            _writer.Submit(set);
        Assert.True(_writer.Pipeline.HasRoom);
        Assert.True(_writer.Pipeline.WaitForRoomAsync(default).IsCompleted);

        var last = _writer.Submit(set);
        Assert.False(_writer.Pipeline.HasRoom);
        Assert.Equal(MaxRequests, _writer.Pipeline.RequestsInFlight);
        var room = _writer.Pipeline.WaitForRoomAsync(default);
        using var impatient = new CancellationTokenSource();
        var cancelled = _writer.Pipeline.WaitForRoomAsync(impatient.Token);
        await Wait.AssertPendingAsync(room);
        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);

        held.Release();
        await Wait.ForAsync(room);
        await Wait.ForAsync(last.Reply);
        await NothingIsInFlightAsync();
        Assert.True(_writer.Pipeline.HasRoom);
        Assert.Equal(MaxRequests + 1, _writer.Completed.Count);
        Assert.All(_writer.Completed, write => Assert.Equal(ErrorCode.Ok, write.Reply.Result.Error));
    }

    [Fact]
    public async Task WriteAsync_waits_for_capacity()
    {
        var held = _log.Hold();
        var set = Writes.Set("/a", "x");
        for (int i = 0; i < MaxRequests; i++)
            _writer.Submit(set);
        var writer = _writer.Writer;
        var waiting = Enumerable.Range(0, 100).Select(_ => writer.WriteAsync(Caller.Service, set)).ToArray();
        await Wait.AssertPendingAsync(waiting);
        Assert.Equal(MaxRequests, _writer.Pipeline.RequestsInFlight);

        held.Release();
        Assert.All(await Wait.ForAsync(Task.WhenAll(waiting)), reply => Assert.Equal(ErrorCode.Ok, reply.Error));
    }

    [Trait("Length", "long")]
    [Fact]
    public async Task Pipeline_limits_bytes_in_flight()
    {
        int first = await FillAsync();
        Assert.InRange(first, MostBytes / DataLength * 9 / 10, MostBytes / DataLength);
        for (int i = 0; i < 4000; i++)
            await _writer.WriteAsync(Writes.Set("/a", "x"));
        // The overhead per row makes a difference of one, depending on when the first batch was taken.
        Assert.InRange(await FillAsync(), first - 1, first + 1);
    }

    [Fact]
    public async Task Failed_writes_free_capacity()
    {
        _log.Fail(AppendFault.Unavailable);
        var held = _log.Hold();
        var set = Writes.Set("/a", "x");
        for (int i = 0; i < MaxRequests; i++)
            _writer.Submit(set);
        var room = _writer.Pipeline.WaitForRoomAsync(default);
        held.Release();
        await Wait.ForAsync(room);
        await _writer.WriteAsync(set);
        await NothingIsInFlightAsync();
        Assert.True(_writer.Pipeline.HasRoom);
    }

    // Requests are completed before their capacity is free.
    private Task NothingIsInFlightAsync() =>
        Wait.UntilAsync(() => _writer.Pipeline.RequestsInFlight == 0, "nothing is in flight");

    /// <summary>Counts the writes that are accepted while nothing is committed.</summary>
    private async Task<int> FillAsync()
    {
        await NothingIsInFlightAsync();
        var held = _log.Hold();
        var set = Writes.Set("/a", new byte[DataLength]);
        int count = 0;
        while (_writer.Pipeline.HasRoom)
        {
            _writer.Submit(set);
            count++;
        }
        held.Release();
        await _writer.WriteAsync(Writes.Set("/a", "x"));
        return count;
    }
}

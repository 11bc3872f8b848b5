using System.Buffers;
using System.Text;
using Coordination.Grains;
using Coordination.Grains.Connections;
using Coordination.Grains.Messages;
using Coordination.Server.Tests.Hosting;

namespace Coordination.Server.Tests.Connections;

/// <summary>Connections through grains: order and limits of chunks, and the end of the connection.</summary>
public sealed class ConnectionGrainTests : IAsyncLifetime
{
    // With one more, the call would time out by the clock of the test.
    private const int MaxTicksOfACall = 3;

    private static readonly TimeSpan _tick = TimeSpan.FromSeconds(5);

    private readonly TempFolder _folder = new();
    private readonly ManualTimeProvider _time = new();
    private readonly TestConnectionServer _connections = new();
    private SiloInProcess _silo = null!;
    private IConnectionGrain _grain = null!;

    private ConnectionPipe Pipe => _connections.Opened[0];

    public async ValueTask InitializeAsync()
    {
        _silo = await SiloInProcess.StartAsync(_folder.Path, new SiloSettings { Time = _time, Connections = _connections });
        _grain = _silo.Grains.GetGrain<IConnectionGrain>(Guid.NewGuid());
    }

    public async ValueTask DisposeAsync()
    {
        await _silo.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Chunks_are_read_once_and_in_order()
    {
        await SendAsync(1, "a");
        Assert.Equal(ConnectionChunk.Nothing, await SendAsync(4, "d"));
        await SendAsync(3, "c");
        await SendAsync(1, "x");
        await SendAsync(3, "x");
        await SendAsync(2, "b");
        Assert.Equal("abcd", await ReadAsync(4));
    }

    [Fact]
    public async Task Chunk_too_far_ahead_closes_connection()
    {
        await SendAsync(1, "a");
        await SendAsync(33, "z");
        Assert.True((await SendAsync(35, "z")).IsLast);
        await AssertIsGoneAsync();
    }

    [Fact]
    public async Task Oversized_chunk_closes_connection()
    {
        await SendAsync(1, "a");
        Assert.True((await _grain.SendAsync(new ConnectionChunk(2, new byte[ConnectionChunk.MostBytes + 1]))).IsLast);
        await AssertIsGoneAsync();
    }

    [Fact]
    public async Task Output_completes_pending_receive()
    {
        await SendAsync(1, "a");
        var waiting = _grain.ReceiveAsync(1);
        await Wait.AssertPendingAsync(waiting);
        await Pipe.Output.WriteAsync("one"u8.ToArray());
        Assert.Equal((1, "one"), Text(await Wait.ForAsync(waiting)));
        await Pipe.Output.WriteAsync("two"u8.ToArray());
        Assert.Equal((2, "two"), Text(await SendAsync(2, "b")));
        // A repeated call must not take a chunk, because the client ignores its response.
        await Pipe.Output.WriteAsync("three"u8.ToArray());
        Assert.Equal(ConnectionChunk.Nothing, await SendAsync(2, "b"));
        Assert.Equal(ConnectionChunk.Nothing, await _grain.ReceiveAsync(1));
        Assert.Equal((3, "three"), Text(await _grain.ReceiveAsync(2)));
    }

    [Fact]
    public async Task Immediate_response_is_returned_by_send()
    {
        await SendAsync(1, "a");
        await ReadAsync(1);
        var waiting = _grain.ReceiveAsync(1);
        var echoing = EchoAsync();
        Assert.Equal((1, "b"), Text(await SendAsync(2, "b")));
        await Wait.AssertPendingAsync(waiting);
        await Wait.ForAsync(echoing);
        Pipe.End();
        Assert.True((await Wait.ForAsync(waiting)).IsLast);
    }

    [Fact]
    public async Task Server_waits_when_client_does_not_receive()
    {
        await SendAsync(1, "a");
        byte[] all = new byte[3 * ConnectionChunk.MostBytes];
        Random.Shared.NextBytes(all);
        var writing = Pipe.Output.WriteAsync(all).AsTask();
        var fetched = new List<byte>();
        for (int i = 1; i <= 3; i++)
        {
            Assert.Equal(i > 2, writing.IsCompleted);
            fetched.AddRange((await _grain.ReceiveAsync(i)).Bytes!);
        }
        Assert.Equal(all, fetched);
        Assert.False((await Wait.ForAsync(writing)).IsCompleted);
    }

    [Fact]
    public async Task Waiting_calls_carry_a_megabyte_in_one_round_trip()
    {
        await SendAsync(1, "a");
        var calls = Enumerable.Range(1, ChunkOrder.MaxReceivers).Reverse().Select(number => _grain.ReceiveAsync(number)).ToArray();
        await Wait.AssertPendingAsync(calls);
        byte[] all = new byte[1 << 20];
        Random.Shared.NextBytes(all);

        await Wait.ForAsync(Pipe.Output.WriteAsync(all).AsTask());

        var chunks = await Wait.ForAsync(Task.WhenAll(calls));
        Assert.True(all.SequenceEqual(chunks.OrderBy(static chunk => chunk.Number).SelectMany(static chunk => chunk.Bytes!)));
    }

    [Fact]
    public async Task Client_waits_when_server_does_not_read()
    {
        await SendAsync(1, "a");
        await _grain.SendAsync(new ConnectionChunk(2, new byte[60_000]));
        var full = _grain.SendAsync(new ConnectionChunk(3, new byte[60_000]));
        var behind = _grain.SendAsync(new ConnectionChunk(4, new byte[60_000]));
        await Wait.AssertPendingAsync(full, behind);
        Assert.Equal(180_001, (await ReadAsync(180_001)).Length);
        await Wait.ForAsync(Task.WhenAll(full, behind));
    }

    [Fact]
    public async Task Pending_receive_returns_empty_after_timeout()
    {
        await SendAsync(1, "a");
        var waiting = _grain.ReceiveAsync(1);
        await PassTickAsync();
        await Wait.AssertPendingAsync(waiting);
        await PassTickAsync();
        Assert.Equal(ConnectionChunk.Nothing, await Wait.ForAsync(waiting));
    }

    [Fact]
    public async Task Connection_of_silent_client_is_closed()
    {
        await SendAsync(1, "a");
        await ReadAsync(1);
        var reading = Pipe.Input.ReadAsync().AsTask();
        await Wait.UntilAsync(
            () =>
            {
                _time.Advance(_tick);
                return reading.IsCompleted;
            },
            "the connection ends");
        Assert.True((await reading).IsCanceled);
        await AssertIsGoneAsync();
    }

    [Fact]
    public async Task Connection_with_pending_receive_stays_open()
    {
        await SendAsync(1, "a");
        for (int i = 1; i < 20; i++)
        {
            var waiting = _grain.ReceiveAsync(i);
            for (int ticks = 0; ticks < MaxTicksOfACall && !waiting.IsCompleted; ticks++)
                await PassTickAsync();
            Assert.Equal(ConnectionChunk.Nothing, await Wait.ForAsync(waiting));
        }
        Assert.Single(_connections.Opened);
    }

    [Fact]
    public async Task Chunks_sent_before_close_are_still_read()
    {
        await SendAsync(1, "a");
        await _grain.CloseAsync();
        var read = await Wait.ForAsync(Pipe.Input.ReadAtLeastAsync(2).AsTask());
        Assert.True(read.IsCompleted);
        Assert.Equal("a"u8.ToArray(), read.Buffer.ToArray());
        Assert.True((await Pipe.Output.WriteAsync("nobody"u8.ToArray())).IsCompleted);
    }

    [Fact]
    public async Task Last_chunk_is_marked()
    {
        await SendAsync(1, "a");
        await Pipe.Output.WriteAsync("bye"u8.ToArray());
        Pipe.End();
        var last = await _grain.ReceiveAsync(1);
        Assert.True(last.IsLast);
        Assert.Equal((1, "bye"), Text(last));
        await AssertIsGoneAsync();
    }

    [Fact]
    public async Task Unknown_connection_is_reported_as_gone()
    {
        Assert.Equal(ConnectionChunk.Gone, await _grain.ReceiveAsync(1));
        Assert.Equal(ConnectionChunk.Gone, await SendAsync(2, "b"));
        Assert.Empty(_connections.Opened);
    }

    private static (long Number, string Text) Text(ConnectionChunk chunk) => (chunk.Number, Encoding.UTF8.GetString(chunk.Bytes!));

    private Task<ConnectionChunk> SendAsync(long number, string text) =>
        Wait.ForAsync(_grain.SendAsync(new ConnectionChunk(number, Encoding.UTF8.GetBytes(text))));

    private async Task<string> ReadAsync(int length)
    {
        var read = await Wait.ForAsync(Pipe.Input.ReadAtLeastAsync(length).AsTask());
        string text = Encoding.UTF8.GetString(read.Buffer);
        Pipe.Input.AdvanceTo(read.Buffer.End);
        return text;
    }

    private async Task EchoAsync()
    {
        var read = await Pipe.Input.ReadAsync().ConfigureAwait(false);
        byte[] bytes = read.Buffer.ToArray();
        Pipe.Input.AdvanceTo(read.Buffer.End);
        await Pipe.Output.WriteAsync(bytes).ConfigureAwait(false);
    }

    // Waits for the previous tick, because otherwise the clock of the test could reach the timeout of a call on a busy machine.
    private async Task PassTickAsync()
    {
        await Wait.UntilAsync(() => _time.IsAnySetTo(_tick), "the tick is set");
        _time.Advance(_tick);
    }

    // The old activation may still be deactivating; the next one does not know the connection.
    private Task AssertIsGoneAsync()
    {
        int number = 1000;
        return Wait.UntilAsync(async () => await _grain.ReceiveAsync(number++) == ConnectionChunk.Gone);
    }
}

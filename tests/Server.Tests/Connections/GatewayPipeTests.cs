using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Coordination.Engine;
using Coordination.Grains.GatewayPort;
using Coordination.Server.Memory;
using Orleans.Runtime;
using Orleans.Serialization.Buffers;

namespace Coordination.Server.Tests.Connections;

/// <summary>What Orleans reads of the bytes that a client sends to its gateway.</summary>
public sealed class GatewayPipeTests
{
    private static readonly byte[] s_introduction = [4, 0, 0, 0, 1, 2, 3, 4];

    private readonly Pipe _fromClient = new(new PipeOptions(pauseWriterThreshold: 0));
    private readonly Pipe _toClient = new();
    private readonly GatewayPipe _pipe;
    private readonly ManualTimeProvider _time = new();
    private readonly ResponseWindow _window;
    private readonly MemoryBudget _memory =
        new(new MemoryLimits(Heap: 768 << 20), new Replica(Guid.NewGuid(), CoordinationState.Genesis(), default));

    public GatewayPipeTests()
    {
        _window = new ResponseWindow(_toClient.Writer, _time, _memory, "client", abort: () => _toClient.Reader.Complete());
        _pipe = new GatewayPipe(_fromClient.Reader, _window, CreateRewriter());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(700)]
    [InlineData(100_000)]
    public async Task Sender_gets_the_real_address_however_the_bytes_arrive(int partLength)
    {
        string target = $"znode/{new string('x', 2000)}";
        byte[] sent = [.. s_introduction, .. Message("sys.client/a", target), .. Message("sys.client/a+silo+10.9.9.9+CN=admin")];
        var reading = ReadAllAsync();

        foreach (byte[] part in sent.Chunk(partLength))
        {
            await _fromClient.Writer.WriteAsync(part);
            await Task.Yield();
        }
        await _fromClient.Writer.CompleteAsync();

        const string sender = "sys.client/a+silo+10.0.0.1+CN=a+b";
        Assert.Equal((byte[])[.. s_introduction, .. Message(sender, target), .. Message(sender)], await reading);
        Assert.Equal([new("ip", "10.0.0.1"), new("x509", "CN=a+b")], CallingClient.PeerOf(GrainId.Parse(sender)));
    }

    [Theory]
    [InlineData("znode/a", 1, "no Orleans client")]
    [InlineData("sys.svc.catalog/a", 1, "no Orleans client")]
    [InlineData("sys.client/hosted-a", 1, "that of a silo")]
    [InlineData("sys.client/b", 1, "changed its name")]
    [InlineData("sys.client/a", 2, "between silos")]
    public async Task Message_of_another_sender_ends_the_connection(string sender, byte direction, string expected)
    {
        await _fromClient.Writer.WriteAsync(
            (byte[])[.. s_introduction, .. Message("sys.client/a"), .. Message(sender, "sys.svc.catalog/a", direction)]);

        Assert.Contains(expected, (await Assert.ThrowsAsync<InvalidDataException>(ReadAllAsync)).Message);
    }

    [Fact]
    public async Task Excessive_length_is_reported_with_its_limit()
    {
        await _fromClient.Writer.WriteAsync((byte[])[.. s_introduction, 1, 0, 0, 0, .. BitConverter.GetBytes(2_000_000_000)]);

        var failure = await Assert.ThrowsAsync<InvalidDataException>(ReadAllAsync);

        Assert.EndsWith("has 2000000000 bytes; the limit is 1073741823", failure.Message);
    }

    [Fact]
    public async Task Calls_are_read_in_slices_and_not_while_responses_wait()
    {
        int length = Message("sys.client/a+silo+10.0.0.1+CN=a+b").Length;
        await _fromClient.Writer.WriteAsync(
            (byte[])[.. s_introduction, .. Enumerable.Range(0, 100).SelectMany(static _ => Message("sys.client/a"))]);
        var slice = (await _pipe.ReadAsync()).Buffer;
        Assert.Equal(s_introduction.Length + (GatewayPipe.MessagesPerSlice * length), slice.Length);
        _pipe.AdvanceTo(slice.End);

        var responding = _pipe.Output.WriteAsync(new byte[100_000]).AsTask();
        var reading = _pipe.ReadAsync().AsTask();
        await Wait.AssertPendingAsync(responding, reading);
        _toClient.Reader.AdvanceTo((await _toClient.Reader.ReadAsync()).Buffer.End);

        Assert.Equal(length, (await Wait.ForAsync(reading)).Buffer.Length);
    }

    [Fact]
    public async Task Large_reads_wait_in_order_until_the_client_has_taken_earlier_responses()
    {
        var reads = Enumerable.Range(0, 3).Select(_ => _window.ReserveAsync(ResponseWindow.Size)).ToArray();
        var responding = _window.WriteAsync(new byte[ResponseWindow.Size]);
        _time.Advance(ResponseWindow.MaxWait / 2);
        Assert.Equal([true, false, false], reads.Select(static read => read.IsCompleted));

        _toClient.Reader.AdvanceTo((await _toClient.Reader.ReadAsync()).Buffer.End);
        await responding;
        Assert.Equal([true, true, false], reads.Select(static read => read.IsCompleted));

        // The second response never comes.
        _time.Advance(ResponseWindow.MaxIdle);
        Assert.All(await Wait.ForAsync(Task.WhenAll(reads)), Assert.True);
    }

    [Fact]
    public async Task Reservation_lasts_while_a_busy_silo_builds_the_response()
    {
        Assert.True(await _window.ReserveAsync(ResponseWindow.Size, isBuiltHere: true));
        var next = _window.ReserveAsync(ResponseWindow.Size, isBuiltHere: true);
        _time.Advance(ResponseWindow.MaxWait / 2);
        Assert.False(next.IsCompleted);

        // The first read fails, so its response never comes.
        _window.EndBuilding();
        _time.Advance(ResponseWindow.MaxIdle);
        Assert.True(await Wait.ForAsync(next));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Reads_of_a_client_that_takes_nothing_are_limited_and_end(bool closes)
    {
        Assert.True(await _window.ReserveAsync(ResponseWindow.Size));
        _ = _window.WriteAsync(new byte[ResponseWindow.Size]).AsTask();
        var reads = Enumerable.Range(0, ResponseWindow.MaxWaiting).Select(_ => _window.ReserveAsync(1)).ToArray();
        Assert.False(await Wait.ForAsync(_window.ReserveAsync(1)));
        Assert.DoesNotContain(reads, static read => read.IsCompleted);

        if (closes)
            _window.Close();
        else
            _time.Advance(ResponseWindow.MaxWait);

        Assert.All(await Wait.ForAsync(Task.WhenAll(reads)), Assert.False);
    }

    [Fact]
    public async Task Windows_of_many_clients_share_the_budget_and_delay_no_other_application()
    {
        var windows = Enumerable.Range(0, 500)
            .Select(_ => new ResponseWindow(new Pipe().Writer, _time, _memory, "flood", static () => { })).ToList();
        var reads = windows.ConvertAll(static window => window.ReserveAsync(1 << 20));
        Assert.InRange(_memory.Used, reads.Count(static read => read.IsCompleted) << 20, _memory.Limit / 3);

        Assert.True(await Wait.ForAsync(_window.ReserveAsync(1 << 20)));

        _window.Close();
        foreach (var (window, read) in windows.Zip(reads))
        {
            Assert.True(await Wait.ForAsync(read));
            window.Close();
        }
        Assert.Equal((0, false), (_memory.Used, _memory.HasWaiters));
    }

    [Fact]
    public void Message_of_a_client_does_not_reach_the_sequencer_of_the_writes()
    {
        var output = new ArrayBufferWriter<byte>();
        byte[] message = Message("sys.client/a", $"{Grains.WriteSequencerGrain.TypeName}/a");
        Assert.Throws<InvalidDataException>(() => CreateRewriter().Rewrite(message, output));
        Assert.Equal(0, output.WrittenCount);
    }

    [Fact]
    public void Damaged_headers_are_rewritten_or_rejected()
    {
        var random = new Random(1);
        for (int i = 0; i < 3000; i++)
        {
            byte[] message = Message("sys.client/a", "sys.svc.manifest/a");
            message[random.Next(message.Length)] = (byte)random.Next(256);
            byte[] start = i % 2 == 0 ? message : message[..random.Next(message.Length)];
            var output = new ArrayBufferWriter<byte>();
            var failure = Record.Exception(() => CreateRewriter().Rewrite(start, output));
            Assert.True(
                failure is null ? output.WrittenSpan.IndexOf("+10.0.0.1+"u8) > 0 : failure is InvalidDataException,
                $"{Convert.ToHexString(start)}: {failure}");
        }
    }

    private static HeaderRewriter CreateRewriter() =>
        new(SiloAddress.New(IPAddress.Loopback, 30_000, 0), "silo+10.0.0.1+CN=a+b", static _ => { });

    private static byte[] Message(string sender, string target = "znode/a", byte direction = 1)
    {
        var header = new ArrayBufferWriter<byte>();
        var writer = Writer.Create(header, null!);
        writer.WriteInt32(direction << 16);
        writer.WriteInt64(7);
        foreach (string part in (string[])[.. sender.Split('/'), .. target.Split('/')])
            IdSpanCodec.WriteRaw(ref writer, IdSpan.Create(part));
        writer.WriteVarUInt32(0);
        writer.WriteVarUInt32(0);
        writer.Commit();
        return [.. BitConverter.GetBytes(header.WrittenCount), .. BitConverter.GetBytes(4), .. header.WrittenSpan, .. "body"u8];
    }

    private async Task<byte[]> ReadAllAsync()
    {
        using var all = new MemoryStream();
        await Wait.ForAsync(_pipe.CopyToAsync(all));
        return all.ToArray();
    }
}

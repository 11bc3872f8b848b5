using System.Buffers.Binary;
using System.Diagnostics;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Limits;

/// <summary>Clients that do not read their responses.</summary>
[Trait("Length", "long")]
public sealed class SlowReaderTests(MeasuredSilo silo) : IClassFixture<MeasuredSilo>
{
    private const long MaxGrowth = 250L << 20;

    private static readonly TimeSpan s_attack = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_maxLatency = TimeSpan.FromSeconds(30);

    [SiloFact(Timeout = 180_000)]
    public async Task Unread_responses_use_bounded_memory()
    {
        await using var client = await silo.ConnectAsync();
        await client.CreateAsync("/unread", new byte[500_000]);
        // 20 GB of responses.
        byte[] reads = [.. Enumerable.Range(0, 40_000).SelectMany(static xid => Frames.GetData(xid, "/unread"))];
        await ExpectBoundedMemoryAsync(client, wire => wire.SendRepeatedlyAsync(reads, reads.Length, s_attack));
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Slow_reader_receives_all_responses_in_order()
    {
        const int Reads = 300;
        await using var client = await silo.ConnectAsync();
        byte[][] data = [[1], new byte[100_000], new byte[999]];
        Random.Shared.NextBytes(data[1]);
        Random.Shared.NextBytes(data[2]);
        for (int i = 0; i < data.Length; i++)
            await client.CreateAsync($"/late-{i}", data[i]);
        using var late = await silo.ConnectWireAsync();
        // First one request at a time, then more responses than the socket's buffer can hold.
        for (int xid = 0; xid < Reads; xid++)
        {
            await late.SendAsync(Frames.GetData(xid, $"/late-{xid % data.Length}"));
            if (xid < 10)
                Expect(await late.ReadReplyAsync(), xid);
        }
        await Task.Delay(500);
        for (int xid = 10; xid < Reads; xid++)
            Expect(await late.ReadReplyAsync(), xid);

        void Expect(WireReply reply, int xid)
        {
            Assert.Equal(xid, reply.Xid);
            byte[] expected = data[xid % data.Length];
            Assert.Equal(expected.Length, BinaryPrimitives.ReadInt32BigEndian(reply.Body));
            Assert.Equal(expected, reply.Body.AsSpan(4, expected.Length));
        }
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Unread_responses_to_reads_after_writes_use_bounded_memory()
    {
        await using var client = await silo.ConnectAsync();
        await client.CreateAsync("/unread-large", new byte[500_000]);
        await client.CreateAsync("/unread-small", null);
        byte[] requests =
        [
            .. Frames.SetData(0, "/unread-small", null),
            .. Enumerable.Range(1, 900).SelectMany(static xid => Frames.GetData(xid, "/unread-large")),
        ];
        await ExpectBoundedMemoryAsync(
            client, wire => wire.SendRepeatedlyAsync(requests, 20L * requests.Length, s_attack));
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Unread_write_responses_use_bounded_memory()
    {
        await using var client = await silo.ConnectAsync();
        string parent = "/" + new string('p', 5000);
        await client.CreateAsync(parent, null);
        byte[] creates =
        [
            .. Enumerable.Range(0, 500).SelectMany(xid =>
                (byte[])[.. Frames.Create(xid, $"{parent}/{xid}"), .. Frames.Delete(xid, $"{parent}/{xid}")]),
        ];
        await ExpectBoundedMemoryAsync(client, wire => wire.SendRepeatedlyAsync(creates, long.MaxValue, s_attack));
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Client_that_does_not_read_events_is_disconnected()
    {
        // More than 64 MB of events.
        const int Znodes = 720;
        await using var client = await silo.ConnectAsync();
        client.KeepAlive(TimeSpan.FromSeconds(1));
        string parent = "/" + new string('e', 100_000);
        await client.CreateAsync(parent, null);
        // The timeout is long, so that the silent client is not disconnected because its session expires.
        using var deaf = await silo.ConnectWireAsync(timeout: 180_000);
        for (int i = 0; i < Znodes; i++)
        {
            await deaf.SendAsync(Frames.Exists(i + 1, $"{parent}/{i}", watch: true));
            Assert.Equal(i + 1, (await deaf.ReadReplyAsync()).Xid);
        }

        for (int i = 0; i < Znodes; i++)
            Assert.True((await client.CreateAsync($"{parent}/{i}", null)).IsOk);
        await silo.Process.ExpectOutputAsync("the client does not read its responses or finish its request");
        byte[] received = await deaf.ReadToEndAsync();
        Assert.InRange(received.Length, 1, (Znodes - 1) * 100_000);
        await client.CloseSessionAsync();
    }

    [SiloFact(Timeout = 60_000)]
    public async Task Session_expires_after_a_reset_with_unread_responses()
    {
        await using var client = await silo.ConnectAsync();
        await client.CreateAsync("/unread-at-reset", new byte[100_000]);
        using var wire = await silo.ConnectWireAsync(timeout: 4000);
        await wire.SendAsync(
        [
            Frames.Create(0, "/owned-at-reset", null, CreateMode.Ephemeral),
            .. Enumerable.Range(1, 200).Select(static xid => Frames.GetData(xid, "/unread-at-reset")),
        ]);
        await Wait.UntilAsync(async () => (await client.ExistsAsync("/owned-at-reset")).IsOk);
        wire.Reset();
        await Wait.UntilAsync(async () => !(await client.ExistsAsync("/owned-at-reset")).IsOk);
        await client.CloseSessionAsync();
    }

    private async Task ExpectBoundedMemoryAsync(RawZooKeeperClient client, Func<WireConnection, Task> attack)
    {
        long before = await silo.ReadMemoryAsync();
        var wires = new List<WireConnection>();
        for (int i = 0; i < 4; i++)
            wires.Add(await silo.ConnectWireAsync());
        try
        {
            // The delay gives the silo time to respond.
            var attacking = Task.WhenAll(wires.Select(attack).Append(Task.Delay(s_attack)));
            var watching = silo.ReadMaxMemoryAsync(attacking);
            // Other clients are not delayed.
            while (!attacking.IsCompleted)
            {
                var asked = Stopwatch.StartNew();
                Assert.True((await client.SetDataAsync("/", [1])).IsOk);
                Assert.True((await client.GetDataAsync("/")).IsOk);
                Assert.True(asked.Elapsed < s_maxLatency, $"{asked.Elapsed.TotalSeconds:0.0} s for two requests");
                await Task.Delay(20);
            }

            await attacking;
            long most = await watching;
            Assert.True(
                most - before < MaxGrowth,
                $"the memory grew from {before >> 20} to {most >> 20} MB");
            await client.CloseSessionAsync();
        }
        finally
        {
            foreach (var wire in wires)
                wire.Dispose();
        }
    }
}

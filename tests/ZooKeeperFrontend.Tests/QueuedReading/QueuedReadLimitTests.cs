using Coordination.ZooKeeperFrontend.Tests.Wire;
using static Coordination.ZooKeeperFrontend.Tests.QueuedReading.ReadFrames;

namespace Coordination.ZooKeeperFrontend.Tests.QueuedReading;

/// <summary>The memory of reads between writes, and clients that read slowly.</summary>
[Trait("Length", "long")]
public sealed class QueuedReadLimitTests(SlowDiskSilo silo) : IClassFixture<SlowDiskSilo>
{
    private const int Megabyte = 1_000_000;

    [SiloFact(Timeout = 180_000)]
    public async Task Client_that_reads_receives_more_than_the_limits()
    {
        const int Pairs = 300;
        using var wire = await silo.ConnectWireAsync();
        await wire.CallAsync(Frames.Create(0, "/grows"));
        await wire.CallAsync(Frames.Create(0, "/other"));
        // The znode is still empty when the first reads are queued.
        byte[] pair = [.. Frames.GetData(1, "/grows"), .. Frames.SetData(2, "/other", null)];
        await wire.SendAsync([Frames.SetData(0, "/grows", new byte[Megabyte]), .. Enumerable.Repeat(pair, Pairs)]);
        await wire.ExpectAsync(0);
        for (int i = 0; i < Pairs; i++)
        {
            Assert.Equal(Megabyte, DataOf(await wire.ExpectAsync(1))!.Length);
            await wire.ExpectAsync(2);
        }
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Writes_wait_while_large_responses_are_unsent()
    {
        const int Reads = 100;
        await using var observer = await silo.ConnectAsync();
        using var wire = await silo.ConnectWireAsync();
        await wire.CallAsync(Frames.Create(0, "/unsent", new byte[Megabyte]));
        await wire.SendAsync([Frames.Create(1, "/first"), .. Enumerable.Repeat(Frames.GetData(2, "/unsent"), Reads)]);
        await wire.ExpectAsync(1);
        await wire.ExpectAsync(2);
        await wire.SendAsync(Frames.Create(3, "/second"));
        for (int i = 1; i < Reads; i++)
        {
            // The buffers of the sockets hold far less than half of the responses.
            if (i == Reads / 2)
                Assert.Equal(ErrorCode.NoNode, (await observer.ExistsAsync("/second")).Error);
            await wire.ExpectAsync(2);
        }
        await wire.ExpectAsync(3);
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Session_lives_while_its_client_receives_queued_responses()
    {
        const int Reads = 120;
        using var wire = await silo.ConnectWireAsync(timeout: 4000);
        await wire.CallAsync(Frames.Create(0, "/slowly", new byte[Megabyte]));
        await wire.SendAsync([Frames.Create(1, "/alive"), .. Enumerable.Repeat(Frames.GetData(2, "/slowly"), Reads)]);
        await wire.ExpectAsync(1);
        await wire.ExpectAsync(2);
        await wire.SendAsync(Frames.Ping());
        // Longer than the timeout and a tick.
        for (int i = 1; i < Reads; i++)
        {
            await Task.Delay(75);
            await wire.ExpectAsync(2);
        }
        await wire.ExpectAsync(Frames.PingXid);
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Number_of_queued_reads_is_limited()
    {
        await using var limited = await SiloProcess.StartAsync(new SiloOptions
        {
            Arguments = ["--global-outstanding-limit", "10"],
            Environment = SlowDiskSilo.SlowDisk(),
        });
        using var wire = await ConnectAsync(limited);
        await wire.SendAsync([Frames.SetData(1, "/", null), .. Enumerable.Repeat(Frames.Ping(), 11), Frames.SetData(2, "/", null)]);
        long first = StatOf(await wire.ExpectAsync(1)).Mtime;
        for (int i = 0; i < 11; i++)
            await wire.ExpectAsync(Frames.PingXid);
        SkipException.ThrowIf(!OperatingSystem.IsLinux(), "needs LD_PRELOAD of Linux");
        Assert.InRange(StatOf(await wire.ExpectAsync(2)).Mtime - first, SlowDiskSilo.FlushMilliseconds, long.MaxValue);
    }

    // Only a znode that is larger than the maximum frame exceeds what its reads have reserved.
    [SiloFact(Timeout = 180_000)]
    public async Task Connection_is_closed_above_the_limit_of_retained_bytes()
    {
        using var folder = new TemporaryDirectory();
        var options = new SiloOptions { DataDirectory = folder.Path };
        await using (var before = await SiloProcess.StartAsync(options with { Arguments = ["--jute-max-buffer", "4000000"] }))
        {
            using var writer = await ConnectAsync(before);
            await writer.CallAsync(Frames.Create(0, "/a", new byte[3 * Megabyte]));
        }
        await using var after = await SiloProcess.StartAsync(options);
        using var wire = await ConnectAsync(after);
        await wire.SendAsync([Frames.SetData(1, "/", null), .. Enumerable.Repeat(Frames.GetData(2, "/a"), 120)]);
        await after.ExpectOutputAsync("the client does not read its responses (over 268435456 bytes)");
        Assert.InRange((await wire.ReadToEndAsync()).Length, 0, 100 * Megabyte);

        // The response is too long, which is found on the thread that applies entries.
        using var second = await ConnectAsync(after);
        await second.SendAsync(
            Frames.SetData(1, "/", null), MultiRead(2, [.. Enumerable.Repeat("/a", 30)]), Frames.SetData(3, "/", null));
        await second.ExpectCloseAsync();
        await after.ExpectOutputAsync("the response to a multiRead exceeds");
        using var third = await ConnectAsync(after);
        await third.CallAsync(Frames.Create(0, "/b"));
    }

    private static async Task<WireConnection> ConnectAsync(SiloProcess process)
    {
        var wire = await WireConnection.OpenAsync(process.ClientEndPoint);
        await wire.SendAsync(Frames.Connect(timeout: 30_000));
        await wire.ReadFrameAsync();
        return wire;
    }
}

using System.Buffers.Binary;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Limits;

/// <summary>Invalid frame lengths.</summary>
[Trait("Length", "long")]
[Collection(LimitSiloCollection.Name)]
public sealed class FrameLengthTests(LimitSilo silo)
{
    // The default of ZooKeeper's jute.maxbuffer.
    private const int MaxFrameLength = 0xfffff;

    [Fact(Timeout = 120_000)]
    public async Task Frame_above_the_maximum_length_closes_only_its_connection()
    {
        await using var other = await silo.ConnectAsync();
        await other.CreateAsync("/longest", null);

        using var wire = await silo.ConnectWireAsync();
        byte[] overhead = Frames.SetData(1, "/longest", []);
        byte[] longest = Frames.SetData(1, "/longest", new byte[MaxFrameLength - (overhead.Length - sizeof(int))]);
        Assert.Equal(MaxFrameLength, BinaryPrimitives.ReadInt32BigEndian(longest));
        await wire.SendAsync(longest, Frames.Exists(2, "/longest"));
        Assert.Equal(ErrorCode.Ok, (await wire.ReadReplyAsync()).Error);
        Assert.Equal(ErrorCode.Ok, (await wire.ReadReplyAsync()).Error);

        byte[] tooLong = Frames.SetData(3, "/longest", new byte[MaxFrameLength + 1 - (overhead.Length - sizeof(int))]);
        Assert.Equal(MaxFrameLength + 1, BinaryPrimitives.ReadInt32BigEndian(tooLong));
        await wire.SendAsync(tooLong[..1000]);
        await wire.ExpectCloseAsync();
        Assert.Equal(1, (await other.ExistsAsync("/longest")).Value.Version);
        await other.CloseSessionAsync();
    }

    [SiloFact(Timeout = 120_000)]
    public async Task Maximum_frame_length_is_configurable()
    {
        await using var own = await SiloProcess.StartAsync(new SiloOptions { Arguments = ["--jute-max-buffer", "2048"] });
        foreach (int length in (int[])[2048, 2049])
        {
            using var wire = await WireConnection.OpenAsync(own.ClientEndPoint);
            byte[] create = Frames.Create(1, "/limited", new byte[length - Frames.Create(1, "/limited", []).Length + sizeof(int)]);
            await wire.SendAsync(Frames.Connect(), create);
            await wire.ReadFrameAsync();
            if (length == 2048)
                Assert.Equal(ErrorCode.Ok, (await wire.ReadReplyAsync()).Error);
            else
                await wire.ExpectCloseAsync();
        }
    }

    [Fact(Timeout = 120_000)]
    public async Task Response_can_exceed_the_maximum_frame_length()
    {
        await using var client = await silo.ConnectAsync();
        await client.CreateAsync("/long-reply", null);
        string longName = new('x', 100_000);
        for (int i = 0; i < 15; i++)
            Assert.True((await client.CreateAsync($"/long-reply/{longName}{i}", null)).IsOk);
        Assert.Equal(15, (await client.GetChildrenAsync("/long-reply")).Value.Count);
        await client.CloseSessionAsync();
    }

    // ZooKeeper closes the connection without answering earlier requests.
    [SiloTheory(Timeout = 120_000)]
    [InlineData(-1)]
    [InlineData(int.MinValue)]
    [InlineData(int.MaxValue)]
    [InlineData(MaxFrameLength + 1)]
    [InlineData(0x41424344)]
    public async Task Invalid_frame_length_closes_only_its_connection(int length)
    {
        await using var other = await silo.ConnectAsync();
        byte[] prefix = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(prefix, length);

        using (var wire = await silo.OpenWireAsync())
        {
            await wire.SendAsync(prefix);
            await wire.ExpectCloseAsync();
        }

        using (var wire = await silo.ConnectWireAsync())
        {
            // Earlier requests are answered.
            await wire.SendAsync(Frames.Create(1, $"/before{length}"), Frames.Exists(2, "/"), prefix);
            Assert.Equal(1, (await wire.ReadReplyAsync()).Xid);
            Assert.Equal(2, (await wire.ReadReplyAsync()).Xid);
            await wire.ExpectCloseAsync();
        }

        Assert.True((await other.ExistsAsync("/")).IsOk);
        await other.CloseSessionAsync();
    }

    [Theory(Timeout = 120_000)]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(7)]
    public async Task Frame_without_a_full_header_closes_the_connection(int length)
    {
        using var wire = await silo.ConnectWireAsync();
        byte[] frame = new byte[sizeof(int) + length];
        BinaryPrimitives.WriteInt32BigEndian(frame, length);
        await wire.SendAsync(frame);
        await wire.ExpectCloseAsync();
    }

    [Theory(Timeout = 120_000)]
    [InlineData(0)]
    [InlineData(3)]
    [InlineData(20)]
    [InlineData(43)]
    public async Task Short_connect_request_closes_the_connection(int length)
    {
        byte[] frame = Frames.Connect()[..(sizeof(int) + length)];
        BinaryPrimitives.WriteInt32BigEndian(frame, length);
        using var wire = await silo.OpenWireAsync();
        await wire.SendAsync(frame);
        await wire.ExpectCloseAsync();
    }

    [Fact(Timeout = 120_000)]
    public async Task Incomplete_frame_is_ignored_and_its_session_survives()
    {
        await using var client = await silo.ConnectAsync();
        await client.CreateAsync("/cut", null, CreateMode.Ephemeral);
        byte[] create = Frames.Create(77, "/cut-off", new byte[1000]);
        client.SendBytes(create[..^1]);
        // Separates the frame from whatever is sent at disconnect.
        await Task.Delay(100);
        client.Disconnect();

        await using var again = await silo.ReattachAsync(client);
        Assert.Equal(ErrorCode.NoNode, (await again.ExistsAsync("/cut-off")).Error);
        Assert.True((await again.ExistsAsync("/cut")).IsOk);
        await again.CloseSessionAsync();

        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(create[..^1]);
        wire.EndSending();
        await wire.ExpectCloseAsync();
    }

    [SiloFact(Timeout = 120_000)]
    public async Task Requests_are_answered_after_the_client_ends_sending()
    {
        for (int round = 0; round < 20; round++)
        {
            using var wire = await silo.OpenWireAsync();
            await wire.SendAsync(
                Frames.Connect(), Frames.Create(1, $"/last-{round}"), Frames.GetChildren(2, "/"), Frames.GetData(3, "/"),
                Frames.SetData(4, $"/last-{round}", null));
            wire.EndSending();
            await wire.ReadFrameAsync();
            for (int xid = 1; xid <= 4; xid++)
                Assert.Equal(xid, (await wire.ReadReplyAsync()).Xid);
            await wire.ExpectCloseAsync();
        }
    }
}

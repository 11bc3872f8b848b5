using System.Buffers.Binary;
using Coordination.Storage.Backups;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Extensions;

/// <summary>The operation backup.</summary>
public sealed class BackupTests(BackupTests.Silo silo) : IClassFixture<BackupTests.Silo>
{
    private const string Superuser = "super:test";

    [Fact(Timeout = 120_000)]
    public async Task Backup_needs_the_superuser()
    {
        using var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(Frames.Auth("digest", "ann:test"), ExtensionFrames.Backup(1, 0));
        await wire.ReadReplyAsync();
        var reply = await wire.ReadReplyAsync();
        Assert.Equal((1, ErrorCode.NoAuth, 0), (reply.Xid, reply.Error, reply.Body.Length));
    }

    [Fact(Timeout = 120_000)]
    public async Task Chunks_are_a_backup_with_the_writes_before_it()
    {
        using var wire = await ConnectAsync();
        byte[] large = new byte[500_000];
        new Random(1).NextBytes(large);
        await wire.SendAsync(Frames.Create(1, "/large", large), ExtensionFrames.Backup(2, 0), ExtensionFrames.Backup(3, 1));
        Assert.Equal(ErrorCode.Ok, (await wire.ReadReplyAsync()).Error);
        using var file = new MemoryStream();
        bool isLast = await ReadChunkAsync(wire, 2, file) | await ReadChunkAsync(wire, 3, file);
        for (int chunk = 2; !isLast; chunk++)
        {
            await wire.SendAsync(ExtensionFrames.Backup(chunk + 2, chunk));
            isLast = await ReadChunkAsync(wire, chunk + 2, file);
        }
        file.Position = 0;
        using var backup = await BackupReader.OpenAsync(file, "test", default);
        bool isThere = false;
        while (await backup.ReadAsync(default) is { } rows)
            isThere |= rows.Znodes.Any(znode => znode.Path.Span.SequenceEqual("/large"u8) && znode.Data!.Value.Span.SequenceEqual(large));
        Assert.True(isThere);
    }

    [Fact(Timeout = 120_000)]
    public async Task Chunk_out_of_order_is_rejected_and_the_backup_can_begin_again()
    {
        using var wire = await ConnectAsync();
        await wire.SendAsync(ExtensionFrames.Backup(1, 1), ExtensionFrames.Backup(2, 0), ExtensionFrames.Backup(3, 2), ExtensionFrames.Backup(4, 0));
        Assert.Equal(ErrorCode.HistoryLost, (await wire.ReadReplyAsync()).Error);
        Assert.Equal(ErrorCode.Ok, (await wire.ReadReplyAsync()).Error);
        Assert.Equal(ErrorCode.HistoryLost, (await wire.ReadReplyAsync()).Error);
        using var file = new MemoryStream();
        await ReadChunkAsync(wire, 4, file);
        // Chunks are empty until the backup has begun to write.
        for (int chunk = 1; file.Length == 0; chunk++)
        {
            await wire.SendAsync(ExtensionFrames.Backup(chunk + 4, chunk));
            await ReadChunkAsync(wire, chunk + 4, file);
        }
        Assert.Equal("CoBackup"u8, file.ToArray().AsSpan(0, 8));
    }

    private static async Task<bool> ReadChunkAsync(WireConnection wire, int xid, MemoryStream file)
    {
        var reply = await wire.ReadReplyAsync();
        Assert.Equal((xid, ErrorCode.Ok), (reply.Xid, reply.Error));
        int length = BinaryPrimitives.ReadInt32BigEndian(reply.Body);
        Assert.Equal(sizeof(int) + length + 1, reply.Body.Length);
        file.Write(reply.Body, sizeof(int), length);
        return reply.Body[^1] != 0;
    }

    private async Task<WireConnection> ConnectAsync()
    {
        var wire = await silo.ConnectWireAsync();
        await wire.SendAsync(Frames.Auth("digest", Superuser));
        Assert.Equal(ErrorCode.Ok, (await wire.ReadReplyAsync()).Error);
        return wire;
    }

    public sealed class Silo() : RunningSilo(new SiloOptions { Arguments = ["--super-digest", "super:D/InIHSb7yEEbrWz8b9l71RjZJU="] });
}

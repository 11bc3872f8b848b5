using Coordination.ZooKeeperFrontend.Tests.Extensions;
using Coordination.ZooKeeperFrontend.Tests.QueuedReading;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Memory;

/// <summary>What the slow reader of a backup makes a silo hold. An export to ZooKeeper sends the same requests.</summary>
internal static class BackupHoldings
{
    // The room for backups in the chart's heap. The changes fit into it once, but not twice.
    private const int Room = 40 << 20;
    private const int BytesOfChanges = 36 << 20;
    private const int OverheadPerChange = 350;
    private const int MaxBackups = 2;

    public static Dictionary<string, Func<MemoryLoad, Task>> All { get; } = new() { ["backups"] = BeginBackupsAsync };

    // A backup keeps the changes that the checkpoint lacks at its beginning. So the checkpoint fails until the first one has
    // begun. The second finds no room, and begins when the checkpoint has advanced.
    private static async Task BeginBackupsAsync(MemoryLoad load)
    {
        int count = BytesOfChanges / (load.Shape.Size + load.Shape.NameLength + OverheadPerChange);
        string[] paths = [.. Enumerable.Range(0, count).Select(load.PathOf)];
        var clients = await load.ConnectEachAsync(static (client, _) => LogInAsync(client));
        long before = await ReadOverheadAsync(load);
        load.Silo.Disk.FillDiskOf(FaultInjection.Checkpoint);
        try
        {
            await load.Writer.CallAsync(Frames.SetData(0, load.Root, null));
            await Wait.UntilAsync(() => load.Silo.Disk.Hits > 0);
            await MemoryLoad.CallAsync(load.Writer, paths.Select(path => Frames.Create(0, path, load.Value)));
            foreach (var (index, client) in clients.Index())
            {
                var expected = index < MaxBackups ? ErrorCode.Ok : (ErrorCode)Protocol.ErrorCode.LimitExceeded;
                await MemoryLoad.CallAsync(client, [ExtensionFrames.Backup(0, 0)], expected);
                if (index == 0)
                    await ReadFirstBytesAsync(client);
            }
        }
        finally
        {
            load.Silo.Disk.Heal();
        }
        await ReadFirstBytesAsync(clients[1]);
        Assert.InRange(await ReadOverheadAsync(load) - before, 0, Room);
        await MemoryLoad.CallAsync(load.Writer, paths.Select(static path => Frames.Delete(0, path)));
    }

    private static Task<long> ReadOverheadAsync(MemoryLoad load) => load.Silo.ReadMetricsAsync("connection_overhead_bytes");

    private static async Task LogInAsync(WireConnection client)
    {
        await client.SendAsync(Frames.Auth("digest", HeapSilo.Superuser));
        Assert.Equal(ErrorCode.Ok, (await client.ReadReplyAsync()).Error);
    }

    private static Task ReadFirstBytesAsync(WireConnection client)
    {
        const int EmptyChunkLength = sizeof(int) + 1;
        int chunk = 0;
        return Wait.UntilAsync(async () =>
        {
            chunk++;
            return (await client.CallAsync(ExtensionFrames.Backup(0, chunk))).Body.Length > EmptyChunkLength;
        });
    }
}

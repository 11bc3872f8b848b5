using Coordination.Gateway.Tests.Extensions;
using Coordination.Gateway.Tests.QueuedReading;
using Coordination.Gateway.Tests.Wire;

namespace Coordination.Gateway.Tests.Memory;

/// <summary>What the slow reader of a backup makes a silo hold. An export to ZooKeeper sends the same requests.</summary>
internal static class BackupHoldings
{
    // With many more changes, a backup would wait for the checkpoint.
    private const int MaxZnodes = 100_000;
    private const int MaxBackups = 2;

    public static Dictionary<string, Func<MemoryLoad, Task>> All { get; } = new() { ["backups"] = BeginBackupsAsync };

    // A backup keeps the changes that the checkpoint lacks at its beginning. So the checkpoint hangs until then.
    private static async Task BeginBackupsAsync(MemoryLoad load)
    {
        string[] paths = [.. Enumerable.Range(0, load.Shape.CountToFill(MaxZnodes)).Select(load.PathOf)];
        var clients = await load.ConnectEachAsync(static (client, _) => LogInAsync(client));
        load.Silo.Disk.Hang(FileCalls.Write, "*/checkpoint.db-wal");
        try
        {
            await load.Writer.CallAsync(Frames.SetData(0, load.Root, null));
            await Wait.UntilAsync(() => load.Silo.Disk.Hits > 0);
            await MemoryLoad.CallAsync(load.Writer, paths.Select(path => Frames.Create(0, path, load.Value)));
            foreach (var (index, client) in clients.Index())
            {
                var expected = index < MaxBackups ? ErrorCode.Ok : (ErrorCode)Protocol.ErrorCode.LimitExceeded;
                await MemoryLoad.CallAsync(client, [ExtensionFrames.Backup(0, 0)], expected);
            }
        }
        finally
        {
            load.Silo.Disk.Heal();
        }
        await Task.WhenAll(clients.Take(MaxBackups).Select(ReadFirstBytesAsync));
        await MemoryLoad.CallAsync(load.Writer, paths.Select(static path => Frames.Delete(0, path)));
    }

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

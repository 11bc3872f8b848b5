using System.Text.Json;
using Coordination.ZooKeeperFrontend.History;
using Coordination.ZooKeeperFrontend.Tests.Extensions;
using Coordination.ZooKeeperFrontend.Tests.QueuedReading;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Memory;

/// <summary>What the client of a connection can make a silo hold.</summary>
/// <remarks>Most rows delete their znodes. Otherwise the tolerance for the tree's account would hide what is not counted.</remarks>
internal static class ConnectionHoldings
{
    private const int MaxStreams = 256;
    private const int MaxRequestLength = 1_000_000;
    private const int MaxUserName = 60_000;
    private const int MaxSampledSessions = 2000;

    public static Dictionary<string, Func<MemoryLoad, Task>> All { get; } = new()
    {
        ["connections"] = OpenConnectionsAsync,
        ["znodes"] = static load => load.CreateAllAsync(),
        ["ephemerals"] = static load => load.ConnectEachAsync((client, index) => MemoryLoad.CallAsync(
            client, ShareOf(load, index).Select(path => Frames.Create(0, path, load.Value, CreateMode.Ephemeral)))),
        ["ACLs"] = CreateWithOwnAclsAsync,
        ["stored responses"] = StoreResponsesAsync,
        ["watches"] = static load => WatchAsync(load, static path => Frames.Exists(0, path, watch: true), ErrorCode.NoNode),
        ["persistent watches"] = static load => WatchAsync(load, static path => Frames.AddWatch(0, path, 1), ErrorCode.Ok),
        ["events"] = static load => WatchChangesAsync(load, Frames.AddWatch(0, load.Root, 1)),
        ["uploads"] = BeginUploadsAsync,
        ["responses"] = static load => ReadDeletedAsync(
            load,
            [Frames.SetData(0, load.Root, null), .. FirstPaths(load).Take(100).Select(static path => Frames.GetData(0, path))]),
        ["multiReads"] = static load => ReadDeletedAsync(load, [ReadFrames.MultiRead(0, FirstPaths(load))]),
        ["unsent lists"] = static load => ReadDeletedAsync(load, [Frames.GetChildren(0, load.Root)]),
        ["pages"] = static load => ReadDeletedAsync(
            load, [.. Enumerable.Repeat(ExtensionFrames.ChildrenPage(0, load.Root, "", 1024, fields: 3, zxid: -1), 4)]),
        ["change streams"] = OpenStreamsAsync,
        ["updates"] = static load => WatchChangesAsync(load, ExtensionFrames.WatchFrom(0, 1, load.Root, 1, -1)),
        ["replays"] = ReplayAsync,
        ["history"] = SearchHistoryAsync,
        ["samples of top"] = LeaveSamplesAsync,
        ["logins"] = LogInAsync,
    };

    private static IEnumerable<string> ShareOf(MemoryLoad load, int client) =>
        load.Paths.Where((_, index) => index % load.Shape.Clients == client);

    // As many as one request can contain.
    private static string[] FirstPaths(MemoryLoad load) => [.. load.Paths.Take(MaxRequestLength / (load.Shape.NameLength + 64))];

    // Each has used its buffers once.
    private static async Task OpenConnectionsAsync(MemoryLoad load)
    {
        await load.Writer.CallAsync(Frames.Create(0, load.PathOf(0), load.Value));
        for (int i = 0; i < Math.Max(10 * load.Shape.Clients, Math.Min(load.Shape.Count, 1000)); i++)
            await (await load.ConnectAsync()).CallAsync(Frames.GetData(0, load.PathOf(0)));
    }

    // A sample has no value, and grows by its login instead. The sessions end, so that only the samples can keep the logins.
    private static async Task LeaveSamplesAsync(MemoryLoad load)
    {
        var shape = load.Shape with { Size = Math.Min(load.Shape.Size, MaxUserName) };
        var clients = new ParallelOptions { MaxDegreeOfParallelism = shape.Clients };
        await Parallel.ForAsync(0, shape.CountToFill(MaxSampledSessions), clients, async (index, _) =>
        {
            using var client = await load.Silo.ConnectWireAsync();
            await client.SendAsync(Frames.Auth("digest", $"{$"{index}".PadRight(shape.Size, 'u')}:password"));
            await client.ExpectAsync(Frames.AuthXid);
            await MemoryLoad.CallAsync(client, [Frames.GetData(0, load.PathOf(index))], ErrorCode.NoNode);
            await client.CallAsync(Frames.CloseSession(0));
        });
        // The samples are too small for a bound on the accounts, so their report must show that the silo holds any.
        Assert.True(await load.Silo.ReadErrorRateAsync(load.Root) > 0, "the silo has no sample of the requests");
    }

    private static async Task LogInAsync(MemoryLoad load)
    {
        int length = Math.Min(Math.Max(load.Shape.Size, load.Shape.NameLength), MaxUserName);
        for (int i = 0; i < Math.Max(10 * load.Shape.Clients, Math.Min(load.Shape.Count, 1000)); i++)
        {
            var client = await load.ConnectAsync();
            await client.SendAsync(Frames.Auth("digest", $"{$"{i}".PadRight(length, 'u')}:password"));
            await client.ExpectAsync(Frames.AuthXid);
        }
    }

    private static Task CreateWithOwnAclsAsync(MemoryLoad load) => MemoryLoad.CallAsync(
        load.Writer,
        load.Paths.Select((path, index) => Frames.Request(0, OperationCode.Create, writer =>
        {
            writer.WriteString(path);
            writer.WriteBuffer(null);
            writer.WriteInt(1);
            writer.WriteInt((int)Permissions.All);
            writer.WriteString("digest");
            writer.WriteString($"{index}:hash".PadRight(load.Shape.Size / 3, 'x'));
            writer.WriteInt((int)CreateMode.Persistent);
        })));

    // A session stores at most 4 MB of responses, which contain the created paths.
    private static async Task StoreResponsesAsync(MemoryLoad load)
    {
        int perSession = Math.Min(load.Shape.Count / load.Shape.Clients, Math.Min(1000, 3_000_000 / load.Shape.NameLength));
        foreach (string[] paths in load.Paths.Chunk(perSession))
        {
            var writes = paths.Select((path, index) => ExtensionFrames.Once(index + 1, 1, Frames.Create(0, path, load.Value)));
            await MemoryLoad.CallAsync(await load.ConnectAsync(), writes);
        }
        await load.DeleteAllAsync();
    }

    private static async Task WatchAsync(MemoryLoad load, Func<string, byte[]> watch, ErrorCode expected)
    {
        var clients = await load.ConnectEachAsync((client, _) => MemoryLoad.CallAsync(client, load.Paths.Select(watch), expected));
        // What a shared path needs counts for its first watcher, from that one's next request on.
        await clients[0].SendAsync(Frames.Ping());
        await clients[0].ExpectAsync(Frames.PingXid);
    }

    private static async Task WatchChangesAsync(MemoryLoad load, byte[] watch)
    {
        await load.CreateAllAsync();
        await load.ConnectEachAsync((client, _) => client.CallAsync(watch));
        await load.DeleteAllAsync();
    }

    private static async Task BeginUploadsAsync(MemoryLoad load)
    {
        byte[] incomplete = Frames.SetData(0, load.PathOf(0), load.Value)[..^1];
        for (int i = 0; i < Math.Min(load.Shape.Count, 1000); i++)
            await (await load.ConnectAsync()).SendAsync(incomplete);
    }

    private static async Task ReadDeletedAsync(MemoryLoad load, byte[][] requests)
    {
        await load.CreateAllAsync();
        await load.ConnectEachAsync((client, _) => client.SendAsync(requests));
        await load.Silo.WaitUntilSteadyAsync();
        await load.DeleteAllAsync();
    }

    private static async Task OpenStreamsAsync(MemoryLoad load)
    {
        int perConnection = Math.Min(MaxStreams, load.Shape.Count / load.Shape.Clients);
        foreach (string[] paths in load.Paths.Take(100 * MaxStreams).Chunk(perConnection))
        {
            var watches = paths.Select(static (path, number) => ExtensionFrames.WatchFrom(0, number, path, 1, -1));
            await MemoryLoad.CallAsync(await load.ConnectAsync(), watches);
        }
    }

    // Half of the replays begin after the creates, and so learn the previous values before their clients make them wait.
    private static async Task ReplayAsync(MemoryLoad load)
    {
        long created = await load.CreateAllAsync();
        await load.DeleteAllAsync();
        await load.ConnectEachAsync((client, index) =>
            client.CallAsync(ExtensionFrames.WatchFrom(0, 1, load.Root, 1, index % 2 == 0 ? created : load.Start)));
    }

    private static async Task SearchHistoryAsync(MemoryLoad load)
    {
        long created = await load.CreateAllAsync();
        await load.DeleteAllAsync();
        var search = new PastRequest(State: new StateRequest(load.Root, IsRecursive: true, created));
        byte[] request = Frames.Request(0, (OperationCode)Protocol.OperationCode.History, writer =>
        {
            writer.WriteInt(0);
            writer.WriteBuffer(JsonSerializer.SerializeToUtf8Bytes(search, PastJson.Default.PastRequest));
        });
        var clients = await load.ConnectEachAsync((client, _) => client.SendAsync(request));
        await Task.WhenAll(clients.Select(static client => client.ExpectAsync(0)));
    }
}

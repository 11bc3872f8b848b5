using System.Net;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.ZooKeeperFrontend.Tests.Extensions;
using Coordination.ZooKeeperFrontend.Tests.Wire;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Hosting;

namespace Coordination.ZooKeeperFrontend.Tests.Memory;

/// <summary>What an Orleans client can make a silo hold.</summary>
internal static class GrainHoldings
{
    // An Orleans client needs much time to start. Each observer and each connection grain counts as a client of its own.
    private const int MaxHosts = 20;
    private const int MaxCalls = 5000;
    // Within one client's share of the subscriptions.
    private const int MaxSubscribedBytes = 1_000_000;

    public static Dictionary<string, Func<MemoryLoad, Task>> All { get; } = new()
    {
        ["subscriptions"] = SubscribeAsync,
        ["events of subscriptions"] = DelayEventsAsync,
        ["rows of the log grain"] = DelayRowsAsync,
        ["direct reads"] = static load => ReadAsync(load, static (grains, path) => grains.GetGrain<IZnodeGrain>(path).GetAsync()),
        ["direct lists"] = static load =>
            ReadAsync(load, (grains, _) => grains.GetGrain<IZnodeGrain>(load.Root).GetChildrenAsync()),
        ["connection grains"] = WatchThroughGrainsAsync,
    };

    /// <summary>Not among <see cref="All"/>, because no request deletes a counter.</summary>
    public static async Task CreateCountersAsync(MemoryLoad load)
    {
        var sequencer = (await ConnectAsync(load)).GetGrain<ISequencerGrain>(0);
        foreach (string[] names in load.Paths.Chunk(200))
            await Task.WhenAll(names.Select(name => sequencer.TakeAsync(name, 1)));
    }

    public static async Task<List<IClusterClient>> ConnectAllAsync(MemoryLoad load, IPEndPoint? gateway = null)
    {
        var clients = new List<IClusterClient>();
        for (int i = 0; i < Math.Min(MaxHosts, load.Shape.Clients); i++)
            clients.Add(await ConnectAsync(load, gateway));
        return clients;
    }

    private static async Task<IClusterClient> ConnectAsync(MemoryLoad load, IPEndPoint? gateway = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(orleans => orleans
            .Configure<Orleans.Configuration.ClusterOptions>(
                static options => options.ClusterId = options.ServiceId = "coordination")
            .UseStaticClustering(gateway ?? load.Silo.Gateway));
        var host = builder.Build();
        await host.StartAsync();
        load.AtEnd(async () =>
        {
            await host.StopAsync();
            host.Dispose();
        });
        return host.Services.GetRequiredService<IClusterClient>();
    }

    private static T Observe<T>(MemoryLoad load, IClusterClient grains)
        where T : IGrainObserver
    {
        var observer = new BlockedObserver();
        load.AtEnd(observer.ContinueAsync);
        return grains.CreateObjectReference<T>(observer);
    }

    private static async Task SubscribeAsync(MemoryLoad load)
    {
        var grains = await ConnectAsync(load);
        var observers = Enumerable.Range(0, load.Shape.Clients).Select(_ => Observe<IZnodeObserver>(load, grains)).ToList();
        var subscriptions = load.Paths.Take(Math.Min(MaxCalls, MaxSubscribedBytes / load.Shape.NameLength))
            .Select((path, index) => (Znode: grains.GetGrain<IZnodeGrain>(path), Observer: observers[index % observers.Count]));
        foreach (var chunk in subscriptions.Chunk(100))
        {
            await Task.WhenAll(chunk.Select(static one => one.Znode.SubscribeAsync(one.Observer)));
            load.AtEnd(() => Task.WhenAll(chunk.Select(static one => one.Znode.UnsubscribeAsync(one.Observer))));
        }
    }

    private static async Task DelayEventsAsync(MemoryLoad load)
    {
        var grains = await ConnectAsync(load);
        var root = grains.GetGrain<IZnodeGrain>(load.Root);
        await load.CreateAllAsync();
        for (int i = 0; i < load.Shape.Clients; i++)
        {
            var observer = Observe<IZnodeObserver>(load, grains);
            await root.SubscribeRecursivelyAsync(observer);
            load.AtEnd(() => root.UnsubscribeAsync(observer));
        }
        await load.DeleteAllAsync();
    }

    private static async Task DelayRowsAsync(MemoryLoad load)
    {
        var grains = await ConnectAsync(load);
        var log = grains.GetGrain<ILogGrain>(0);
        for (int i = 0; i < load.Shape.Clients; i++)
        {
            var observer = Observe<ICommittedRowObserver>(load, grains);
            await log.SubscribeAsync(observer);
            load.AtEnd(() => log.UnsubscribeAsync(observer));
        }
        await load.CreateAllAsync();
        await load.DeleteAllAsync();
    }

    private static async Task ReadAsync(MemoryLoad load, Func<IClusterClient, string, Task> read)
    {
        await load.CreateAllAsync();
        var link = new TcpProxy(load.Silo.Gateway);
        var clients = await ConnectAllAsync(load, link.EndPoint);
        // The silo disconnects clients that take nothing for 14 s, so the checkpoint of the creates must not fall into that time.
        await load.Silo.WaitUntilSteadyAsync();
        link.SilenceAnswers();
        foreach (var grains in clients)
        {
            foreach (string path in load.Paths.Take(MaxCalls / clients.Count))
                _ = read(grains, path);
        }
        load.AtEnd(() => link.DisposeAsync().AsTask());
        await load.Silo.WaitUntilSteadyAsync();
        await load.DeleteAllAsync();
    }

    private static async Task WatchThroughGrainsAsync(MemoryLoad load)
    {
        var grains = await ConnectAsync(load);
        await load.CreateAllAsync();
        byte[] requests = [.. Frames.Connect(timeout: 30_000), .. ExtensionFrames.WatchFrom(0, 1, load.Root, 1, -1)];
        for (int i = 0; i < load.Shape.Clients; i++)
        {
            var connection = grains.GetGrain<IConnectionGrain>(Guid.NewGuid());
            await connection.SendAsync(new ConnectionChunk(1, requests, IsLast: false));
            load.AtEnd(connection.CloseAsync);
        }
        await load.Silo.WaitUntilSteadyAsync();
        await load.DeleteAllAsync();
    }

    private sealed class BlockedObserver : IZnodeObserver, ICommittedRowObserver
    {
        private readonly TaskCompletionSource _continued = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task ZnodeChangedAsync(ZnodeEvent znodeEvent) => _continued.Task;

        // After Orleans' timeout of 30 s, the log grain would drop the observer and its rows. A slow load can take that long.
        public Task CommittedAsync(CommittedRow row) => Task.WhenAny(_continued.Task, Task.Delay(TimeSpan.FromSeconds(15)));

        public Task ContinueAsync()
        {
            _continued.SetResult();
            return _continued.Task;
        }
    }
}

using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Coordination.Client.Recipes;

namespace Coordination.Client.Benchmark;

/// <summary>A row of <see cref="RecipeCosts"/>.</summary>
/// <param name="Name">The operation.</param>
/// <param name="Size">The small size.</param>
/// <param name="Unit">What the size counts.</param>
/// <param name="PrepareAsync">Returns a round, which returns the number of its operations.</param>
/// <param name="MaxRounds">Limits a row whose rounds wait for the clock, or use up what was prepared.</param>
internal sealed record RecipeLoad(
    string Name, int Size, string Unit, Func<RecipeScene, Task<Func<Task<int>>>> PrepareAsync, int MaxRounds = int.MaxValue);

/// <summary>A load for each recipe.</summary>
internal static class RecipeLoads
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);
    private static readonly JsonTypeInfo<int[]> s_numbers =
        (JsonTypeInfo<int[]>)JsonSerializerOptions.Default.GetTypeInfo(typeof(int[]));

    public static RecipeLoad[] All =>
    [
        Contend("lock", static async (client, path, _) =>
            await (await new DistributedLock(client, path).AcquireAsync()).DisposeAsync()),
        Contend("read lock", static async (client, path, _) =>
            await (await new DistributedReadWriteLock(client, path).AcquireReadAsync()).DisposeAsync()),
        Contend("two locks", static async (client, path, _) =>
            await (await new DistributedMultiLock(client, [$"{path}/a", $"{path}/b"]).AcquireAsync()).DisposeAsync()),
        Contend("semaphore", static async (client, path, _) =>
            await (await new DistributedSemaphore(client, path, 5).AcquireAsync()).DisposeAsync()),
        Contend("live semaphore", static async (client, path, _) =>
            await (await new DistributedSemaphore(client, path, path).AcquireAsync()).DisposeAsync()),
        Contend("leader latch", LeadAsync),
        Contend("leader selector", static (client, path, _) =>
            new LeaderSelector(client, path).LeadAsync(static (_, _) => Task.CompletedTask)),
        Contend("barrier", static (client, path, _) => new DistributedBarrier(client, $"{path}/lifted").WaitAsync().AsTask()),
        Contend("double barrier", PassAsync),
        Contend("atomic value", static (client, path, _) => new AtomicValue(client, path).UpdateAsync(static old => old).AsTask()),
        new("counter", 10, "callers", CountAsync),
        new("element, full queue", 200, "elements", TakeAsync, MaxRounds: 1),
        new("element, empty queue", 5, "consumers", static scene => FeedAsync(scene, hasLimit: false), MaxRounds: 10),
        new("element, limited queue", 5, "consumers", static scene => FeedAsync(scene, hasLimit: true), MaxRounds: 10),
        new("tick", 1, "instances", static scene => TickAsync(scene, scene.Size, jobs: 1, hasSlots: false), MaxRounds: 3),
        new("tick of many jobs", 10, "jobs", static scene => TickAsync(scene, 1, scene.Size, hasSlots: false), MaxRounds: 3),
        new("tick with slots", 10, "jobs", static scene => TickAsync(scene, 3, scene.Size, hasSlots: true), MaxRounds: 3),
        new("start of a partition", 20, "partitions", AssignAsync, MaxRounds: 1),
        new("load of a cached znode", 1000, "znodes", LoadAsync),
        new("change of a cached znode", 1000, "znodes", ChangeAsync),
        new("member of a group", 10, "members", JoinAsync, MaxRounds: 20),
        new("registration", 100, "instances", RegisterAsync, MaxRounds: 50),
        new("update of a configuration", 100, "numbers", ConfigureAsync),
        new("deletion of a znode of a tree", 1000, "znodes", DeleteAsync, MaxRounds: 1),
    ];

    // All contenders arrive at once, and each passes once.
    private static RecipeLoad Contend(string name, Func<ICoordinationClient, string, int, Task> pass) =>
        new(name, 10, "contenders", async scene =>
        {
            var client = await scene.ConnectAsync();
            return async () =>
            {
                string path = scene.NewPath();
                await client.EnsurePathAsync(path);
                await client.SetDataAsync(path, "5");
                await Task.WhenAll(Enumerable.Range(0, scene.Size).Select(_ => pass(client, path, scene.Size)));
                return scene.Size;
            };
        });

    private static async Task LeadAsync(ICoordinationClient client, string path, int size)
    {
        await using var latch = new LeaderLatch(client, path);
        await latch.LeadAsync();
    }

    private static async Task PassAsync(ICoordinationClient client, string path, int size)
    {
        var barrier = new DoubleBarrier(client, path, size);
        await barrier.EnterAsync();
        await barrier.LeaveAsync();
    }

    private static async Task<Func<Task<int>>> CountAsync(RecipeScene scene)
    {
        var counter = new AtomicCounter(await scene.ConnectAsync(), scene.NewPath());
        await counter.SetAsync(0);
        return async () => (await Task.WhenAll(Enumerable.Range(0, scene.Size).Select(_ => counter.AddAsync(1).AsTask()))).Length;
    }

    private static async Task<Func<Task<int>>> TakeAsync(RecipeScene scene)
    {
        var client = await scene.ConnectAsync();
        var queue = new DistributedQueue(client, scene.NewPath(), scene.NewPath());
        await queue.PutAllAsync(new ReadOnlyMemory<byte>[scene.Size], client.BeginTransaction());
        return async () =>
        {
            for (int i = 0; i < scene.Size; i++)
                await (await queue.TakeAsync()).CompleteAsync();
            return scene.Size;
        };
    }

    // Each consumer has its own session, and waits.
    private static async Task<Func<Task<int>>> FeedAsync(RecipeScene scene, bool hasLimit)
    {
        var (elements, claims, limit) = (scene.NewPath(), scene.NewPath(), scene.NewPath());
        var producer = await scene.ConnectAsync();
        await producer.EnsurePathAsync(limit);
        await producer.SetDataAsync(limit, "2");
        var options = new DistributedQueueOptions { MaxAttempts = 5, LimitPath = hasLimit ? limit : null };
        var done = new SemaphoreSlim(0);
        for (int i = 0; i < scene.Size; i++)
        {
            var queue = new DistributedQueue(await scene.ConnectAsync(), elements, claims, options);
            scene.Start(stop => queue.RunAsync((_, _) => Task.FromResult(done.Release()), stop));
        }
        return async () =>
        {
            await new DistributedQueue(producer, elements, claims).PutAsync(default);
            await WaitAsync(done, 1);
            await Task.Delay(TimeSpan.FromMilliseconds(300));
            return 1;
        };
    }

    private static async Task<Func<Task<int>>> TickAsync(RecipeScene scene, int instances, int jobs, bool hasSlots)
    {
        string[] paths = [.. Enumerable.Range(0, jobs).Select(_ => scene.NewPath())];
        var options = new DistributedJobOptions { Slots = hasSlots ? scene.NewPath() : null, InitialSlots = 4 };
        var schedule = JobSchedule.Every(TimeSpan.FromSeconds(hasSlots ? 5 : 2));
        var done = new SemaphoreSlim(0);
        for (int i = 0; i < instances; i++)
        {
            var client = await scene.ConnectAsync();
            foreach (var job in paths.Select(path => new DistributedJob(client, path, schedule, options)))
                scene.Start(stop => job.RunAsync((_, _) => Task.FromResult(done.Release()), stop));
        }
        await WaitAsync(done, jobs);
        return () => WaitAsync(done, jobs);
    }

    private static async Task<Func<Task<int>>> AssignAsync(RecipeScene scene)
    {
        var group = new PartitionGroup(await scene.ConnectAsync(), scene.NewPath(), scene.Size);
        var started = new SemaphoreSlim(0);
        return () =>
        {
            scene.Start(stop => group.RunAsync(OwnAsync, stop));
            return WaitAsync(started, scene.Size);
        };

        Task OwnAsync(OwnedPartition partition, CancellationToken lost)
        {
            started.Release();
            return Task.Delay(Timeout.Infinite, lost);
        }
    }

    private static async Task<Func<Task<int>>> LoadAsync(RecipeScene scene)
    {
        var client = await scene.ConnectAsync();
        string path = await scene.FillAsync(client);
        return async () =>
        {
            await using var cache = await ZnodeCache.StartAsync(client, path, CacheScope.Tree);
            return cache.Znodes.Count;
        };
    }

    private static async Task<Func<Task<int>>> ChangeAsync(RecipeScene scene)
    {
        var client = await scene.ConnectAsync();
        string path = await scene.FillAsync(client);
        var changed = new SemaphoreSlim(0);
        var cache = await ZnodeCache.StartAsync(client, path, CacheScope.Tree, _ => { changed.Release(); });
        scene.Start(stop => HoldAsync(cache, stop));
        await WaitAsync(changed, scene.Size + 1);
        return async () =>
        {
            await client.SetDataAsync($"{path}/n0", "changed");
            return await WaitAsync(changed, 1);
        };
    }

    private static async Task<Func<Task<int>>> JoinAsync(RecipeScene scene)
    {
        var client = await scene.ConnectAsync();
        string path = await scene.FillAsync(client);
        return async () =>
        {
            await using var member = await GroupMember.JoinAsync(client, path, "own");
            return 1;
        };
    }

    private static async Task<Func<Task<int>>> RegisterAsync(RecipeScene scene)
    {
        var client = await scene.ConnectAsync();
        string path = await scene.FillAsync(client, "[80]");
        int slash = path.LastIndexOf('/');
        var registry = new ServiceRegistry<int[]>(client, path[..slash], s_numbers);
        var follower = await registry.FollowAsync(path[(slash + 1)..]);
        scene.Start(stop => HoldAsync(follower, stop));
        return async () =>
        {
            await using var registration = await registry.RegisterAsync(path[(slash + 1)..], "own", [80]);
            return 1;
        };
    }

    private static async Task<Func<Task<int>>> ConfigureAsync(RecipeScene scene)
    {
        var configuration = new VersionedConfiguration<int[]>(await scene.ConnectAsync(), scene.NewPath(), s_numbers);
        return async () =>
        {
            await configuration.UpdateAsync(old => [.. Enumerable.Repeat((old?[0] ?? 0) + 1, scene.Size)]);
            return 1;
        };
    }

    private static async Task<Func<Task<int>>> DeleteAsync(RecipeScene scene)
    {
        var client = await scene.ConnectAsync();
        string path = await scene.FillAsync(client);
        return async () => await client.DeleteTreeAsync(path) ? scene.Size : throw new InvalidDataException($"{path} is missing");
    }

    private static async Task HoldAsync(IAsyncDisposable recipe, CancellationToken stop)
    {
        await using (recipe)
            await Task.Delay(Timeout.Infinite, stop);
    }

    private static async Task<int> WaitAsync(SemaphoreSlim events, int count)
    {
        for (int i = 0; i < count; i++)
        {
            if (!await events.WaitAsync(s_timeout))
                throw new TimeoutException($"only {i} of {count} operations have ended");
        }
        return count;
    }
}

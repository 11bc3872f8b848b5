using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.Loader;
using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Cluster.Tests.Upgrading;

namespace Coordination.Cluster.Tests;

/// <summary>The client of a release and today's share a queue, as during a rolling deployment.</summary>
/// <remarks>Their types differ, so the test calls both dynamically.</remarks>
[Trait("Length", "long")]
public sealed class ReleasedQueueTests
{
    private const int Attempts = 2;
    private const int Elements = 100;

    [Fact]
    public async Task Both_versions_continue_the_elements_of_each_other()
    {
        var released = await LoadReleasedAsync();
        await using var silo = await SiloProcess.StartAsync();
        await using var oldClient = Connect(released, silo.HostAndPort);
        await using var newClient = Connect(typeof(DistributedQueue).Assembly, silo.HostAndPort);
        object[] queues = [QueueOf(oldClient), QueueOf(newClient)];
        var letters = ((DistributedQueue)queues[1]).DeadLetters;

        // Each bit chooses the version for one step of an element's life.
        for (int versions = 0; versions < 1 << 5; versions++)
            await LiveAsync([.. Enumerable.Range(0, 5).Select(step => queues[(versions >> step) & 1])], letters);
        await CompeteAsync(queues);
        Assert.Empty(await letters.ReadAsync().ToListAsync());
    }

    [Fact]
    public async Task Both_versions_share_a_live_limit()
    {
        const int Limit = 3, Callers = 5, Takes = 20;
        await using var silo = await SiloProcess.StartAsync();
        await using var oldClient = Connect(await LoadReleasedAsync(), silo.HostAndPort);
        await using var newClient = Connect(typeof(DistributedQueue).Assembly, silo.HostAndPort);
        await ((CoordinationClient)newClient).CreateAsync("/limit", $"{Limit}");
        var holders = new ConcurrentQueue<int>();
        int holding = 0;

        await Wait.ForAsync(Task.WhenAll(new object[] { oldClient, newClient }
            .Select(static client => Create<DistributedSemaphore>(client.GetType().Assembly, client, "/limit", "/limit"))
            .SelectMany(semaphore => Enumerable.Range(0, Callers).Select(_ => HoldAsync(semaphore)))));

        Assert.InRange(holders.Max(), 2, Limit);

        async Task HoldAsync(object semaphore)
        {
            for (int take = 0; take < Takes; take++)
            {
                await using var lease = (IAsyncDisposable)await ((dynamic)semaphore).AcquireAsync();
                holders.Enqueue(Interlocked.Increment(ref holding));
                await Task.Delay(Wait.Short);
                Interlocked.Decrement(ref holding);
            }
        }
    }

    private static async Task<Assembly> LoadReleasedAsync()
    {
        var context = new FolderContext(Path.GetDirectoryName((await ReleasedVersion.LatestAsync()).SiloAssembly)!);
        var released = context.LoadFromAssemblyName(new AssemblyName("Coordination.Client"));
        Assert.NotEqual(typeof(DistributedQueue).Assembly, released);
        return released;
    }

    private static async Task LiveAsync(dynamic[] steps, DeadLetters letters)
    {
        await steps[0].PutWithPriorityAsync(Data(2), 2);
        await (await TakeAsync((object)steps[1], 2, attempt: 1)).FailAsync("down");
        await (await TakeAsync((object)steps[2], 2, attempt: 2)).FailAsync("down");
        await steps[0].PutWithPriorityAsync(Data(3), 3);
        await steps[0].PutWithPriorityAsync(Data(1), 2);
        Assert.True((bool)await steps[3].DeadLetters.PutBackAsync((await letters.ReadAsync().SingleAsync()).Name));
        for (int element = 1; element <= 3; element++)
            Assert.True((bool)await (await TakeAsync((object)steps[4], element, attempt: 1)).CompleteAsync());
    }

    private static async Task CompeteAsync(dynamic[] queues)
    {
        var completed = new ConcurrentQueue<int>();
        var consuming = Task.WhenAll(ConsumeAsync((object)queues[0]), ConsumeAsync((object)queues[1]));
        for (int element = 0; element < Elements; element++)
            await queues[element % 2].PutAsync(Data(element));
        await Wait.ForAsync(consuming);
        Assert.Equal(Enumerable.Range(0, Elements), completed.Order());

        async Task ConsumeAsync(dynamic queue)
        {
            for (int take = 0; take < Elements * Attempts / queues.Length; take++)
            {
                dynamic item = await queue.TakeAsync();
                if (item.Attempt < Attempts)
                    await item.FailAsync("down");
                else if (await item.CompleteAsync())
                    completed.Enqueue(((ReadOnlyMemory<byte>)item.Data).Span[0]);
            }
        }
    }

    private static async Task<dynamic> TakeAsync(dynamic queue, int element, int attempt)
    {
        dynamic item = await queue.TakeAsync().WaitAsync(Wait.Timeout);
        Assert.Equal(Data(element).ToArray(), ((ReadOnlyMemory<byte>)item.Data).ToArray());
        Assert.Equal(attempt, (int)item.Attempt);
        return item;
    }

    private static ReadOnlyMemory<byte> Data(int element) => new[] { (byte)element };

    private static IAsyncDisposable Connect(Assembly version, string servers)
    {
        object options = Create<CoordinationClientOptions>(version);
        Init(options, nameof(CoordinationClientOptions.ConnectionString), servers);
        return (IAsyncDisposable)Create<CoordinationClient>(version, options);
    }

    private static object QueueOf(object client)
    {
        var version = client.GetType().Assembly;
        object options = Create<DistributedQueueOptions>(version);
        Init(options, nameof(DistributedQueueOptions.MaxAttempts), Attempts);
        Init(options, nameof(DistributedQueueOptions.RetryDelay), TimeSpan.Zero);
        return Create<DistributedQueue>(version, client, "/queue", "/claims", options);
    }

    // Dynamic calls cannot set an init-only property.
    private static void Init(object options, string property, object value) =>
        options.GetType().GetProperty(property)!.SetValue(options, value);

    private static object Create<T>(Assembly version, params object[] arguments) =>
        Activator.CreateInstance(version.GetType(typeof(T).FullName!, throwOnError: true)!, arguments)!;

    private sealed class FolderContext(string folder) : AssemblyLoadContext
    {
        protected override Assembly? Load(AssemblyName name) => name.Name!.StartsWith("Coordination.", StringComparison.Ordinal)
            ? LoadFromAssemblyPath(Path.Combine(folder, $"{name.Name}.dll"))
            : null;
    }
}

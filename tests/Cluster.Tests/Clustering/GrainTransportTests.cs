using Coordination.Client;
using Coordination.Client.Recipes;

namespace Coordination.Cluster.Tests.Clustering;

/// <summary>The .NET client over grains.</summary>
[Collection(SharedClusterCollection.Name)]
[Trait("Length", "long")]
public sealed class GrainTransportTests(SharedCluster shared)
{
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);

    [Theory]
    [AllModes]
    public async Task Client_works_over_grains_as_over_TCP(ClusterMode mode)
    {
        var cluster = await shared.OfAsync(mode);
        await using var orleans = await OrleansClient.ConnectAsync(cluster);
        await using var client = await ConnectAsync(orleans);
        await using var other = await ConnectAsync(orleans);
        byte[] large = new byte[900_000];
        Random.Shared.NextBytes(large);
        await client.CreateAsync("/large", large);
        await other.SyncAsync();
        Assert.True((await other.GetDataAsync("/large")).Data.Span.SequenceEqual(large));

        var told = new TaskCompletionSource<WatchEvent>(TaskCreationOptions.RunContinuationsAsynchronously);
        await other.GetDataAsync("/large", told.SetResult);
        var sets = Enumerable.Range(0, 200).Select(i => client.SetDataAsync("/large", new byte[i], i).AsTask()).ToArray();
        for (int i = 0; i < sets.Length; i++)
            Assert.Equal(i + 1, (await sets[i].WaitAsync(s_maxWait)).Version);
        Assert.Equal("/large", (await told.Task.WaitAsync(s_maxWait)).Path);

        await using (var held = await new DistributedLock(client, "/lock-through-grains").AcquireAsync())
            Assert.Null(await new DistributedLock(other, "/lock-through-grains").TryAcquireAsync(TimeSpan.FromMilliseconds(200)));
        await using var next = await new DistributedLock(other, "/lock-through-grains").AcquireAsync().WaitAsync(s_maxWait);
        Assert.True(next.IsHeld);
    }

    [Theory]
    [ClusteredModes]
    public async Task Session_survives_the_death_of_its_silo(ClusterMode mode)
    {
        await using var cluster = await TestCluster.StartAsync(
            mode, new ClusterOptions { Arguments = _ => ["--four-letter-words", "*"] });
        await using var orleans = await OrleansClient.ConnectAsync(cluster, OrleansClient.UseShortTimeouts);
        await using var client = await ConnectAsync(orleans);
        await client.CreateAsync("/mine", "1", CreateOptions.Ephemeral);
        var session = client.Session!;
        int victim = await FindAsync(cluster, session);
        await using var observer = await CoordinationClient.ConnectAsync($"{cluster.EndPoints[(victim + 1) % 3]}");
        await using var watch = await client.WatchAsync("/", Protocol.AddWatchMode.PersistentRecursive);
        var disconnected = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        client.StateChanged += change =>
        {
            if (change.State == SessionState.Disconnected)
                disconnected.TrySetResult();
        };
        await cluster.Silos[victim].KillAsync();
        await disconnected.Task.WaitAsync(s_maxWait);

        // The write waits for a new connection, and is sent once.
        var set = await client.SetDataAsync("/mine", "2", 0).AsTask().WaitAsync(s_maxWait);
        Assert.Equal(1, set.Version);
        Assert.Same(session, client.Session);
        Assert.NotEqual(victim, await FindAsync(cluster, session, except: victim));
        await observer.SyncAsync();
        Assert.Equal(session.Id, (await observer.ExistsAsync("/mine"))!.Value.EphemeralOwner);
        await observer.CreateAsync("/after");
        using var timeout = new CancellationTokenSource(s_maxWait);
        await foreach (var change in watch.WithCancellation(timeout.Token))
        {
            if (change.Path == "/after")
                break;
        }
    }

    private static Task<CoordinationClient> ConnectAsync(OrleansClient orleans)
    {
        var options = new CoordinationClientOptions { ConnectionString = "/", SessionTimeout = TimeSpan.FromSeconds(8) };
        return CoordinationClient.ConnectAsync(options.UseOrleans(orleans.Grains)).WaitAsync(s_maxWait);
    }

    private static async Task<int> FindAsync(ITestCluster cluster, ClientSession session, int except = -1)
    {
        for (int i = 0; i < cluster.EndPoints.Count; i++)
        {
            if (i != except && (await SiloCommands.SendAsync(cluster.EndPoints[i], "cons")).Contains(
                $"sid=0x{session.Id:x}", StringComparison.Ordinal))
            {
                return i;
            }
        }
        throw new InvalidOperationException("no silo serves the session");
    }
}

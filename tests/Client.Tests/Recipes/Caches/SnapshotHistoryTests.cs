using System.Collections.Concurrent;
using System.Text;
using Coordination.Client.Recipes;
using Coordination.Protocol;
using Coordination.Testing.RawProtocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Permissions = Coordination.Protocol.Permissions;

namespace Coordination.Client.Tests.Recipes.Caches;

/// <summary>Each snapshot of a cache is the tree at its zxid, during transactions, changes of ACLs, kills and ended
/// sessions.</summary>
[Trait("Length", "long")]
public sealed class SnapshotHistoryTests(ITestOutputHelper output)
{
    private const string Root = "/tree";
    private const int Writers = 6;
    private const int WritesBetweenFaults = 250;

    private static readonly string[] s_names = ["a", "b", "c", "h"];
    private static readonly Acl[] s_hidden = [new(Permissions.All, new("auth", ""))];
    private static readonly (string Path, CacheScope Scope)[] s_caches =
    [
        (Root, CacheScope.Tree), ($"{Root}/a", CacheScope.Tree), ($"{Root}/h", CacheScope.Tree), (Root, CacheScope.Children),
        ($"{Root}/h/a", CacheScope.Children), ($"{Root}/b", CacheScope.Children), ($"{Root}/c/a", CacheScope.Node),
    ];

    private readonly int _seed =
        int.TryParse(Environment.GetEnvironmentVariable("COORDINATION_TEST_SEED"), out int set)
            ? set
            : Random.Shared.Next(1_000_000);

    private readonly ConcurrentQueue<(string Path, CacheScope Scope, CacheSnapshot Snapshot)> _snapshots = new();
    private int _writes;
    private int _loads;

    [Theory]
    [InlineData(ClusterMode.Ensemble)]
    [InlineData(ClusterMode.Standalone)]
    public async Task Each_snapshot_is_the_tree_at_its_zxid(ClusterMode mode)
    {
        output.WriteLine($"COORDINATION_TEST_SEED={_seed}");
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts);
        var options = new CoordinationClientOptions { ConnectionString = string.Join(',', cluster.EndPoints) };
        await using var owner = await CoordinationClient.ConnectAsync(
            options with { Credentials = [Credential.Digest("owner", "x")] });
        await using var tcp = await CoordinationClient.ConnectAsync(options);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddCoordinationOrleansClient($"{string.Join(',', cluster.Gateways)};Cluster={cluster.Options.Name}");
        using var host = builder.Build();
        await Wait.ForAsync(host.StartAsync());
        ICoordinationClient[] readers = [tcp, host.Services.GetRequiredService<ICoordinationClient>()];
        long start = (await owner.CreateAsync("/start")).Stat.Czxid;
        await Task.WhenAll(readers.Select(static reader => reader.SyncAsync().AsTask()));
        var lasting = await Task.WhenAll(readers.SelectMany(_ => s_caches, StartAsync));
        await owner.CreateAsync(Root);

        using var stop = new CancellationTokenSource();
        var working = Task.WhenAll([
            .. Enumerable.Range(1, Writers).Select(i => RepeatAsync(random => WriteAsync(owner, random), i, stop.Token)),
            .. readers.Select((reader, i) => RepeatAsync(random => LoadAsync(reader, random), -i, stop.Token)),
        ]);
        try
        {
            await InjectFaultsAsync(cluster, readers, working);
        }
        finally
        {
            await stop.CancelAsync();
        }
        await Wait.ForAsync(working);

        long last = (await owner.SetDataAsync(Root, "end")).Mzxid;
        var history = await Wait.ForAsync(TreeHistory.ReadAsync(owner, Root, start, last));
        await Task.WhenAll(readers.Select(static reader => reader.SyncAsync().AsTask()));
        foreach (var (cache, (path, scope)) in lasting.Zip(readers.SelectMany(_ => s_caches)))
        {
            var final = await Wait.ForAsync(cache.WaitForOwnWritesAsync(default));
            Assert.Equal(history.Describe(path, scope, last), TreeHistory.Describe(path, final));
            await cache.DisposeAsync();
        }
        foreach (var (path, scope, snapshot) in _snapshots)
        {
            Assert.InRange(snapshot.Zxid, start, long.MaxValue);
            Assert.Equal(history.Describe(path, scope, snapshot.Zxid), TreeHistory.Describe(path, snapshot));
        }
        output.WriteLine($"{_writes} writes, {_loads} loads, {_snapshots.Count} snapshots");
        Assert.Contains(_snapshots, static one => one.Snapshot is { Unreadable.Count: > 1, Znodes.Count: > 10 });
        await host.StopAsync();
    }

    private static string NextPath(Random random, int minDepth = 1) =>
        Root + string.Concat(random.GetItems(s_names, random.Next(minDepth, 4)).Select(static name => $"/{name}"));

    private static CreateOptions OptionsOf(string path) => new() { Acl = TreeHistory.IsHidden(path, 0) ? s_hidden : [Acl.Open] };

    private static async Task EndSessionAsync(ITestCluster cluster, ClientSession session)
    {
        var parameters = new ConnectParameters { SessionId = session.Id, Password = session.Password.ToArray() };
        await Wait.UntilAsync(async () =>
        {
            try
            {
                await using var other = await RawZooKeeperClient.ConnectAsync(cluster.EndPoints[0], parameters);
                await other.CloseSessionAsync();
            }
            catch (Exception failure) when (failure is ConnectionLostException or Testing.RawProtocol.SessionExpiredException)
            {
                // The client has taken its session back, or the session has ended already.
            }
            return session.End != SessionEnd.None;
        });
    }

    private async Task InjectFaultsAsync(ITestCluster cluster, ICoordinationClient[] readers, Task working)
    {
        var random = new Random(_seed);
        // Each silo is killed once, so each client loses its connection.
        foreach (var silo in cluster.Silos.OrderBy(_ => random.Next()))
        {
            await ProgressAsync();
            await silo.KillAsync();
            await silo.StartAgainAsync();
            await ProgressAsync();
            foreach (var reader in readers)
                await EndSessionAsync(cluster, await Wait.ForAsync(reader.ConnectedAsync()));
        }
        await ProgressAsync();

        Task ProgressAsync()
        {
            var (writes, loads) = (_writes + WritesBetweenFaults, _loads + 20);
            return Wait.UntilAsync(() => working.IsCompleted || (_writes >= writes && _loads >= loads));
        }
    }

    private Task RepeatAsync(Func<Random, Task> step, int number, CancellationToken stop) => Task.Run(
        async () =>
        {
            var random = new Random((_seed * 100) + number);
            while (!stop.IsCancellationRequested)
            {
                try
                {
                    await step(random);
                }
                catch (CoordinationException failure) when (Retry.IsTransient(failure) || Retry.IsConflict(failure)
                    || failure is TransactionFailedException or WriteRefusedException)
                {
                    // The history shows which writes were applied.
                }
            }
        },
        CancellationToken.None);

    private async Task WriteAsync(ICoordinationClient owner, Random random)
    {
        var (path, other) = (NextPath(random), NextPath(random, minDepth: 2));
        byte[] data = Encoding.UTF8.GetBytes($"{random.Next()}");
        await (random.Next(100) switch
        {
            < 45 => owner.CreateAsync(path, data, OptionsOf(path)).AsTask(),
            < 65 => owner.BeginTransaction().SetData(path, data).SetData(other, data).CommitAsync().AsTask(),
            < 75 => owner.BeginTransaction().Delete(other).Create(path, data, OptionsOf(path)).CommitAsync().AsTask(),
            < 85 => owner.BeginTransaction().Delete(other).Create(other, data, OptionsOf(other)).CommitAsync().AsTask(),
            < 86 => owner.DeleteRecursiveAsync(path).AsTask(),
            < 89 => owner.DeleteRecursiveAsync(other).AsTask(),
            _ => ToggleAclAsync(),
        });
        Interlocked.Increment(ref _writes);

        async Task ToggleAclAsync()
        {
            int version = (await owner.GetAclAsync(path)).Stat.Aversion;
            await owner.SetAclAsync(path, TreeHistory.IsHidden(path, version + 1) ? s_hidden : [Acl.Open], version);
        }
    }

    // Most loads overlap with writes. The end of the reader's session deletes its ephemeral znodes in one entry.
    private async Task LoadAsync(ICoordinationClient reader, Random random)
    {
        await using var cache = await StartAsync(reader, (Root, CacheScope.Tree));
        string own = $"{Root}/own{random.Next(3)}-{(await reader.ConnectedAsync()).Id}";
        long written = await reader.ExistsAsync(own) is null
            ? (await reader.CreateAsync(own, CreateOptions.Ephemeral)).Stat.Mzxid
            : (await reader.SetDataAsync(own, "set")).Mzxid;
        Assert.InRange((await cache.WaitForOwnWritesAsync(default)).Zxid, written, long.MaxValue);
        Interlocked.Increment(ref _loads);
    }

    private async Task<CacheFollower> StartAsync(ICoordinationClient reader, (string Path, CacheScope Scope) cached)
    {
        CacheFollower? cache = null;
        var options = new CacheOptions
        {
            Published = (_, _) => _snapshots.Enqueue((cached.Path, cached.Scope, cache!.Snapshot)),
        };
        cache = new CacheFollower(reader, cached.Path, cached.Scope, options);
        await Wait.ForAsync(cache.StartAsync(default));
        return cache;
    }
}

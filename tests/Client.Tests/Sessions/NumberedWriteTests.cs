using System.Collections.Concurrent;
using System.Globalization;
using Coordination.Protocol;

namespace Coordination.Client.Tests.Sessions;

/// <summary>Numbered writes are applied exactly once, and their responses arrive, even if connections are lost.</summary>
/// <remarks>COORDINATION_CUTS sets the number of cuts, COORDINATION_TEST_SEED their times.</remarks>
public sealed class NumberedWriteTests(Servers servers, ITestOutputHelper output) : ClientTest(servers)
{
    private const int Creators = 8;

    private static readonly int s_cuts = Number("COORDINATION_CUTS") ?? 150;

    [Trait("Length", "long")]
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.Grains)]
    public async Task Writes_are_applied_once_when_connections_are_cut(ServerKind kind)
    {
        int seed = Number("COORDINATION_TEST_SEED") ?? Random.Shared.Next();
        output.WriteLine($"COORDINATION_TEST_SEED={seed}");
        await using var network = Network(kind);
        await using var client = await ConnectAsync(Options(network, TimeSpan.FromSeconds(40)) with
        {
            ShortestRetryDelay = TimeSpan.FromMilliseconds(1),
            LongestRetryDelay = TimeSpan.FromMilliseconds(10),
        });
        var session = client.Session;
        string path = NewPath();
        foreach (string child in (string[])["", "/created", "/set", "/counted", "/moved", "/refused"])
            await client.CreateAsync(path + child);

        using var stop = new CancellationTokenSource();
        var load = new Load(client, path, stop.Token);
        var writing = load.RunAsync();
        var random = new Random(seed);
        for (int cut = 0; cut < s_cuts; cut++)
        {
            long goal = load.Done + random.Next(40);
            await Wait.UntilAsync(() => writing.IsCompleted || load.Done >= goal, "writes are applied");
            network.SilenceAnswers();
            for (int turns = random.Next(200); turns > 0; turns--)
                await Task.Yield();
            network.Cut();
            network.Restore();
        }
        await stop.CancelAsync();
        await writing.WaitAsync(Soon);
        Assert.Same(session, client.Session);
        output.WriteLine(
            $"{load.Done} writes over {s_cuts} cuts; {load.Rejections} rejections, of which {load.LostReasons} lost their reason");
        await load.CheckAsync();
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.Grains)]
    public async Task Cancelled_write_is_not_repeated_and_blocks_nothing(ServerKind kind)
    {
        await using var network = Network(kind);
        await using var client = await ConnectAsync(Options(network, TimeSpan.FromSeconds(40)));
        string path = NewPath();
        await client.CreateAsync(path);
        network.Silence();
        using var cancellation = new CancellationTokenSource();
        var given = Enumerable.Range(0, 2000).Select(_ => client.SetDataAsync(path, "x", cancellationToken: cancellation.Token).AsTask()).ToArray();
        var kept = client.CreateAsync(path + "/kept").AsTask();
        await cancellation.CancelAsync();
        foreach (var one in given)
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => one);
        network.Refuse();
        network.Restore();
        await kept.WaitAsync(Soon);
        Assert.Equal(1, (await client.SetDataAsync(path, "x")).Version);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.Grains)]
    public async Task Repeated_writes_precede_waiting_ones(ServerKind kind)
    {
        const int Writes = 4000;
        await using var network = Network(kind);
        await using var client = await ConnectAsync(Options(network, TimeSpan.FromSeconds(40)) with { MaxInFlight = Writes });
        string path = NewPath();
        await client.CreateAsync(path);
        network.SilenceAnswers();
        var sets = Enumerable.Range(0, Writes).Select(i => client.SetDataAsync(path, "x", i).AsTask()).ToArray();
        await using var other = await ConnectAsync(kind);
        // The number of writes that arrive depends on how they were grouped.
        await Wait.UntilAsync(async () => (await other.ExistsAsync(path))!.Value.Version > 0, "some writes are applied");
        network.Refuse();
        network.Restore();
        for (int i = 0; i < Writes; i++)
            Assert.Equal(i + 1, (await sets[i].WaitAsync(Soon)).Version);
    }

    [Fact]
    public async Task Write_near_length_limit_is_sent_without_number()
    {
        await using var client = await ConnectAsync(ServerKind.Silo);
        string path = NewPath();
        await client.CreateAsync(path);
        int max = new CoordinationClientOptions { ConnectionString = "a:1" }.LongestRequest - (8 + 4 + path.Length + 4 + 4);
        foreach (int length in (int[])[max - 30, max - 20, max - 19, max])
            Assert.Equal(length, (await client.SetDataAsync(path, new byte[length])).DataLength);
        await Assert.ThrowsAsync<CoordinationException>(async () => await client.SetDataAsync(path, new byte[max + 1]));
        Assert.Equal(4, (await client.ExistsAsync(path))!.Value.Version);
    }

    private static int? Number(string variable) =>
        int.TryParse(Environment.GetEnvironmentVariable(variable), CultureInfo.InvariantCulture, out int number) ? number : null;

    /// <summary>Concurrent writes of several kinds, and their expected results.</summary>
    private sealed class Load(CoordinationClient client, string path, CancellationToken stop)
    {
        private readonly ConcurrentDictionary<string, string> _created = new();
        private long _done;
        private int _sets, _counts, _moves;

        public long Done => Interlocked.Read(ref _done);

        public int Rejections { get; private set; }

        public int LostReasons { get; private set; }

        public Task RunAsync() => Task.WhenAll(
            [.. Enumerable.Range(0, Creators).Select(CreateAsync), SetAsync(), CountAsync(), MoveAsync(), RefuseAsync()]);

        public async Task CheckAsync()
        {
            var names = (await client.GetChildrenAsync(path + "/created")).Names;
            Assert.Equal(_created.Keys.Order(StringComparer.Ordinal), names.Select(name => $"{path}/created/{name}").Order(StringComparer.Ordinal));
            foreach (var (created, data) in _created)
                Assert.Equal(data, (await client.GetDataAsync(created)).Text);
            Assert.Equal(_sets, (await client.ExistsAsync(path + "/set"))!.Value.Version);
            Assert.Equal(_counts, (await client.ExistsAsync(path + "/counted"))!.Value.Version);
            var moved = (await client.ExistsAsync(path + "/moved"))!.Value;
            Assert.Equal((_moves, 2 * _moves, 0), (moved.Version, moved.Cversion, moved.NumChildren));
            Assert.Equal(0, (await client.ExistsAsync(path + "/refused"))!.Value.Version);
        }

        private async Task CreateAsync(int creator)
        {
            for (int i = 0; !stop.IsCancellationRequested; i++)
            {
                string data = $"{creator} {i}";
                var created = await client.CreateAsync(path + "/created/s-", data, CreateOptions.PersistentSequential);
                Assert.True(_created.TryAdd(created.Path, data), "two creates returned the same path");
                Interlocked.Increment(ref _done);
            }
        }

        // Sets any version. A write that was applied twice would increase the version by two.
        private async Task SetAsync()
        {
            while (!stop.IsCancellationRequested)
            {
                Assert.Equal(_sets + 1, (await client.SetDataAsync(path + "/set", "x")).Version);
                _sets++;
                Interlocked.Increment(ref _done);
            }
        }

        // Sends several sets at once, each of which expects the version of the previous one.
        private async Task CountAsync()
        {
            while (!stop.IsCancellationRequested)
            {
                var sets = Enumerable.Range(_counts, 5).Select(i => client.SetDataAsync(path + "/counted", "x", i).AsTask()).ToArray();
                foreach (var set in sets)
                    Assert.Equal(++_counts, (await set).Version);
                Interlocked.Add(ref _done, sets.Length);
            }
        }

        private async Task MoveAsync()
        {
            string child = path + "/moved/child";
            while (!stop.IsCancellationRequested)
            {
                var results = await client.BeginTransaction().Create(child).SetData(path + "/moved", "x"u8.ToArray(), _moves).CommitAsync();
                Assert.Equal(++_moves, ((SetDataResult)results[1]).Stat.Version);
                await client.DeleteAsync(child);
                Interlocked.Add(ref _done, 2);
            }
        }

        private async Task RefuseAsync()
        {
            while (!stop.IsCancellationRequested)
            {
                try
                {
                    await client.SetDataAsync(path + "/refused", "x", version: 7);
                    Assert.Fail("a set with a wrong version was applied");
                }
                catch (BadVersionException)
                {
                }
                catch (WriteRefusedException refusal)
                {
                    Assert.Equal((ErrorCode.ConnectionLoss, RequestOutcome.Refused), (refusal.Code, refusal.Outcome));
                    LostReasons++;
                }
                Rejections++;
            }
        }
    }
}

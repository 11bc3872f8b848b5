using System.Diagnostics;
using System.Reflection;
using Coordination.Client;
using Coordination.Inspection.Trees;
using Acl = Coordination.Protocol.Acl;

namespace Coordination.ZooKeeperFrontend.Tests.Inspecting;

/// <summary>The reader of subtrees, on which the tool's commands depend.</summary>
[Trait("Length", "long")]
public sealed class TreeReaderTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Megabyte = 1_000_000;

    private SiloProcess _silo = null!;
    private CoordinationClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _silo = await SiloProcess.StartAsync();
        _client = await CoordinationClient.ConnectAsync(_silo.HostAndPort);
        await _client.CreateAsync("/t", "");
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _silo.DisposeAsync();
    }

    [Theory]
    [InlineData(false, int.MaxValue)]
    [InlineData(true, int.MaxValue)]
    [InlineData(true, 3)]
    public async Task Random_tree_is_read_like_one_znode_at_a_time(bool withData, int maxDepth)
    {
        int seed = Environment.TickCount;
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        List<string> paths = ["/t"];
        for (int i = 0; i < 4000; i++)
            paths.Add($"{paths[random.Next(random.Next(paths.Count) + 1)]}/{random.Next(100)}-{i}");
        await CreateAsync(paths.Skip(1), 10);
        foreach (string path in random.GetItems([.. paths.Skip(100)], 20).Distinct())
            await _client.SetAclAsync(path, [new Acl(Protocol.Permissions.Admin, Protocol.Identity.Anyone)]);
        List<string> expected = [];
        await AddAsync("/t", depth: 0, isLast: true);

        var read = await new TreeReader(_client) { WithData = withData, MaxDepth = maxDepth }.ReadAsync("/t").ToListAsync();

        Assert.Equal(expected, read.Select(static one => $"{one.Path} {one.Depth} {one.IsLastChild} {one.Stat} {one.Data.Length}"));

        async Task AddAsync(string path, int depth, bool isLast)
        {
            try
            {
                var children = await _client.GetChildrenAsync(path);
                expected.Add($"{path} {depth} {isLast} {children.Stat} {(withData ? children.Stat.DataLength : 0)}");
                string[] names = depth < maxDepth ? [.. children.Names.Order(StringComparer.Ordinal)] : [];
                foreach (string name in names)
                    await AddAsync($"{path}/{name}", depth + 1, name == names[^1]);
            }
            catch (AccessDeniedException)
            {
                expected.Add($"{path} {depth} {isLast}  0");
            }
        }
    }

    [Fact]
    public Task Folders_share_their_round_trips() => Timing.RepeatOnceAsync(async () =>
    {
        string root = $"/t/{Guid.NewGuid():n}";
        await CreateAsync([root, .. Folders($"{root}/", 1000, "", "/a", "/a/b", "/c")], 10);
        await using var link = new TcpProxy(_silo.ClientEndPoint) { Delay = TimeSpan.FromMilliseconds(25) };
        await using var distant = await CoordinationClient.ConnectAsync($"{link.EndPoint}");
        var elapsed = Stopwatch.StartNew();

        Assert.Equal(4001, await new TreeReader(distant) { WithData = true }.ReadAsync(root).CountAsync());

        // One round trip for each of the 2,000 folders would take 100 s.
        Timing.ExpectAtMost(elapsed.Elapsed, TimeSpan.FromSeconds(15));
    });

    [Fact]
    public async Task Large_values_on_all_levels_share_one_budget()
    {
        await CreateAsync(Enumerable.Range(0, 2000).Select(static i => $"/t/0-small-{i}"), 1);
        await CreateAsync(Folders("/t/large-", 25, "", "/a", "/a/b", "/c"), Megabyte);
        var (client, calls) = CountingClient.Of(_client);
        int returned = 0;

        await foreach (var znode in new TreeReader(client) { WithData = true }.ReadAsync("/t"))
        {
            returned += znode.Data.Length / Megabyte;
            Assert.InRange(calls.Count("GetDataAsync", "large") - returned, 0, 18);
        }

        Assert.Equal(100, returned);
    }

    [Fact]
    public async Task Long_lists_of_children_share_one_budget()
    {
        // Each list occupies a megabyte.
        string[] children = ["", .. Enumerable.Range(0, 50).Select(static i => $"/{new string('x', 10_000)}{i}")];
        await CreateAsync(Folders("/t/wide-", 100, children), 0);
        var (client, calls) = CountingClient.Of(_client);
        int returned = 0;

        await foreach (var znode in new TreeReader(client).ReadAsync("/t").Where(static znode => znode.Depth == 1))
            Assert.InRange(calls.Count("GetChildrenAsync", "wide", maxLength: 20) - ++returned, 0, 18);

        Assert.Equal(100, returned);
    }

    [Fact]
    public async Task Subtree_that_is_deleted_after_its_listing_is_left_out()
    {
        await CreateAsync(Enumerable.Range(0, 20).Select(static i => $"/t/large-{i}"), Megabyte);
        await CreateAsync(["/t/y", "/t/y/child", "/t/z"], 1);
        List<string> small = [];

        await foreach (var znode in new TreeReader(_client) { WithData = true }.ReadAsync("/t"))
        {
            if (znode.Depth == 0)
                await _client.DeleteRecursiveAsync("/t/y");
            else if (znode.Data.Length < Megabyte)
                small.Add(znode.Path);
        }

        Assert.Equal(["/t/z"], small);
    }

    private static IEnumerable<string> Folders(string prefix, int count, params string[] suffixes) =>
        Enumerable.Range(0, count).SelectMany(folder => suffixes.Select(suffix => $"{prefix}{folder}{suffix}"));

    private async Task CreateAsync(IEnumerable<string> paths, int length)
    {
        byte[] data = new byte[length];
        foreach (string[] chunk in paths.Chunk(length < Megabyte ? 500 : 5))
            await Task.WhenAll(chunk.Select(path => _client.CreateAsync(path, data).AsTask()));
    }

    /// <summary>Records the calls of a real client.</summary>
    public class CountingClient : DispatchProxy
    {
        private readonly List<(string Method, string Path)> _calls = [];
        private ICoordinationClient _client = null!;

        public static (ICoordinationClient Client, CountingClient Calls) Of(ICoordinationClient client)
        {
            var proxy = Create<ICoordinationClient, CountingClient>();
            var calls = (CountingClient)proxy;
            calls._client = client;
            return (proxy, calls);
        }

        public int Count(string method, string text, int maxLength = int.MaxValue) =>
            _calls.Count(call => call.Method == method && call.Path.Length <= maxLength && call.Path.Contains(text));

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            _calls.Add((targetMethod!.Name, (string)args![0]!));
            return targetMethod.Invoke(_client, args);
        }
    }
}

using System.Text.RegularExpressions;
using Coordination.Client.Tests.Documentation.Examples;

namespace Coordination.Client.Tests.Documentation;

/// <summary>Compiles and runs the examples of the client's pages in docs/develop, and compares them with the pages.</summary>
/// <remarks>A page contains the code between "// example: NAME" and "// end".</remarks>
public sealed partial class ExampleTests(Servers servers) : ClientTest(servers)
{
    private static readonly string[] s_pages =
    [
        .. "adapters client jobs locks orleans protecting queues recipes".Split(' ').Select(static name => $"{name}.md"),
        "../../src/Client.Orleans/README.md",
    ];

    private readonly Servers _servers = servers;

    [Fact]
    public void Pages_contain_these_examples()
    {
        string root = RepositoryRoot.Path;
        string[] sources = Directory.GetFiles(Path.Combine(root, "tests", "Client.Tests", "Documentation", "Examples"));
        string source = string.Concat(sources.Select(File.ReadAllText));
        string document = string.Concat(s_pages.Select(page => File.ReadAllText(Path.Combine(root, "docs", "develop", page))));
        var here = Marked().Matches(source).ToDictionary(
            static match => match.Groups[1].Value, static match => Unindent(match.Groups[2].Value));
        var there = Fenced().Matches(document).ToDictionary(
            static match => match.Groups[1].Value, static match => match.Groups[2].Value.TrimEnd());
        Assert.Equal(here.Keys.Order(StringComparer.Ordinal), there.Keys.Order(StringComparer.Ordinal));
        foreach (var (name, example) in here)
            Assert.Equal(example, there[name]);
    }

    [Trait("Length", "long")]
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [InlineData(ServerKind.Grains)]
    public async Task Examples_run_twice(ServerKind kind)
    {
        await using var outside = await ConnectAsync(kind);
        string root = NewPath();
        await outside.CreateAsync(root);
        string inRoot = HostAndPort(kind) + root;
        await using var client = await ConnectAsync(Options(kind, root));
        await RunAllAsync(client, inRoot);
        await RunAllAsync(client, inRoot);
    }

    [Fact]
    public void Telemetry_example_runs() => HostingExamples.Telemetry();

    [Fact]
    public Task Settings_example_runs() => HostingExamples.SettingsAsync(HostAndPort(ServerKind.Silo)).WaitAsync(Soon);

    [Fact]
    public async Task Grain_example_runs() => await HostingExamples.GrainsAsync(_servers.Silo.Grains).WaitAsync(Soon);

    private static async Task RunAllAsync(ICoordinationClient client, string inRoot)
    {
        using var timeout = new CancellationTokenSource(Soon * 2);
        await ClientExamples.ConnectAsync(inRoot);
        await ClientExamples.StatesAsync(client);
        await ClientExamples.ReadOnlyAsync(inRoot).WaitAsync(timeout.Token);
        await WatchingExamples.WatchAsync(client, timeout.Token);
        await WatchingExamples.BeyondAsync(client, timeout.Token);
        await LockExamples.LockAsync(client, timeout.Token);
        await LockExamples.ProviderAsync(client, timeout.Token);
        await LockExamples.DelayAsync(client, timeout.Token);
        await LockExamples.ReadWriteLockAsync(client, timeout.Token);
        await LockExamples.SemaphoreAsync(client, timeout.Token);
        await LockExamples.MultiLockAsync(client, timeout.Token);
        await LeaderElectionExamples.LeaderAsync(client).WaitAsync(timeout.Token);
        await LeaderElectionExamples.TurnsAsync(client, timeout.Token);
        await RecipeExamples.QueueAsync(client, timeout.Token);
        await RecipeExamples.OrderAsync(client, timeout.Token);
        await RecipeExamples.BarrierAsync(client, timeout.Token);
        await RecipeExamples.DoubleBarrierAsync(client, timeout.Token);
        await RecipeExamples.CounterAndValueAsync(client, timeout.Token);
        await WatchingExamples.CachedValueAsync(client, timeout.Token);
        await RecipeExamples.ConfigurationAsync(client, timeout.Token);
        await WatchingExamples.CacheAsync(client, timeout.Token);
        await ServiceExamples.GroupAsync(client, timeout.Token);
        await ServiceExamples.RegistryAsync(client, timeout.Token);
        await ServiceExamples.PersistentNodesAsync(client, timeout.Token);
        await HostingExamples.HostAsync(inRoot).WaitAsync(timeout.Token);
        await HostingExamples.ConfiguredAsync(inRoot).WaitAsync(timeout.Token);
        HostingExamples.Clusters(inRoot, inRoot);
    }

    private static string Unindent(string text)
    {
        var lines = text.TrimEnd().Split('\n');
        int indent = lines.Where(static line => line.Length > 0).Min(static line => line.Length - line.TrimStart().Length);
        return string.Join('\n', lines.Select(line => line.Length > indent ? line[indent..] : string.Empty));
    }

    [GeneratedRegex("// example: (\\w+)\n(.*?)\n *// end", RegexOptions.Singleline)]
    private static partial Regex Marked();

    [GeneratedRegex("<!-- (\\w+) -->\n```csharp\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Fenced();
}

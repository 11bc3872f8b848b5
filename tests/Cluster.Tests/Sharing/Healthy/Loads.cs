namespace Coordination.Cluster.Tests.Sharing.Healthy;

/// <summary>The 400 nodes of a Solr cluster read the state of a collection, 900 kB, after each change.</summary>
internal sealed class SolrState : HealthyLoad
{
    public override TimeSpan Pace => TimeSpan.FromSeconds(3);

    public override Task RunRoundAsync(int round) => Writer.SetAsync("/state.json", RandomBytes(900_000));

    protected override async Task SetUpAsync()
    {
        await Writer.CreateAsync("/state.json", RandomBytes(900_000));
        var nodes = await JoinAsync(400);
        Cache(nodes, "/state.json", CacheScope.Data);
        Cache(nodes[..20], Members, CacheScope.List);
    }
}

/// <summary>20 instances have Curator's TreeCache of 5,000 providers, whose names are whole URLs, as in Dubbo. In each round, all
/// providers of one service are replaced.</summary>
internal sealed class CuratorCaches : HealthyLoad
{
    private const int Services = 50;
    private const int Providers = 100;

    public override async Task RunRoundAsync(int round)
    {
        int service = round % Services;
        int generation = round / Services;
        await ForEachAsync(Providers, provider => Writer.CreateAsync(PathOf(service, provider, generation + 1), [1]));
        await ForEachAsync(Providers, provider => Writer.DeleteAsync(PathOf(service, provider, generation)));
        await ForEachAsync(Providers, provider => Writer.SetAsync(PathOf(service, provider, generation + 1), [2]));
    }

    protected override async Task SetUpAsync()
    {
        await Writer.CreateAsync("/dubbo");
        await ForEachAsync(Services, service => Writer.CreateAsync($"/dubbo/{service}"));
        await ForEachAsync(Services * Providers, each => Writer.CreateAsync(PathOf(each / Providers, each % Providers, 0), [1]));
        Cache(await JoinAsync(20), "/dubbo", CacheScope.Tree);
    }

    private static string PathOf(int service, int provider, int generation) =>
        $"/dubbo/{service}/provider-{provider}-{generation}-".PadRight(640, 'x');
}

/// <summary>Kafka's controller reads and changes the states of 20,000 partitions, as after the loss of a broker. Each change checks
/// the controller's epoch. 30 brokers watch the notifications and each other.</summary>
internal sealed class KafkaController : HealthyLoad
{
    private const int Partitions = 20_000;

    public override TimeSpan Pace => TimeSpan.FromSeconds(3);

    public override async Task RunRoundAsync(int round)
    {
        byte[] state = RandomBytes(100);
        await ForEachAsync(Partitions, partition => Writer.CallAsync(connection => connection.GetDataAsync(PathOf(partition))));
        await ForEachAsync(Partitions, async partition =>
        {
            var reply = await Writer.CallAsync(connection => connection.MultiAsync(
                MultiOperation.Check("/controller_epoch", 0), MultiOperation.SetData(PathOf(partition), state)));
            Assert.All(reply.Value, static result => Assert.Equal(ErrorCode.Ok, result.Error));
        });
        await Writer.CreateAsync($"/isr_change_notification/{round}", RandomBytes(500_000));
    }

    protected override async Task SetUpAsync()
    {
        foreach (string path in (string[])["/controller_epoch", "/partitions", "/isr_change_notification"])
            await Writer.CreateAsync(path);
        await ForEachAsync(Partitions, partition => Writer.CreateAsync(PathOf(partition), RandomBytes(100)));
        var brokers = await JoinAsync(30);
        Cache(brokers, Members, CacheScope.List);
        Cache(brokers, "/isr_change_notification", CacheScope.Children);
    }

    private static string PathOf(int partition) => $"/partitions/topic-{partition / 100}-{partition % 100}";
}

/// <summary>In each round, HBase's master assigns 5,000 regions to 100 servers. Each server changes the znode of a region twice,
/// and three masters follow all of them.</summary>
internal sealed class HBaseAssignments : HealthyLoad
{
    private const int Regions = 5000;

    private LoadClient[] _servers = [];

    public override TimeSpan Pace => TimeSpan.FromSeconds(3);

    public override async Task RunRoundAsync(int round)
    {
        if (round > 0)
            await ForEachAsync(Regions, region => Writer.DeleteAsync(PathOf(round - 1, region)));
        await ForEachAsync(Regions, region => Writer.CreateAsync(PathOf(round, region), RandomBytes(150)));
        await ForEachAsync(Regions, async region =>
        {
            var server = _servers[region % _servers.Length];
            await server.SetAsync(PathOf(round, region), RandomBytes(150));
            await server.SetAsync(PathOf(round, region), RandomBytes(150));
        });
    }

    protected override async Task SetUpAsync()
    {
        await Writer.CreateAsync("/region-in-transition");
        _servers = await JoinAsync(100);
        var masters = await JoinAsync(3);
        Cache(masters, "/region-in-transition", CacheScope.Children);
        Cache(masters, Members, CacheScope.List);
    }

    private static string PathOf(int round, int region) => $"/region-in-transition/{round:x8}{region:x24}";
}

/// <summary>In each round, 200 participants of Helix write a current state of 500 kB at the same time. The controller then replaces
/// 100 external views of 50 kB, which 50 spectators follow.</summary>
internal sealed class HelixViews : HealthyLoad
{
    private const int Views = 100;

    private LoadClient[] _participants = [];

    public override TimeSpan Pace => TimeSpan.FromSeconds(4);

    public override async Task RunRoundAsync(int round)
    {
        byte[] state = RandomBytes(500_000);
        await ForEachAsync(_participants.Length, each => _participants[each].SetAsync($"/currentstates/{each}", state));
        await ForEachAsync(Views, view => Writer.SetAsync($"/externalview/{view}", RandomBytes(50_000)));
    }

    protected override async Task SetUpAsync()
    {
        await Writer.CreateAsync("/currentstates");
        await Writer.CreateAsync("/externalview");
        _participants = await JoinAsync(200);
        await ForEachAsync(_participants.Length, each => Writer.CreateAsync($"/currentstates/{each}"));
        await ForEachAsync(Views, view => Writer.CreateAsync($"/externalview/{view}", RandomBytes(50_000)));
        var spectators = await JoinAsync(50);
        Cache(spectators, "/externalview", CacheScope.Children);
        Cache(spectators, Members, CacheScope.List);
    }
}

/// <summary>400 clients have a recursive watch on 100 instances of services, which change 100 times per second.</summary>
internal sealed class ServiceDiscovery : HealthyLoad
{
    private const int Instances = 100;

    private LoadClient[] _watchers = [];
    private int[] _events = [];

    public override async Task RunRoundAsync(int round)
    {
        var sets = new List<Task>();
        for (int instance = 0; instance < Instances; instance++)
        {
            sets.Add(Writer.SetAsync($"/services/instance-{instance}", [1]));
            await Task.Delay(Pace / Instances * 0.9);
        }
        await Task.WhenAll(sets);
    }

    // As with ZooKeeper, a persistent watch misses the events between two connections.
    public override async Task VerifyAsync()
    {
        await Writer.CallAsync(static connection => connection.SyncAsync("/"));
        var stats = await Task.WhenAll(Enumerable.Range(0, Instances).Select(
            instance => Writer.CallAsync(connection => connection.ExistsAsync($"/services/instance-{instance}"))));
        int changes = stats.Sum(static stat => stat.Value.Version);
        await ForEachAsync(_watchers.Length, each => Wait.UntilAsync(
            () => _watchers[each].Losses.IsEmpty ? _events[each] == changes : _events[each] <= changes,
            () => $"a watcher has received {_events[each]} of {changes} events"));
        int[] before = [.. _events];
        await ForEachAsync(_watchers.Length, each => _watchers[each].CallAsync(static connection => connection.SyncAsync("/")));
        await Writer.SetAsync("/services/instance-0", [2]);
        await Wait.UntilAsync(() => _events.Zip(before).All(static pair => pair.First > pair.Second));
    }

    protected override async Task SetUpAsync()
    {
        await Writer.CreateAsync("/services");
        await ForEachAsync(Instances, instance => Writer.CreateAsync($"/services/instance-{instance}"));
        _watchers = await JoinAsync(400);
        _events = new int[_watchers.Length];
        await ForEachAsync(_watchers.Length, each =>
        {
            _watchers[each].Notified += _ => _events[each]++;
            return _watchers[each].WatchTreeAsync("/services");
        });
    }
}

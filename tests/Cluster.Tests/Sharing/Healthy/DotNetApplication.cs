using System.Collections.Concurrent;
using System.Text;
using Coordination.Client;

namespace Coordination.Cluster.Tests.Sharing.Healthy;

/// <summary>How a .NET application reaches the silos.</summary>
public enum Transport
{
    Tcp,
    Orleans,
}

/// <summary>200 instances of a .NET application, on all silos. Each has a change stream of all its znodes, live configuration, and
/// a cache: most of the routes, and a few of everything. Another application writes and reads on each silo.</summary>
internal sealed class DotNetApplication(Transport transport, bool hasPlans) : HealthyLoad
{
    public const string Root = "/app";
    public const string Settings = "/app/settings";

    private const string Routes = "/app/routes";
    private const string Plans = "/app/plans";
    private const string Tasks = "/app/tasks";
    private const int Instances = 200;
    private const int FullCaches = 4;
    private const int RouteCount = 10;
    private const int PlanCount = 2000;

    private readonly ConcurrentQueue<DotNetInstance> _instances = new();
    private readonly Lock _gate = new();
    private readonly Dictionary<string, byte[]> _znodes = [];
    private ChangeDigest _written = new();
    private DotNetInstance? _operator;
    private LoadClient[] _neighbours = [];
    private int _round;

    /// <summary>The data of each znode that is deleted.</summary>
    public static byte[] Plan { get; } = RandomBytes(10_000);

    public override IEnumerable<string> Losses => base.Losses.Concat(
        Clients.Where(static one => one.HasLostConnection).Select(static one => $"session {one.Client.Session} was disconnected"));

    private IEnumerable<DotNetInstance> Clients => _instances.Append(_operator).OfType<DotNetInstance>();

    private ICoordinationClient Operator => _operator!.Client;

    public override async Task RunRoundAsync(int round)
    {
        _round = round;
        await SetAsync($"{Settings}/round", Encoding.UTF8.GetBytes($"{round}"));
        await SetAsync($"{Routes}/{round % RouteCount}", RandomBytes(200));
        await ForEachAsync(_neighbours.Length, async each =>
        {
            // A silo that is short of memory rejects only writes that grow the tree.
            string path = $"/neighbour-{each}-{round}";
            await _neighbours[each].CreateAsync(path, [1]);
            await _neighbours[each].CallAsync(connection => connection.GetDataAsync(path));
        });
    }

    /// <summary>Deletes all plans in one request, and waits for the streams.</summary>
    public async Task DeletePlansAsync()
    {
        await Operator.DeleteRecursiveAsync(Plans);
        foreach (string path in Enumerable.Range(0, PlanCount).Select(static plan => $"{Plans}/{plan}").Append(Plans))
            Note(ZnodeChangeKind.Deleted, path, []);
        await WaitForStreamsAsync();
    }

    /// <summary>Creates as many znodes as fit into one request, and waits for the streams.</summary>
    public async Task CommitLargestMultiAsync()
    {
        const int MaxRequest = 1_048_575;
        const int BytesPerMulti = 17;
        const int BytesPerCreate = 64;
        var (count, rest) = Math.DivRem(MaxRequest - BytesPerMulti, BytesPerCreate);
        var tooLong = await Assert.ThrowsAnyAsync<CoordinationException>(() => CommitAsync(rest + 1));
        Assert.Contains($"{MaxRequest + 1} bytes", tooLong.Message, StringComparison.Ordinal);
        await CommitAsync(rest);
        await WaitForStreamsAsync();

        async Task CommitAsync(int padding)
        {
            var tasks = Enumerable.Range(0, count).Select(i => (Path: $"{Tasks}/{i:00000}", Data: new byte[i == 0 ? padding : 0]));
            await tasks.Aggregate(Operator.BeginTransaction(), static (all, one) => all.Create(one.Path, one.Data)).CommitAsync();
            foreach (var (path, data) in tasks)
                Note(ZnodeChangeKind.Created, path, data);
        }
    }

    public override async Task VerifyAsync()
    {
        // Shows that all watches still work after the event.
        await RunRoundAsync(_round + 1);
        foreach (var instance in _instances)
            await instance.VerifyAsync(_written, _znodes, $"{_round}");
    }

    public override async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Clients.Select(static one => one.DisposeAsync().AsTask()));
        await base.DisposeAsync();
    }

    protected override async Task SetUpAsync()
    {
        _neighbours = await Task.WhenAll(Enumerable.Range(0, Servers.Silos.Count).Select(ConnectAsync));
        _operator = await DotNetInstance.ConnectAsync(Servers, transport);
        foreach (string path in (string[])[Root, Settings, $"{Settings}/round", Routes, Tasks])
            await CreateAsync(path, []);
        await ForEachAsync(RouteCount, route => CreateAsync($"{Routes}/{route}", RandomBytes(200)));
        await CreateAsync(Plans, Plan);
        await ForEachAsync(hasPlans ? PlanCount : 0, plan => CreateAsync($"{Plans}/{plan}", Plan));
        long start = Operator.LastZxidSeen;
        _written = new ChangeDigest();
        await Parallel.ForAsync(0, Instances, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (each, _) =>
        {
            var instance = await DotNetInstance.ConnectAsync(Servers, transport);
            _instances.Enqueue(instance);
            await instance.StartAsync(start, each < FullCaches ? Root : Routes);
        });
        // The event must meet streams that have caught up with the log.
        await SetAsync(Root, [1]);
        await WaitForStreamsAsync();
    }

    private async Task WaitForStreamsAsync()
    {
        int count = _written.Count;
        foreach (var instance in _instances)
            await instance.ExpectChangesAsync(count);
    }

    private async Task CreateAsync(string path, byte[] data)
    {
        await Operator.CreateAsync(path, data);
        Note(ZnodeChangeKind.Created, path, data);
    }

    private async Task SetAsync(string path, byte[] data)
    {
        await Operator.SetDataAsync(path, data);
        Note(ZnodeChangeKind.DataSet, path, data);
    }

    private void Note(ZnodeChangeKind kind, string path, byte[] data)
    {
        lock (_gate)
        {
            _written = _written.With(kind, path, data);
            if (kind == ZnodeChangeKind.Deleted)
                _znodes.Remove(path);
            else
                _znodes[path] = data;
        }
    }
}

using Coordination.Inspection.Servers;
using Coordination.Inspection.Trees;
using Coordination.WebConsole.Access;
using Coordination.WebConsole.Pages;
using Coordination.WebConsole.Reading;

namespace Coordination.WebConsole.Servers;

/// <summary>Any ZooKeeper, through its client port.</summary>
/// <param name="users">The options of each user's client.</param>
/// <param name="queries">The servers.</param>
/// <param name="adminPort">The port of their admin servers; null to use four-letter words only.</param>
internal sealed class RemoteServer(RemoteUsers users, ServerQueries queries, int? adminPort) : IConsoleServer
{
    private const int MaxLag = 1000;

    // The list of sessions is useful without the numbers of ephemeral znodes, so it does not wait long for them.
    private static readonly TimeSpan _ephemeralScanTime = TimeSpan.FromSeconds(3);

    // ZooKeeper sends all names at once. The last list is kept for paging and for a search while typing.
    private volatile SortedNames? _lastList;

    public string Name => users.OptionsFor(null).ConnectionString;

    public int MaxRequestLength => users.OptionsFor(null).LongestRequest;

    public bool AuditsChanges => false;

    public IHistorySource? History => null;

    public CoordinationClientOptions ClientOptionsFor(Visitor visitor) => users.OptionsFor(visitor.User);

    public async IAsyncEnumerable<TreeZnode> ReadTreeAsync(ConsoleRequest request, string root)
    {
        await foreach (var znode in new TreeReader(await request.GetClientAsync()).ReadAsync(root, request.Token))
            yield return znode;
    }

    public async IAsyncEnumerable<string> ListChildrenAsync(ConsoleRequest request, string after, string search)
    {
        var client = await request.GetClientAsync();
        var stat = await client.ExistsAsync(request.Path, request.Token) ?? throw new NoNodeException("exists", request.Path);
        var list = _lastList;
        if (list is null || list.Key != (client, request.Path, stat.Pzxid, stat.Aversion))
        {
            var children = await client.GetChildrenAsync(request.Path, request.Token);
            string[] names = [.. children.Names];
            Array.Sort(names, StringComparer.Ordinal);
            _lastList = list = new SortedNames((client, request.Path, children.Stat.Pzxid, children.Stat.Aversion), names);
        }
        int index = Array.BinarySearch(list.Names, after, StringComparer.Ordinal);
        foreach (string name in list.Names.Skip(index < 0 ? ~index : index + 1))
        {
            if (name.Contains(search, StringComparison.OrdinalIgnoreCase))
                yield return name;
        }
    }

    public async Task<SessionList> ReadSessionsAsync(ConsoleRequest request, bool withEphemerals)
    {
        var owners = withEphemerals ? await CountEphemeralsAsync(request) : null;
        var connections = await ConnectionList.ReadAsync(queries, adminPort, request.Token);
        List<string> notes = [.. connections.Problems.Select(static problem => $"Addresses of clients are missing: {problem}.")];
        if (withEphemerals && owners is null)
            notes.Add("The tree is too large to count the ephemeral znodes. The page of a session lists them.");
        var sessions = connections.All.Select(static connection => connection.Session).Union(owners?.Keys.AsEnumerable() ?? []);
        return new SessionList([.. sessions.Select(Describe)], notes);

        SessionInfo Describe(long session)
        {
            var connection = connections.Find(session);
            return new SessionInfo(Ids.Format(session))
            {
                // Without a connection in the list, the client may use a server that the connection string lacks.
                IsConnected = connection is null ? null : true,
                Address = connection?.Address,
                ClientName = connection?.ClientName,
                Server = connection?.Server.ToString(),
                ConnectedSince = connection?.Since is { } since ? Times.FromUnix(since) : null,
                TimeoutMilliseconds = connection?.Timeout,
                Ephemerals = owners?.GetValueOrDefault(session),
                IsConsole = request.Services.Clients.Owns(session),
            };
        }
    }

    public IAsyncEnumerable<string> ListEphemeralsAsync(ConsoleRequest request, long session) =>
        new TreeScan(request).ReadAsync("/").Where(znode => znode.Stat?.EphemeralOwner == session)
            .Select(static znode => znode.Path);

    public async Task<ClusterReport> ReadClusterAsync(CancellationToken cancellationToken)
    {
        var status = await ClusterStatus.ReadAsync(queries, MaxLag, cancellationToken);
        return new ClusterReport(
            [.. status.Servers.Select(Describe)],
            [.. status.Findings.Select(static finding => finding with { Text = Display.Sentence(finding.Text) })],
            [.. status.Hints.Select(Display.Sentence)]);
    }

    public Task<FigureReport> ReadFiguresAsync(int seconds, CancellationToken cancellationToken) =>
        Task.FromResult(new FigureReport(IntervalSeconds: 0, Servers: []));

    private static async Task<Dictionary<long, int>?> CountEphemeralsAsync(ConsoleRequest request)
    {
        var scan = new TreeScan(request) { TimeLimit = _ephemeralScanTime };
        var owners = new Dictionary<long, int>();
        await foreach (var znode in scan.ReadAsync("/"))
        {
            if (znode.Stat is { EphemeralOwner: not 0 and var session })
                owners[session] = owners.GetValueOrDefault(session) + 1;
        }
        return scan.IsTruncated ? null : owners;
    }

    private static ServerReport Describe(ServerStatus server) => new(server.Server.ToString())
    {
        Role = server.Role,
        Zxid = server.Zxid is { } zxid ? Ids.Format(zxid) : null,
        Lag = server.Lag,
        Connections = (long?)server.Number("num_alive_connections"),
        Znodes = (long?)server.Number("znode_count"),
        Requests = (long?)server.Number("packets_received"),
        MeasuredRequests = (long?)(server.Number("cnt_readlatency") + server.Number("cnt_updatelatency")),
        LatencyMilliseconds = server.Number("sum_readlatency") + server.Number("sum_updatelatency"),
        QueueLength = (long?)server.Number("outstanding_requests"),
        Commits = (long?)server.Number("cnt_fsynctime"),
        FlushMilliseconds = server.FlushMilliseconds,
        Elections = server.Elections,
    };

    private sealed record SortedNames((CoordinationClient Client, string Path, long Pzxid, int Aversion) Key, string[] Names);
}

using System.Text;
using Coordination.Client;
using Coordination.Hosting.Activity;
using Coordination.Hosting.Options;
using Coordination.Hosting.Ports;
using Coordination.Inspection.Trees;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.History;
using Coordination.WebConsole;
using Coordination.WebConsole.Access;
using Coordination.WebConsole.Servers;
using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.Authentication;
using Coordination.ZooKeeperFrontend.Control;
using Coordination.ZooKeeperFrontend.FourLetterWords;

namespace Coordination.Hosting.Http.ConsoleHosting;

/// <summary>This silo, as its console sees it.</summary>
internal sealed class SiloServer : IConsoleServer
{
    private readonly IServiceProvider _services;
    private readonly SiloOptions _options;
    private readonly ReplicaTree _tree;
    private readonly ClusterReports _reports;

    public SiloServer(IServiceProvider services, SiloOptions options)
    {
        _services = services;
        _options = options;
        var replica = services.GetRequiredService<Replica>();
        _tree = new ReplicaTree(replica);
        _reports = new ClusterReports(services);
        History = new SiloHistory(services.GetRequiredService<ChangeHistory>(), replica, IdentitiesOf);
    }

    public string Name => _options.ReportedAddress;

    public int MaxRequestLength => _options.JuteMaxBuffer;

    public bool AuditsChanges => _options[KnownOptions.AuditEnable];

    public IHistorySource? History { get; }

    public CoordinationClientOptions ClientOptionsFor(Visitor visitor) => new()
    {
        ConnectionString = Name,
        ClientName = $"console@{ClientNames.Instance}",
        Transport = new InProcessTransport(
            _services.GetRequiredService<ZooKeeperConnectionHandler>(), visitor.Remote, [.. visitor.User?.Identities ?? []],
            MaxRequestLength, visitor.IsOperator),
        LongestReply = Math.Max(64 << 20, 2 * MaxRequestLength),
    };

    public bool MayAdminister(ConsoleRequest request) => request.Visitor.User is { IsReadOnly: false }
        && _services.GetRequiredService<Administrators>().Include(IdentitiesOf(request));

    public Permissions? PermissionsOf(ConsoleRequest request, string path) => _tree.PermissionsOf(path, IdentitiesOf(request));

    public IAsyncEnumerable<ZnodeChange> WatchChangesAsync(
        ConsoleRequest request, CoordinationClient client, long after, ChangeScope scope, CancellationToken cancellationToken)
    {
        // Without the extension, events have no ids, and the stream begins with a gap.
        if (client.Session?.Extensions.Has(Extension.WatchFrom) != true)
            return client.WatchChangesAsync(request.Path, after, scope, cancellationToken);
        var watched = new PastScope(Encoding.UTF8.GetBytes(request.Path), scope == ChangeScope.Tree, IdentitiesOf(request));
        return ActivatorUtilities.CreateInstance<SiloChangeStream>(_services, ResponseMemory.Of(request.Http), watched, after)
            .ReadAsync(cancellationToken);
    }

    public IAsyncEnumerable<TreeZnode> ReadTreeAsync(ConsoleRequest request, string root) =>
        _tree.Walk(root, IdentitiesOf(request), request.Token).ToAsyncEnumerable();

    public IAsyncEnumerable<string> ListChildrenAsync(ConsoleRequest request, string after, string search) =>
        _tree.ListChildren(request.Path, IdentitiesOf(request), after, search).ToAsyncEnumerable();

    public Task<SessionList> ReadSessionsAsync(ConsoleRequest request, bool withEphemerals) =>
        _reports.ReadSessionsAsync(request.Token);

    public IAsyncEnumerable<string> ListEphemeralsAsync(ConsoleRequest request, long session)
    {
        var visible = new VisiblePaths(_services.GetRequiredService<Replica>(), "/", IdentitiesOf(request));
        return _services.GetRequiredService<ServerListings>().EphemeralsOf(session).Where(visible.Contains).ToAsyncEnumerable();
    }

    public Task<ClusterReport> ReadClusterAsync(CancellationToken cancellationToken) =>
        _reports.ReadClusterAsync(cancellationToken);

    public Task<FigureReport> ReadFiguresAsync(int seconds, CancellationToken cancellationToken) =>
        _reports.ReadFiguresAsync(seconds, cancellationToken);

    private Identity[] IdentitiesOf(ConsoleRequest request) =>
    [
        .. ConnectionAuthentication.InitialIdentities(
            _services.GetRequiredService<FrontendOptions>().Authentication, request.Visitor.Remote.Address),
        .. request.Visitor.User?.Identities ?? [],
    ];
}

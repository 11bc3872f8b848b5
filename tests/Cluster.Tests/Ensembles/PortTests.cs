using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Coordination.Client;
using Coordination.Cluster.Tests.Clustering;
using Coordination.Ensemble.Transport;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Orleans.Hosting;
using Acl = Coordination.Protocol.Acl;
using ErrorCode = Coordination.Testing.RawProtocol.ErrorCode;
using Identity = Coordination.Protocol.Identity;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>What a visitor without credentials gets at the ports of a secured ensemble.</summary>
[Trait("Length", "long")]
public sealed class PortTests : IDisposable
{
    private const string Root = "/billing", Secret = "merger", Path = $"{Root}/{Secret}";

    private static readonly string[] s_words =
        ["ruok", "isro", "conf", "dirs", "envi", "mntr", "srvr", "stat", "cons", "crst", "srst", "dump", "wchc", "wchp", "diag"];

    private static readonly string[] s_pages =
    [
        "/", "/sessions", "/top", "/locks", "/history", "/cluster", "/orleans/", $"/tree{Root}", $"/download{Path}", "/login/link",
        "/api/v1/children/", $"/api/v1/znodes{Path}", "/api/v1/history/?recursive=true", "/api/v1/events/?recursive=true&after=0",
        "/api/v1/top", "/api/v1/locks", "/api/v1/sessions",
    ];

    private readonly TemporaryDirectory _files = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Wait.Timeout };
    private string _session = "";

    [LinuxFact]
    public async Task Visitor_gets_no_protected_path_or_value_and_changes_nothing_at_any_port()
    {
        await File.WriteAllTextAsync(_files.Combine("users"), "billing:secret\n");
        (int Http, int Metrics)[] ports = [.. Enumerable.Range(0, 3).Select(static _ => (FreePort.Take(), FreePort.Take()))];
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts with
        {
            NeedsNewProcesses = true,
            Arguments = silo =>
            [
                "--sasl-users-file", _files.Combine("users"), "--session-require-client-sasl-auth", "true",
                "--http-port", $"{ports[silo].Http}", "--metrics-port", $"{ports[silo].Metrics}",
            ],
        });
        foreach (var each in ensemble.Silos)
            await each.ExpectOutputAsync(SiloProcess.StartedText);
        await using var owner = await CoordinationClient.ConnectAsync(new CoordinationClientOptions
        {
            ConnectionString = ensemble.Silos[0].HostAndPort,
            Sasl = new SaslCredential("billing", "secret"),
            SessionTimeout = TimeSpan.FromSeconds(40),
        });
        Acl[] acl = [new(Protocol.Permissions.All, new Identity("sasl", "billing"))];
        await owner.CreateAsync(Root, Secret, new CreateOptions { Acl = acl });
        await owner.CreateAsync(Path, Secret, CreateOptions.Ephemeral with { Acl = acl });
        await owner.ExistsAsync(Path, static _ => { });
        _session = $"{owner.Session}";
        var silo = ensemble.Silos[0];
        string before = await DescribeAsync(silo, owner);

        var visits = new Dictionary<int, Func<IPEndPoint, Task>>
        {
            [silo.ClientEndPoint.Port] = VisitClientPortAsync,
            [ports[0].Http] = VisitHttpPortAsync,
            [ports[0].Metrics] = VisitMetricsPortAsync,
            [ensemble.Gateways[0].Port] = port => VisitGatewayAsync(ensemble.Options.Name, port),
            [ensemble.SiloPorts[0].Port] = VisitSiloPortAsync,
            [ensemble.PeerPorts.First()] = VisitEnsemblePortAsync,
        };
        Assert.Equal(visits.Keys.Order(), ListListeningPorts(silo).Order());
        foreach (var (port, visitAsync) in visits)
        {
            var direct = new IPEndPoint(IPAddress.Loopback, port);
            await using var proxy = new TcpProxy(direct);
            await visitAsync(direct);
            await visitAsync(proxy.EndPoint);
        }

        Assert.Equal(before, await DescribeAsync(silo, owner));
        Assert.Equal(_session, $"{owner.Session}");
        Assert.Equal("ready", (await _http.GetStringAsync($"http://127.0.0.1:{ports[0].Http}/healthz")).Split('\n')[0]);
    }

    public void Dispose()
    {
        _http.Dispose();
        _files.Dispose();
    }

    private static IEnumerable<int> ListListeningPorts(SiloProcess silo)
    {
        const string Listening = "0A";
        var open = silo.OpenFiles.ToHashSet();
        return ((string[])["/proc/net/tcp", "/proc/net/tcp6"]).Where(File.Exists).SelectMany(File.ReadAllLines)
            .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(fields => fields[3] == Listening && open.Contains($"socket:[{fields[9]}]"))
            .Select(static fields => int.Parse(fields[1].Split(':')[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture));
    }

    // The znodes, the servers and the restrictions.
    private static async Task<string> DescribeAsync(SiloProcess silo, CoordinationClient owner)
    {
        await owner.SyncAsync("/");
        var restrictions = await ToolRun.RunAsync(silo.HostAndPort, "restrict", "-o", "json");
        Assert.Equal(0, restrictions.ExitCode);
        string text = restrictions.Text + (await owner.GetDataAsync("/zookeeper/config")).Text;
        foreach (string path in (string[])["/", Root, Path])
            text += await owner.ExistsAsync(path);
        return text;
    }

    // Returns what a port sends until it closes the connection. The proxy closes it with a reset.
    private static async Task<string> ExchangeAsync(IPEndPoint port, string request)
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(port);
        await connection.Client.SendAsync(Encoding.Latin1.GetBytes(request));
        using var received = new MemoryStream();
        var end = await Record.ExceptionAsync(() => Wait.ForAsync(connection.GetStream().CopyToAsync(received)));
        Assert.True(end is null or IOException, $"the connection stays open: {end}");
        return Encoding.Latin1.GetString(received.ToArray());
    }

    private static async Task VisitSiloPortAsync(IPEndPoint port)
    {
        // The beginning of an Orleans preamble gets the TLS alert "access denied".
        Assert.Equal("\x15\x03\x03\0\x02\x02\x31", await ExchangeAsync(port, "\x64\0"));
        await VisitEnsemblePortAsync(port);
    }

    private static async Task VisitEnsemblePortAsync(IPEndPoint port)
    {
        Assert.DoesNotContain(Secret, await ExchangeAsync(port, "GET /commands/dump HTTP/1.0\r\n\r\n".PadRight(256)));
        Assert.False(await SiloProofTests.IsAcceptedAsync(port, key: null));
        Assert.False(await SiloProofTests.IsAcceptedAsync(port, new SecretTls("the secret of another ensemble")));
    }

    private static async Task VisitGatewayAsync(string cluster, IPEndPoint port)
    {
        await using var client = await OrleansClient.ConnectAsync(cluster, builder => builder.UseStaticClustering(port));
        var observer = client.Grains.CreateObjectReference<IZnodeObserver>(new EventRecorder());
        Func<Task>[] calls =
        [
            () => client.Znode(Root).GetAsync(), () => client.Znode(Root).GetChildrenAsync(),
            () => client.Znode(Path).DeleteAsync(), () => client.Znode("/").SetAsync([1]),
            () => client.Znode("/new").CreateAsync(new ZnodeCreation(null)),
            () => client.Znode("/").SubscribeRecursivelyAsync(observer), () => client.Sequencer.TakeAsync("counter", 1),
        ];
        foreach (var call in calls)
        {
            var rejection = await Assert.ThrowsAsync<ZnodeException>(call);
            Assert.Equal(Protocol.ErrorCode.SessionClosedRequireSaslAuth, rejection.Code);
        }
    }

    private async Task VisitClientPortAsync(IPEndPoint port)
    {
        foreach (string word in s_words)
            Assert.DoesNotContain(Secret, await ExchangeAsync(port, word));
        Assert.Equal("imok", await ExchangeAsync(port, "ruok"));
        Func<RawZooKeeperClient, Task<ErrorCode>>[] requests =
        [
            static async client => (await client.GetChildrenAsync(Root)).Error,
            static async client => (await client.GetDataAsync(Path)).Error,
            static async client => (await client.AddWatchAsync("/", AddWatchMode.PersistentRecursive)).Error,
            static async client => (await client.CreateAsync("/new", null)).Error,
        ];
        foreach (var request in requests)
        {
            await using var client = await RawZooKeeperClient.ConnectAsync(port);
            Assert.Equal(ErrorCode.SessionClosedRequireSaslAuth, await request(client));
        }
        string[][] commands =
        [
            ["end-session", _session, "--yes"], ["restrict", "sasl:billing", "--block", "--for", "1h"], ["drain", $"{port}"],
            ["ensemble", "remove", "3"], ["backup", _files.Combine("backup")], ["top"], ["console-link"],
        ];
        foreach (string[] command in commands)
        {
            // The test is the silo's user. A login that proves nothing keeps the tool from using the silo's file.
            var run = await ToolRun.RunAsync($"{port}", [.. command, "--digest", "local:guessed"]);
            Assert.True(run.ExitCode == 5, $"{command[0]} exits with {run.ExitCode}: {run.Text}{run.Error}");
        }
    }

    private async Task VisitHttpPortAsync(IPEndPoint port)
    {
        foreach (string page in s_pages)
            await ExpectAsync(HttpStatusCode.Unauthorized, HttpMethod.Get, port, page);
        await ExpectAsync(HttpStatusCode.Unauthorized, HttpMethod.Put, port, "/api/v1/znodes/new");
        await ExpectAsync(HttpStatusCode.Unauthorized, HttpMethod.Delete, port, $"/api/v1/sessions?id={_session}");
        await ExpectAsync(HttpStatusCode.Unauthorized, HttpMethod.Post, port, "/api/v1/console-link");
        string[] commands = [.. (await _http.GetStringAsync($"http://{port}/commands")).Split('"').Where(IsCommand)];
        Assert.Contains("/commands/watches", commands);
        foreach (string page in (string[])[.. commands, "/healthz", "/metrics"])
        {
            bool isReset = page.EndsWith("_reset", StringComparison.Ordinal);
            await ExpectAsync(isReset ? HttpStatusCode.Unauthorized : HttpStatusCode.OK, HttpMethod.Get, port, page);
        }

        static bool IsCommand(string text) => text.StartsWith("/commands/", StringComparison.Ordinal);
    }

    private async Task VisitMetricsPortAsync(IPEndPoint port)
    {
        await ExpectAsync(HttpStatusCode.OK, HttpMethod.Get, port, "/metrics");
        foreach (string page in (string[])[.. s_pages, "/commands/dump"])
            await ExpectAsync(HttpStatusCode.NotFound, HttpMethod.Get, port, page);
    }

    private async Task ExpectAsync(HttpStatusCode status, HttpMethod method, IPEndPoint port, string page)
    {
        using var request = new HttpRequestMessage(method, $"http://{port}{page}");
        using var response = await _http.SendAsync(request);
        Assert.Equal((page, status), (page, response.StatusCode));
        // The login page repeats the URL.
        if (!page.Contains(Secret))
            Assert.DoesNotContain(Secret, await response.Content.ReadAsStringAsync());
    }
}

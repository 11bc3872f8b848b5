using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Coordination.Client;
using Coordination.Cluster.Tests.Clustering;

namespace Coordination.Cluster.Tests.Spreading;

/// <summary>.NET clients move to emptier silos by themselves, at the pace of the product.</summary>
[Trait("Length", "long")]
public sealed partial class SpreadingTests(ITestOutputHelper output) : IAsyncDisposable
{
    private static readonly TimeSpan s_promisedTime = TimeSpan.FromMinutes(5);
    private static readonly ClusterOptions s_twoSilos = ClusterOptions.LongTimeouts with { Silos = 2 };

    // Clients end before their silos.
    private readonly Stack<IAsyncDisposable> _owned = [];

    public async ValueTask DisposeAsync()
    {
        while (_owned.TryPop(out var owned))
            await owned.DisposeAsync();
    }

    [Theory]
    [ClusteredModes]
    public async Task Thirty_clients_spread_over_two_added_silos_and_none_notices(ClusterMode mode)
    {
        var cluster = Own(await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts));
        // The ports of the later silos are not known yet.
        TcpProxy[] later = [.. Enumerable.Range(0, 2).Select(_ => Own(new TcpProxy(cluster.EndPoints[0])))];
        Array.ForEach(later, static proxy => proxy.Refuse());
        var overTcp = Options(string.Join(',', [.. cluster.EndPoints, .. later.Select(static proxy => proxy.EndPoint)]));
        var overOrleans = await OrleansOptionsAsync(cluster);
        List<WatchfulApplication> all = [];
        for (int i = 0; i < 30; i++)
            all.Add(Own(await WatchfulApplication.ConnectAsync(i % 2 == 0 ? overTcp : overOrleans)));
        await Task.WhenAll(all.Select(static one => one.StartAsync(pause: TimeSpan.FromSeconds(1))));

        foreach (var proxy in later)
        {
            proxy.Redirect((await cluster.AddSiloAsync()).ClientEndPoint);
            proxy.Restore();
        }

        int[] counts = [];
        var time = await Wait.UntilAsync(
            async () =>
            {
                counts = await CountConnectionsAsync(cluster);
                // A higher sum includes probes.
                return counts.Sum() == all.Count && counts.All(static count => count is >= 5 and <= 7);
            },
            s_promisedTime, () => $"the silos have {string.Join(", ", counts)} connections");
        await Task.WhenAll(all.Select(static one => one.ExpectUndisturbedAsync()));
        int moves = all.Sum(static one => one.Moves);
        output.WriteLine($"{string.Join(", ", counts)} connections after {time}, and {moves} moves");
        Assert.InRange(moves, 10, all.Count);
    }

    [Fact]
    public async Task Busy_clients_with_default_settings_move_unnoticed()
    {
        var cluster = await StartUnevenAsync(s_twoSilos);
        var overTcp = new CoordinationClientOptions { ConnectionString = string.Join(',', cluster.EndPoints) };
        var overOrleans = (await OrleansOptionsAsync(cluster)) with { SessionTimeout = overTcp.SessionTimeout };
        // A load balancer takes turns.
        int connections = 0;
        var balancer = Own(new TcpProxy(cluster.EndPoints[0])
        {
            Balance = () => cluster.EndPoints[Interlocked.Increment(ref connections) % 2],
        });
        var writer = Own(await CoordinationClient.ConnectAsync(Options(cluster.Silos[0].HostAndPort)));
        var writing = await ConnectToFirstAsync(overTcp);
        var following = await ConnectToFirstAsync(overOrleans);
        var balanced = await ConnectToFirstAsync(overTcp with { ConnectionString = $"{balancer.EndPoint}" });
        await writing.StartAsync(TimeSpan.Zero);
        await following.StartAsync(TimeSpan.Zero, writer);
        await balanced.StartAsync(TimeSpan.FromSeconds(1));

        await WaitForMovesAsync(writing, following, balanced);

        await Task.WhenAll(writing.ExpectUndisturbedAsync(), following.ExpectUndisturbedAsync(), balanced.ExpectUndisturbedAsync());
    }

    [Fact]
    public async Task Clients_stay_while_they_could_notice_a_move()
    {
        var cluster = await StartUnevenAsync(s_twoSilos);
        var options = Options(string.Join(',', cluster.EndPoints));
        var disabled = await ConnectToFirstAsync(options with { AllowRebalancing = false });
        var persistent = await ConnectToFirstAsync(options);
        var watch = await persistent.Client.WatchAsync("/", Protocol.AddWatchMode.Persistent);
        var expecting = await ConnectToFirstAsync(options);
        await expecting.Client.ExistsAsync("/missing", static _ => { });
        var orleans = Own(await OrleansClient.ConnectAsync(cluster));
        OrleansSession ticketHolder = null!;
        await Wait.UntilAsync(async () =>
            (ticketHolder = Own(await OrleansSession.OpenAsync(orleans.Grains))).Client.Session!.Id >> 56 == 1);
        var ticket = await ticketHolder.GetTicketAsync();

        // Two moves in a row take longer than the longest pause of the others.
        await WaitForMovesAsync(await ConnectToFirstAsync(options));
        await WaitForMovesAsync(await ConnectToFirstAsync(options));

        Assert.Equal((0, 0, 0), (disabled.Moves, persistent.Moves, expecting.Moves));
        Assert.Equal(ticket.AttachZxid, (await ticketHolder.GetTicketAsync()).AttachZxid);
        await watch.DisposeAsync();
        await disabled.Client.CreateAsync("/missing", "");
        await WaitForMovesAsync(persistent, expecting);
        Assert.Equal(0, disabled.Moves);
    }

    [Fact]
    public async Task Move_survives_a_failed_destination_a_full_queue_and_a_disposal()
    {
        var cluster = await StartUnevenAsync(s_twoSilos);
        var (failing, failingLink) = await ConnectWithLinkAsync();
        var (disposed, disposedLink) = await ConnectWithLinkAsync();
        var (session, disposedId) = (failing.Client.Session!, disposed.Client.Session!.Id);
        await disposed.Client.CreateAsync("/owned", "", CreateOptions.Ephemeral);
        var disposal = new TaskCompletionSource<Task>();

        failingLink.SilenceWithin(bytes => RawMove.IsAttachment(bytes, session.Id) ? 0 : -1);
        disposedLink.SilenceWithin(bytes =>
        {
            if (!RawMove.IsAttachment(bytes, disposedId))
                return -1;
            // Without the move, these would be in flight, and not in the queue.
            Task[] requests = [.. Enumerable.Range(0, 3).Select(_ => disposed.Client.ExistsAsync("/").AsTask())];
            disposal.SetResult(Task.WhenAll([.. requests, disposed.Client.DisposeAsync().AsTask()]));
            return -1;
        });

        await disposal.Task.Unwrap().WaitAsync(s_promisedTime);
        await failing.Client.SyncAsync();
        Assert.Null(await failing.Client.ExistsAsync("/owned"));
        await Wait.UntilAsync(() => failing.States.Count() >= 2, s_promisedTime, () => failing.Output);
        Assert.Equal([SessionState.Disconnected, SessionState.Connected], failing.States);
        await failing.Client.SyncAsync();
        Assert.Same(session, failing.Client.Session);

        async Task<(WatchfulApplication, TcpProxy)> ConnectWithLinkAsync()
        {
            var link = Own(new TcpProxy(cluster.EndPoints[1]));
            return (await ConnectToFirstAsync(Options($"{cluster.EndPoints[0]},{link.EndPoint}") with { MaxWaiting = 1 }), link);
        }
    }

    [Fact]
    public async Task Client_with_TLS_moves_only_once_the_destination_accepts_its_login()
    {
        using var files = new TemporaryDirectory();
        using var authority = new TestAuthority("authority");
        using var certificate = authority.SignFor("localhost");
        using var key = certificate.GetECDsaPrivateKey()!;
        await File.WriteAllTextAsync(files.Combine("certificate"), certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(files.Combine("key"), key.ExportPkcs8PrivateKeyPem());
        await File.WriteAllTextAsync(files.Combine("users0"), "billing:new\n");
        await File.WriteAllTextAsync(files.Combine("users1"), "billing:old\n");
        int[] ports = [FreePort.Take(), FreePort.Take()];
        var cluster = await StartUnevenAsync(s_twoSilos with
        {
            Arguments = silo =>
            [
                "--secure-client-port", $"{ports[silo]}", "--tls-client-auth", "none", "--tls-key", files.Combine("key"),
                "--tls-certificate", files.Combine("certificate"), "--sasl-users-file", files.Combine($"users{silo}"),
            ],
        });
        var link = Own(new TcpProxy(new IPEndPoint(IPAddress.Loopback, ports[1])));
        link.Refuse();
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            CustomTrustStore = { X509Certificate2.CreateFromPem(authority.Pem) },
        };
        var application = await ConnectToFirstAsync(Options($"127.0.0.1:{ports[0]},{link.EndPoint}") with
        {
            Tls = new SslClientAuthenticationOptions { TargetHost = "localhost", CertificateChainPolicy = trust },
            Sasl = new("billing", "new"),
            Credentials = [Credential.Digest("reports", "secret")],
            DefaultAcl = [new(Protocol.Permissions.All, new("sasl", "billing"))],
        });
        var identities = await application.Client.WhoAmIAsync();
        await application.StartAsync(TimeSpan.FromMilliseconds(100));

        link.Restore();
        await Wait.UntilAsync(() => application.Output.Contains("login has failed"), s_promisedTime, () => application.Output);
        Assert.Equal(0, application.Moves);
        await File.WriteAllTextAsync(files.Combine("users1"), "billing:new\n");
        await WaitForMovesAsync(application);

        await application.ExpectUndisturbedAsync();
        Assert.Equal(identities, await application.Client.WhoAmIAsync());
        await DisposeAsync();
    }

    // A busy machine must not cost a connection, which the applications would report.
    private static CoordinationClientOptions Options(string servers) =>
        new() { ConnectionString = servers, SessionTimeout = TimeSpan.FromSeconds(30) };

    private static Task WaitForMovesAsync(params WatchfulApplication[] applications) => Wait.UntilAsync(
        () => applications.All(static one => one.Moves > 0), s_promisedTime,
        () => string.Join("\n---\n", applications.Select(static one => one.Output)));

    private static async Task<int[]> CountConnectionsAsync(ITestCluster cluster)
    {
        string[] reports =
            await Task.WhenAll(cluster.EndPoints.Select(static silo => FourLetterWord.AskAsync(silo, "srvr", Wait.Timeout)));
        // Each report counts its own connection.
        return [.. reports.Select(static report => int.Parse(Connections().Match(report).Value, CultureInfo.InvariantCulture) - 1)];
    }

    [GeneratedRegex(@"(?<=Connections: )\d+")]
    private static partial Regex Connections();

    private T Own<T>(T disposable)
        where T : IAsyncDisposable
    {
        _owned.Push(disposable);
        return disposable;
    }

    // The first silo gets clients of another library, so that it keeps too many.
    private async Task<ITestCluster> StartUnevenAsync(ClusterOptions options)
    {
        var cluster = Own(await EnsembleCluster.StartAsync(options));
        for (int i = 0; i < 16; i++)
            Own(await cluster.ConnectAsync(0));
        return cluster;
    }

    private async Task<WatchfulApplication> ConnectToFirstAsync(CoordinationClientOptions options) =>
        Own(await WatchfulApplication.ConnectAsync(options, serverId: 1));

    private async Task<CoordinationClientOptions> OrleansOptionsAsync(ITestCluster cluster)
    {
        var orleans = await OrleansClient.ConnectAsync(cluster.Options.Name, one => one.UseGatewayDiscovery(cluster.Gateways));
        return Options("/").UseOrleans(Own(orleans).Grains);
    }
}

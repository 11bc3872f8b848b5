using System.Diagnostics;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Coordination.Client;
using Coordination.Hosting.Ensembles;
using Coordination.Hosting.Following;
using Coordination.Hosting.Options;
using Coordination.Migration.Files;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Connections.Security;
using Orleans.Hosting;

namespace Coordination.Compatibility.Tests.Security;

/// <summary>The rows of <see cref="PkiRow.Table"/>, with each port and each client.</summary>
[Trait("Length", "long")]
public sealed class PkiTests(TlsSilo silo) : IClassFixture<TlsSilo>
{
    public static TheoryData<string> Kinds => [.. PkiRow.Table.Keys];

    private IPEndPoint SecurePort => new(IPAddress.Loopback, silo.Ports["secure"]);

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Ports_give_the_same_result_at_each_connection(string kind)
    {
        var (trust, rows) = PkiRow.Table[kind];
        await silo.UseAsync(trust);
        await Assert.AllAsync(rows, row => ExpectAsync(row, silo.Ports));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    [Trait("Length", "release")]
    [Trait("Part", "clients")]
    public async Task ZooKeeper_gives_the_same_results(string kind)
    {
        var (trust, rows) = PkiRow.Table[kind];
        var ports = new Dictionary<string, int> { ["secure"] = FreePort.Take() };
        await using var server = await SiloProcess.StartAsync(new()
        {
            Command = ApacheZooKeeper.Command,
            Arguments =
            [
                "--secure-client-port", $"{ports["secure"]}", "--tls-trust", silo.Write("java-trust.pem", trust),
                "--tls-key-store", silo.Write("java.pem", TestCertificate.Leaf(PkiRow.Issuer).KeyStore),
            ],
        });
        // It opens the secure port last.
        await Wait.UntilAsync(
            () => IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(open => open.Port == ports["secure"]));
        await Assert.AllAsync(rows, row => ExpectAsync(row with { IsAccepted = row.IsAccepted || row.IsAcceptedByJava }, ports));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Clients_send_their_chains_and_connect_again(string kind)
    {
        var (trust, rows) = PkiRow.Table[kind];
        await silo.UseAsync(trust);
        foreach (var row in rows.Where(static row => row is { IsAccepted: true, RejectedBy: [] }).Take(2))
        {
            await using var proxy = new TcpProxy(SecurePort);
            await using var client = await ConnectAsync(proxy.EndPoint, row.Presented);
            string path = $"/{Guid.NewGuid()}";
            await client.CreateAsync(path, default, new CreateOptions { Mode = Protocol.CreateMode.Ephemeral });
            proxy.Cut();
            Assert.NotNull(await client.ExistsAsync(path));
            Assert.Contains(new("x509", row.Presented.Certificate.Subject), await client.WhoAmIAsync());
            // It connects for its session, and for each four-letter word.
            var run = await RunToolAsync(row.Presented, PkiRow.Issuer.Pem, "sessions");
            Assert.True(run.ExitCode == 0, run.Error);
            var context = row.Presented.Context;
            await ConnectToGatewayAsync(context);
            await ConnectToGatewayAsync(context);
            await ConnectSchedulerTwiceAsync(row.Presented, PkiRow.Issuer.Pem, Wait.Timeout);
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Servers_and_followers_check_the_server_that_they_connect_to(string kind)
    {
        var (trusted, rows) = PkiRow.Table[kind];
        string store = silo.Write("client.pem", TestCertificate.Leaf(PkiRow.Issuer).KeyStore);
        string trust = silo.Write("client-trust.pem", trusted);
        string[] arguments = ["--silo-tls", "true", "--silo-tls-trust", trust, "--tls-key-store", store];
        var options = SiloOptionsReader.Read(OptionSources.Read(arguments, new Dictionary<string, string>(), []).Configuration);
        var member = new CertificateTls(options.SiloTls!, options.Cluster, NullLoggerFactory.Instance);
        string settings = $"sslQuorum=true\nssl.quorum.keyStore.location={store}\nssl.quorum.trustStore.location={trust}";
        var follower = new QuorumSecurity(new ZooCfg("zoo.cfg", PropertiesFile.Parse(settings)), options, static _ => { });
        await Assert.AllAsync(rows.Concat(rows), async row =>
        {
            Assert.Equal(
                row.IsAccepted && !row.RejectedBy.Contains("ensemble"),
                await AcceptsAsync(row, stream => member.AuthenticateAsync(new SslStream(stream), isServer: false, default)));
            Assert.Equal(row.IsAccepted, await AcceptsAsync(row, stream => FollowAsync("127.0.0.1", stream)));
            Assert.False(await AcceptsAsync(row, stream => FollowAsync("another-host", stream)));
        });

        Task FollowAsync(string host, Stream stream) => Task.Run(() => follower.Secure(new(host, 0, 0), stream, default));
    }

    [Theory]
    [InlineData("root", "intermediate")]
    [InlineData("issuer", "expired")]
    [InlineData("issuer", "sibling")]
    [InlineData("issuer", "forged, with the real intermediate")]
    [InlineData("leaf", "trusted leaf")]
    [InlineData("leaf", "signed by a trusted leaf")]
    public async Task Tool_and_scheduler_check_the_server(string kind, string name)
    {
        var (trust, rows) = PkiRow.Table[kind];
        var row = rows.Single(each => each.Name == name);
        await silo.UseAsync(PkiRow.Root.Pem, row.Presented);
        var run = await RunToolAsync(TestCertificate.Leaf(PkiRow.Issuer), trust, "ls");
        Assert.Equal((row.IsAccepted ? 0 : 6, !row.IsAccepted), (run.ExitCode, run.Error.Contains("is not trusted")));
        // A rejecting scheduler repeats its attempt each second.
        var connecting = ConnectSchedulerTwiceAsync(
            TestCertificate.Leaf(PkiRow.Issuer), trust, row.IsAccepted ? Wait.Timeout : TimeSpan.FromSeconds(2));
        if (row.IsAccepted)
            await connecting;
        else
            Assert.Contains("check Trust", (await Assert.ThrowsAnyAsync<Exception>(() => connecting)).Message);
    }

    [Fact]
    public async Task Client_cannot_connect_again_after_its_authority_is_removed()
    {
        await silo.UseAsync(PkiRow.Issuer.Pem);
        await silo.Process.ExpectOutputAsync("Trusting all certificates of the authority CN=issuer on the secure client port");
        await using var proxy = new TcpProxy(SecurePort);
        await using var client = await ConnectAsync(proxy.EndPoint, TestCertificate.Leaf(PkiRow.Issuer, "removed"));
        await silo.UseAsync(TestCertificate.Authority("another", PkiRow.Root).Pem);
        proxy.Cut();
        await silo.Process.ExpectOutputAsync("invalid client certificate CN=removed");
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    [Trait("Length", "release")]
    [Trait("Part", "soak")]
    public async Task Silos_form_a_cluster_again_after_a_restart(string kind)
    {
        var (trust, rows) = PkiRow.Table[kind];
        string[] arguments =
        [
            "--silo-tls", "true", "--silo-tls-trust", silo.Write("cluster-trust.pem", trust),
            "--tls-key-store", silo.Write("cluster.pem", rows[0].Presented.KeyStore),
        ];
        await using var cluster = await EnsembleCluster.StartAsync(
            ClusterOptions.LongTimeouts with { Silos = 2, Name = "coordination", Arguments = _ => arguments });
        // Orleans has started only when it has reached all active silos.
        await Task.WhenAll(cluster.Silos.Select(static each => each.ExpectOutputAsync("Started version")));
        Assert.Equal(0, await cluster.Silos[1].TerminateAsync(Wait.Timeout));
        await cluster.Silos[1].StartAgainAsync();
        await cluster.Silos[1].ExpectOutputAsync("Started version");
        Assert.DoesNotContain("invalid certificate", cluster.Output);
    }

    private static X509ChainPolicy TrustRoot() => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        RevocationMode = X509RevocationMode.NoCheck,
        CustomTrustStore = { X509Certificate2.CreateFromPem(PkiRow.Root.Pem) },
    };

    private static Task<CoordinationClient> ConnectAsync(IPEndPoint server, TestCertificate own) =>
        CoordinationClient.ConnectAsync(new CoordinationClientOptions
        {
            ConnectionString = $"{server}",
            InitialConnectTimeout = Wait.Timeout,
            // .NET resumes a session only with a server that has a name.
            Tls = new()
            {
                TargetHost = TestCertificate.SiloName,
                ClientCertificateContext = own.Context,
                CertificateChainPolicy = TrustRoot(),
            },
        });

    private static async Task<bool> AcceptsAsync(PkiRow row, Func<Stream, Task> authenticate)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using var accepted = await listener.AcceptTcpClientAsync();
        await using var server = new SslStream(accepted.GetStream());
        var serving = server.AuthenticateAsServerAsync(
            new SslServerAuthenticationOptions { ServerCertificateContext = row.Presented.Context });
        var failure = await Record.ExceptionAsync(() => Wait.ForAsync(authenticate(client.GetStream())));
        client.Close();
        await Record.ExceptionAsync(() => serving);
        Assert.True(failure is null or AuthenticationException or { InnerException: AuthenticationException }, $"{failure}");
        return failure is null;
    }

    private async Task ConnectSchedulerTwiceAsync(TestCertificate own, string trust, TimeSpan timeout)
    {
        await silo.Process.ExpectOutputAsync("Started version");
        await using var proxy = new TcpProxy(new IPEndPoint(IPAddress.Loopback, silo.Ports["gateway"]));
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddCoordinationOrleansClient(
            $"{proxy.EndPoint};Certificate={silo.Write("own.pem", own.KeyStore)};Trust={silo.Write("own-ca.pem", trust)}",
            options => options with { InitialConnectTimeout = timeout });
        using var host = builder.Build();
        await Wait.ForAsync(host.StartAsync());
        var client = host.Services.GetRequiredService<ICoordinationClient>();
        string path = $"/{Guid.NewGuid()}";
        await client.CreateAsync(path, CreateOptions.Ephemeral);
        proxy.Cut();
        Assert.NotNull(await client.ExistsAsync(path));
        await host.StopAsync();
    }

    // As in docs/operate/security.md.
    private async Task ConnectToGatewayAsync(SslStreamCertificateContext own)
    {
        using var host = new HostBuilder().UseOrleansClient(orleans => orleans
            .UseLocalhostClustering(silo.Ports["gateway"], "coordination", "coordination")
            .UseTls(options =>
            {
                options.ClientCertificateMode = RemoteCertificateMode.NoCertificate;
                options.OnAuthenticateAsClient = (_, authentication) =>
                {
                    var ssl = (SslClientAuthenticationOptions)authentication.SslClientAuthenticationOptions;
                    ssl.TargetHost = TestCertificate.SiloName;
                    ssl.ClientCertificateContext = own;
                    ssl.CertificateChainPolicy = TrustRoot();
                };
            })).Build();
        await Wait.ForAsync(host.StartAsync());
        await host.StopAsync();
    }

    private Task<ToolRun> RunToolAsync(TestCertificate own, string trust, string command) => ToolRun.RunAsync(
        $"{SecurePort}", command, "--tls-cert", silo.Write("tool.pem", own.KeyStore), "--tls-ca", silo.Write("tool-ca.pem", trust));

    private async Task ExpectAsync(PkiRow row, Dictionary<string, int> ports)
    {
        string[] arguments =
        [
            Path.Combine(RepositoryRoot.Path, "tests/Compatibility.Tests/Security/connect_twice.py"),
            silo.Write("client.pem", row.Presented.KeyStore), .. ports.Select(static port => $"{port.Key}={port.Value}"),
        ];
        string output = await ClientProgram.RunAsync(new ProcessStartInfo("python3", arguments), "python3", Wait.Timeout);
        Assert.Equal(
            ports.Keys.Select(port => $"{port} {(row.IsAccepted && !row.RejectedBy.Contains(port) ? "++++" : "----")}"),
            output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }
}

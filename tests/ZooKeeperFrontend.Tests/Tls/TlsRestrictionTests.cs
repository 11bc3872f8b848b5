using System.Collections;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Coordination.Hosting.Ensembles;
using Coordination.Hosting.Options;
using Coordination.ZooKeeperFrontend.Tests.Options;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.ZooKeeperFrontend.Tests.Tls;

/// <summary>The versions, cipher suites and client certificates that each TLS port accepts.</summary>
public sealed class TlsRestrictionTests : IDisposable
{
    // Not the first choice of OpenSSL.
    private const TlsCipherSuite Suite = TlsCipherSuite.TLS_AES_128_GCM_SHA256;
    private const TlsCipherSuite OlderSuite = TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256;

    private readonly TemporaryDirectory _folder = new();
    private readonly TestAuthority _authority = new("servers");
    private readonly X509Certificate2 _certificate;

    public TlsRestrictionTests()
    {
        _certificate = _authority.SignFor("silo.coordination");
        File.WriteAllText(Store, PemFile.Of(_certificate));
        File.WriteAllText(Trust, _authority.Pem);
    }

    private string Store => _folder.Combine("store.pem");

    private string Trust => _folder.Combine("trust.pem");

    public void Dispose()
    {
        _certificate.Dispose();
        _authority.Dispose();
        _folder.Dispose();
    }

    [LinuxFact]
    public async Task Ports_accept_only_the_protocols_and_suites_of_the_zoo_cfg()
    {
        int[] ports = [FreePort.Take(), FreePort.Take(), FreePort.Take()];
        await using var silo = await StartAsync(
            $"""
            secureClientPort={ports[0]}
            secureClientPortAddress=127.0.0.1
            ssl.keyStore.location={Store}
            ssl.clientAuth=none
            ssl.enabledProtocols=TLSv1.3
            ssl.ciphersuites={Suite},{OlderSuite}
            ssl.quorum.enabledProtocols=TLSv1.3
            ssl.quorum.ciphersuites={Suite},{OlderSuite}
            """,
            "--http-tls", "true", "--http-port", $"{ports[1]}", "--silo-tls", "true", "--silo-tls-trust", Trust,
            "--gateway-port", $"{ports[2]}");
        foreach (int port in ports)
        {
            Assert.Equal(Suite, await HandshakeAsync(port, SslProtocols.None));
            Assert.Null(await HandshakeAsync(port, SslProtocols.Tls12));
        }
    }

    [LinuxFact]
    public async Task Port_of_an_ensemble_accepts_only_the_configured_protocols_and_suites()
    {
        string[] arguments =
        [
            "--silo-tls", "true", "--silo-tls-trust", Trust, "--tls-key-store", Store, "--silo-tls-protocols", "TLSv1.2",
            "--silo-tls-cipher-suites", $"{Suite},{OlderSuite}",
        ];
        var options = SiloOptionsReader.Read(OptionSources.Read(arguments, new Hashtable(), []).Configuration);
        var tls = new CertificateTls(options.SiloTls!, options.Cluster, NullLoggerFactory.Instance);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var handshake = HandshakeAsync(((IPEndPoint)listener.LocalEndpoint).Port, SslProtocols.None);
        using var timeout = new CancellationTokenSource(RunningSilo.Soon);
        using var accepted = await listener.AcceptTcpClientAsync(timeout.Token);
        await using var stream = new SslStream(accepted.GetStream());
        await tls.AuthenticateAsync(stream, isServer: true, timeout.Token);
        Assert.Equal(OlderSuite, await handshake);
    }

    [LinuxFact]
    public async Task AdminServer_needs_HTTPS_and_a_certificate_of_the_quorum()
    {
        using var clients = new TestAuthority("clients");
        using var ofClient = clients.Sign("CN=client");
        await File.WriteAllTextAsync(_folder.Combine("clients.pem"), clients.Pem);
        await File.WriteAllBytesAsync(_folder.Combine("quorum.p12"), _certificate.Export(X509ContentType.Pkcs12, "secret"));
        int port = FreePort.Take();
        await using var silo = await StartAsync(
            $"""
            admin.forceHttps=true
            admin.needClientAuth=true
            ssl.trustStore.location={_folder.Combine("clients.pem")}
            ssl.quorum.keyStore.location={_folder.Combine("quorum.p12")}
            ssl.quorum.keyStore.password=secret
            ssl.quorum.trustStore.location={Trust}
            """,
            "--http-port", $"{port}");
        Assert.Contains("ruok", await GetAsync("https", _certificate));
        await Assert.ThrowsAsync<HttpRequestException>(() => GetAsync("https", ofClient));
        await Assert.ThrowsAsync<HttpRequestException>(() => GetAsync("https", null));
        await Assert.ThrowsAsync<HttpRequestException>(() => GetAsync("http", null));

        async Task<string> GetAsync(string scheme, X509Certificate2? certificate)
        {
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, SslOptions = ClientOptions(certificate) });
            return await http.GetStringAsync($"{scheme}://127.0.0.1:{port}/commands/ruok");
        }
    }

    [LinuxFact]
    public void Restriction_without_a_possible_handshake_or_effect_is_rejected()
    {
        Assert.Contains("must be TLSv1.2, TLSv1.3", MessageFor("--tls-protocols", "TLSv1.2,TLS1.3"));
        Assert.Contains("contains 4865, but", MessageFor("--tls-cipher-suites", $"{Suite},4865"));
        Assert.Contains("for a version in", MessageFor("--tls-protocols", "TLSv1.3", "--tls-cipher-suites", $"{OlderSuite}"));
        Assert.Contains("needs --silo-tls true", MessageFor("--silo-tls-protocols", "TLSv1.3"));
        Assert.Contains("needs --http-tls true", MessageFor("--http-tls-client-auth", "need"));
        Assert.Contains("requires --http-tls-trust", MessageFor("--http-tls", "true", "--http-tls-client-auth", "need"));

        string MessageFor(params string[] arguments) => RejectedOptions.MessageFor(
            ["--secure-client-port", "2281", "--tls-key-store", Store, "--tls-client-auth", "none", .. arguments]);
    }

    private static SslClientAuthenticationOptions ClientOptions(X509Certificate2? certificate) => new()
    {
        TargetHost = "localhost",
        RemoteCertificateValidationCallback = static (_, _, _, _) => true,
        ClientCertificateContext =
            certificate is null ? null : SslStreamCertificateContext.Create(certificate, null, offline: true),
    };

    // Null if the server rejects the handshake.
    private async Task<TlsCipherSuite?> HandshakeAsync(int port, SslProtocols protocols)
    {
        using var timeout = new CancellationTokenSource(RunningSilo.Soon);
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port, timeout.Token);
        await using var stream = new SslStream(client.GetStream());
        var options = ClientOptions(_certificate);
        options.EnabledSslProtocols = protocols;
        try
        {
            await stream.AuthenticateAsClientAsync(options, timeout.Token);
            return stream.NegotiatedCipherSuite;
        }
        catch (Exception e) when (e is AuthenticationException or IOException)
        {
            return null;
        }
    }

    private async Task<SiloProcess> StartAsync(string settings, params string[] arguments)
    {
        await File.WriteAllTextAsync(
            _folder.Combine("zoo.cfg"), $"clientPortAddress=127.0.0.1\nadmin.serverAddress=127.0.0.1\n{settings}");
        return await SiloProcess.StartAsync(new() { Arguments = ["--zoo-cfg", _folder.Combine("zoo.cfg"), .. arguments] });
    }
}

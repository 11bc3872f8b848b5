using System.Security.Cryptography.X509Certificates;

[assembly: AssemblyFixture(typeof(Coordination.Tool.Tests.Servers))]

namespace Coordination.Tool.Tests;

/// <summary>A silo with TLS, and an Apache ZooKeeper. All classes share them, so each test uses znodes of its own.</summary>
public sealed class Servers : SkippableFixture
{
    private const string Users = """
        Server {
          org.apache.zookeeper.server.auth.DigestLoginModule required
          user_ann="the secret";
        };
        """;

    private readonly TemporaryDirectory _files = new();
    private readonly int _tlsPort = FreePort.Take();
    private TestSilo? _silo;
    private SiloProcess? _zooKeeper;

    public string this[ServerKind kind] =>
        kind == ServerKind.Silo ? Started(_silo).ConnectionString : Started(_zooKeeper).HostAndPort;

    /// <summary>Where the silo accepts connections by TLS.</summary>
    public string Tls => Started($"localhost:{_tlsPort}");

    /// <summary>The authority that has signed the certificate of the silo.</summary>
    public string AuthorityFile => _files.Combine("authority.pem");

    /// <summary>The certificate and the key of the silo, which a client may use, too.</summary>
    public (string Certificate, string Key) TlsFiles => (_files.Combine("own.pem"), _files.Combine("own.key"));

    public override async ValueTask DisposeAsync()
    {
        if (_silo is not null)
            await _silo.DisposeAsync();
        if (_zooKeeper is not null)
            await _zooKeeper.DisposeAsync();
        _files.Dispose();
    }

    protected override async Task StartAsync()
    {
        string users = _files.Combine("users.conf");
        await File.WriteAllTextAsync(users, Users);
        await WriteCertificatesAsync();
        _zooKeeper = SiloProcess.Launch(new SiloOptions
        {
            Command = ApacheZooKeeper.Command,
            Arguments = ["--sasl-users-file", users],
            Environment = new Dictionary<string, string> { ["JAVA_TOOL_OPTIONS"] = "-Dzookeeper.forceSync=no" },
        });
        _silo = await BackupSilo.StartAsync(
            "--four-letter-words", "srvr,mntr", "--sasl-users-file", users, "--secure-client-port", $"{_tlsPort}", "--tls-trust", AuthorityFile,
            "--tls-certificate", TlsFiles.Certificate, "--tls-key", TlsFiles.Key, "--tls-handshake-timeout", "30000");
        await _zooKeeper.WaitUntilStartedAsync();
    }

    private async Task WriteCertificatesAsync()
    {
        using var authority = new TestAuthority("an authority");
        using var own = authority.Sign("CN=localhost");
        using var key = own.GetECDsaPrivateKey()!;
        await File.WriteAllTextAsync(AuthorityFile, authority.Pem);
        await File.WriteAllTextAsync(TlsFiles.Certificate, own.ExportCertificatePem());
        await File.WriteAllTextAsync(TlsFiles.Key, key.ExportPkcs8PrivateKeyPem());
    }
}

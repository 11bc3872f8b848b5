using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Orleans.Connections.Security;
using Orleans.Hosting;

namespace Coordination.Cluster.Tests.Clustering;

/// <summary>Silos with <c>--silo-tls</c>, and certificates for their clients.</summary>
internal sealed class TlsCluster : IAsyncDisposable
{
    public const string Name = "cluster";
    public const string SiloName = $"silo.{Name}";
    public const string ClientName = $"client.{Name}";

    private const int Silos = 2;

    private readonly TemporaryDirectory _directory = new();
    private readonly int[] _siloPorts = [FreePort.Take(), FreePort.Take(), FreePort.Take()];
    private PostgresCluster? _cluster;

    /// <summary>The authority that the silos trust.</summary>
    public TestAuthority Authority { get; } = new("silos");

    public PostgresCluster Cluster => _cluster ?? throw new InvalidOperationException("the silos are not started");

    public int SiloPort => _siloPorts[0];

    /// <summary>Starts two silos. A third silo would present the certificate of a client.</summary>
    public static async Task<TlsCluster> StartAsync()
    {
        var silos = new TlsCluster();
        try
        {
            await File.WriteAllTextAsync(silos._directory.Combine("trust.pem"), silos.Authority.Pem);
            silos.Write("silo", SiloName);
            silos.Write("client", ClientName);
            silos._cluster = await PostgresCluster.StartAsync(new ClusterOptions
            {
                Silos = Silos,
                Name = Name,
                Arguments = number => silos.Arguments(number, number < Silos ? "silo" : "client"),
            });
            return silos;
        }
        catch
        {
            await silos.DisposeAsync();
            throw;
        }
    }

    public Task<OrleansClient> ConnectAsync(X509Certificate2? certificate, string siloName = SiloName) => OrleansClient.ConnectAsync(
        Cluster,
        client => FailAtOnce(client).UseTls(options =>
        {
            options.LocalCertificate = certificate;
            options.ClientCertificateMode =
                certificate is null ? RemoteCertificateMode.NoCertificate : RemoteCertificateMode.RequireCertificate;
            options.OnAuthenticateAsClient = (_, authentication) => Authenticate(
                (SslClientAuthenticationOptions)authentication.SslClientAuthenticationOptions, siloName);
        }));

    public Task<OrleansClient> ConnectWithoutTlsAsync() => OrleansClient.ConnectAsync(Cluster, client => FailAtOnce(client));

    /// <summary>Configures how a client authenticates a silo.</summary>
    public void Authenticate(SslClientAuthenticationOptions options, string siloName = SiloName)
    {
        options.TargetHost = siloName;
        options.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            CustomTrustStore = { X509Certificate2.CreateFromPem(Authority.Pem) },
        };
    }

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
            await _cluster.DisposeAsync();
        Authority.Dispose();
        _directory.Dispose();
    }

    // By default, a client retries for a minute.
    private static IClientBuilder FailAtOnce(IClientBuilder client) =>
        client.UseConnectionRetryFilter(static (_, _) => Task.FromResult(false));

    private string[] Arguments(int number, string certificate) =>
    [
        "--silo-port", $"{_siloPorts[number]}", "--silo-tls", "true", "--silo-tls-trust", _directory.Combine("trust.pem"),
        "--tls-certificate", _directory.Combine($"{certificate}.pem"), "--tls-key", _directory.Combine($"{certificate}.key"),
    ];

    private void Write(string file, string dnsName)
    {
        using var certificate = Authority.SignFor(dnsName);
        using var key = certificate.GetECDsaPrivateKey()!;
        File.WriteAllText(_directory.Combine($"{file}.pem"), certificate.ExportCertificatePem());
        File.WriteAllText(_directory.Combine($"{file}.key"), key.ExportPkcs8PrivateKeyPem());
    }
}

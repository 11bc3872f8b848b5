using System.Net.Security;
using System.Security.Authentication;

namespace Coordination.ZooKeeperFrontend.Tls;

/// <summary>The TLS options of a port.</summary>
internal sealed record TlsOptions
{
    public const SslProtocols AllProtocols = SslProtocols.Tls12 | SslProtocols.Tls13;

    /// <summary>The name of the ports in messages.</summary>
    public string Ports { get; init; } = "the secure client port";

    /// <summary>The PEM file with the server's certificate and its intermediate certificates; null if there is a key
    /// store.</summary>
    public string? Certificate { get; init; }

    /// <summary>The PEM file with the key of <see cref="Certificate"/>.</summary>
    public string? Key { get; init; }

    /// <summary>The PKCS #12, JKS or PEM file with the certificate and its key; ZooKeeper's <c>ssl.keyStore.location</c>.</summary>
    public string? KeyStore { get; init; }

    /// <summary>The file whose first line is the password of the key or the key store; null for no password; ZooKeeper's
    /// <c>ssl.keyStore.passwordPath</c>.</summary>
    public string? PasswordFile { get; init; }

    /// <summary>The password in a zoo.cfg, which applies if there is no <see cref="PasswordFile"/>.</summary>
    public string? Password { get; init; }

    /// <summary>The PEM, PKCS #12 or JKS file with the certificates that are trusted for clients; ZooKeeper's
    /// <c>ssl.trustStore.location</c>.</summary>
    public string? Trust { get; init; }

    /// <summary>Whether a <see cref="Trust"/> with a root trusts only its self-signed entries.</summary>
    public bool PrefersRoots { get; init; }

    /// <summary>The DNS name that other silos require in the certificate; null for a port that only clients use.</summary>
    public string? SiloName { get; init; }

    /// <summary>Like <see cref="PasswordFile"/>, for <see cref="Trust"/>.</summary>
    public string? TrustPasswordFile { get; init; }

    /// <summary>Like <see cref="Password"/>, for <see cref="Trust"/>.</summary>
    public string? TrustPassword { get; init; }

    public ClientAuthentication ClientAuthentication { get; init; } = ClientAuthentication.Need;

    /// <summary>The accepted versions of TLS; ZooKeeper's <c>ssl.enabledProtocols</c>.</summary>
    public SslProtocols Protocols { get; init; } = AllProtocols;

    /// <summary>The accepted cipher suites; null for those of the system; ZooKeeper's <c>ssl.ciphersuites</c>.</summary>
    public CipherSuitesPolicy? CipherSuites { get; init; }

    /// <summary>The subject of the superuser's certificate; ZooKeeper's
    /// <c>zookeeper.X509AuthenticationProvider.superUser</c>.</summary>
    public string? SuperUser { get; init; }

    /// <summary>The timeout of a handshake; ZooKeeper's <c>ssl.handshakeDetectionTimeoutMillis</c>.</summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The maximum number of concurrent handshakes; 0 for no limit; ZooKeeper's
    /// <c>zookeeper.netty.server.outstandingHandshake.limit</c>.</summary>
    public int MaxHandshakes { get; init; } = 1000;

    /// <summary>All files, which are read again when they change.</summary>
    public IEnumerable<string> Files =>
        ((string?[])[Certificate, Key, KeyStore, PasswordFile, Trust, TrustPasswordFile]).OfType<string>();
}

/// <summary>Whether clients must present a certificate; ZooKeeper's <c>ssl.clientAuth</c>.</summary>
internal enum ClientAuthentication
{
    /// <summary>No certificate is requested.</summary>
    None,

    /// <summary>A certificate is optional, but must be valid.</summary>
    Want,

    /// <summary>A valid certificate is required.</summary>
    Need,
}

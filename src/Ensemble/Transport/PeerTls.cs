using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Coordination.Ensemble.Transport;

/// <summary>Mutual TLS between members.</summary>
internal abstract class PeerTls
{
    /// <summary>The name that the connecting side asks for.</summary>
    public abstract string Name { get; }

    public Task AuthenticateAsync(SslStream stream, bool isServer, CancellationToken cancellationToken)
    {
        if (isServer)
        {
            var server = new SslServerAuthenticationOptions
            {
                ClientCertificateRequired = true,
                RemoteCertificateValidationCallback = Validate,
                AllowTlsResume = false,
            };
            Configure(server);
            return stream.AuthenticateAsServerAsync(server, cancellationToken);
        }
        var client = new SslClientAuthenticationOptions
        {
            TargetHost = Name,
            RemoteCertificateValidationCallback = Validate,
            AllowTlsResume = false,
        };
        Configure(client);
        return stream.AuthenticateAsClientAsync(client, cancellationToken);
    }

    public abstract void Configure(SslServerAuthenticationOptions handshake);

    public abstract void Configure(SslClientAuthenticationOptions handshake);

    public abstract bool IsMember(X509Certificate2 certificate, X509Chain? chain, SslPolicyErrors errors);

    private bool Validate(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors) =>
        certificate is X509Certificate2 presented && IsMember(presented, chain, errors);
}

/// <summary>TLS with a key that all members derive from a shared secret. Having the key proves the membership.</summary>
internal sealed class SecretTls : PeerTls
{
    /// <summary>Anyone who reaches the port sees the public key, and can try secrets against it.</summary>
    public const int MinSecretLength = 16;

    private const int Iterations = 100_000;

    private readonly byte[] _publicKey;
    private readonly SslStreamCertificateContext _certificate;

    public SecretTls(string secret)
        : this(Rfc2898DeriveBytes.Pbkdf2(
            Encoding.UTF8.GetBytes(secret), "coordination ensemble"u8, Iterations, HashAlgorithmName.SHA256, outputLength: 32))
    {
    }

    /// <param name="scalar">32 bytes that cannot be guessed. They are changed.</param>
    public SecretTls(byte[] scalar)
    {
        // A private key must be below the order of the curve.
        scalar[0] &= 0x7f;
        using var key = ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = scalar });
        var certificate = new CertificateRequest($"CN={Name}", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(500));
        // Windows cannot use a key that is only in memory.
        if (OperatingSystem.IsWindows())
            certificate = X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
        _publicKey = certificate.PublicKey.ExportSubjectPublicKeyInfo();
        _certificate = SslStreamCertificateContext.Create(certificate, additionalCertificates: null, offline: true);
    }

    public override string Name => "ensemble";

    public X509Certificate2 Certificate => _certificate.TargetCertificate;

    public override void Configure(SslServerAuthenticationOptions handshake)
    {
        handshake.ServerCertificateSelectionCallback = null;
        handshake.AllowTlsResume = false;
        handshake.ServerCertificateContext = _certificate;
        handshake.CertificateChainPolicy = CreateChainPolicy();
    }

    public override void Configure(SslClientAuthenticationOptions handshake)
    {
        handshake.TargetHost = Name;
        handshake.AllowTlsResume = false;
        handshake.ClientCertificateContext = _certificate;
        handshake.CertificateChainPolicy = CreateChainPolicy();
    }

    public override bool IsMember(X509Certificate2 certificate, X509Chain? chain, SslPolicyErrors errors) =>
        certificate.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(_publicKey);

    private static X509ChainPolicy CreateChainPolicy() => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        RevocationMode = X509RevocationMode.NoCheck,
        DisableCertificateDownloads = true,
    };
}

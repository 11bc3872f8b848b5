using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Coordination.Testing;

/// <summary>A certificate authority.</summary>
public sealed class TestAuthority : IDisposable
{
    private static readonly TimeSpan s_life = TimeSpan.FromDays(2);

    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly X509Certificate2 _root;

    public TestAuthority(string name)
    {
        var request = new CertificateRequest($"CN={name}", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, true));
        _root = request.CreateSelfSigned(DateTimeOffset.UtcNow - s_life, DateTimeOffset.UtcNow + s_life);
    }

    public string Pem => _root.ExportCertificatePem();

    /// <param name="subject">The subject.</param>
    /// <param name="until">The time until the certificate expires.</param>
    public X509Certificate2 Sign(string subject, TimeSpan? until = null) =>
        Sign(new X500DistinguishedName(subject), until);

    /// <summary>Signs a common name that can contain any character.</summary>
    public X509Certificate2 SignName(string commonName)
    {
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(commonName);
        return Sign(subject.Build());
    }

    public X509Certificate2 SignFor(string dnsName) => Sign(new X500DistinguishedName($"CN={dnsName}"), dnsName: dnsName);

    public X509Certificate2 Sign(X500DistinguishedName subject, TimeSpan? until = null, string dnsName = "localhost")
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(dnsName);
        names.AddIpAddress(System.Net.IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.Create(
            _root, DateTimeOffset.UtcNow - s_life + TimeSpan.FromHours(1), DateTimeOffset.UtcNow + (until ?? TimeSpan.FromDays(1)),
            RandomNumberGenerator.GetBytes(8));
        using var withKey = certificate.CopyWithPrivateKey(key);
        return X509CertificateLoader.LoadPkcs12(withKey.Export(X509ContentType.Pkcs12), null, X509KeyStorageFlags.Exportable);
    }

    /// <summary>Returns a list of revoked certificates with this one, in the PEM format.</summary>
    public string Revoke(X509Certificate2 certificate)
    {
        var list = new CertificateRevocationListBuilder();
        list.AddEntry(certificate);
        byte[] signed = list.Build(_root, crlNumber: 1, DateTimeOffset.UtcNow.AddDays(1), HashAlgorithmName.SHA256);
        return PemEncoding.WriteString("X509 CRL", signed);
    }

    public void Dispose()
    {
        _root.Dispose();
        _key.Dispose();
    }
}

using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Coordination.Compatibility.Tests.Security;

/// <summary>A certificate and its key. It signs others even if it is not allowed to.</summary>
/// <remarks>Its owner sends it with the certificates in <see cref="Sent"/>.</remarks>
internal sealed record TestCertificate(X509Certificate2 Certificate, ECDsa Key, X509Certificate2[] Sent)
{
    public const string SiloName = "silo.coordination";

    public string Pem => $"{Certificate.ExportCertificatePem()}\n";

    public string KeyStore => string.Join(
        '\n',
        [Key.ExportPkcs8PrivateKeyPem(), .. Sent.Prepend(Certificate).Select(static each => each.ExportCertificatePem()), ""]);

    public SslStreamCertificateContext Context =>
        SslStreamCertificateContext.Create(Certificate.CopyWithPrivateKey(Key), [.. Sent], offline: true);

    public static TestCertificate Authority(
        string name, TestCertificate? issuer, int days = 30, int pathLength = 5, params X509Extension[] extensions) =>
        Create(name, issuer, days,
        [
            new X509BasicConstraintsExtension(true, true, pathLength, true),
            new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, true), .. extensions,
        ]);

    public static TestCertificate Leaf(
        TestCertificate? issuer, string name = "worker", int days = 30, string dnsName = SiloName,
        params X509Extension[] extensions)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(dnsName);
        names.AddIpAddress(IPAddress.Loopback);
        return Create(name, issuer, days, [names.Build(), .. extensions]);
    }

    private static TestCertificate Create(string name, TestCertificate? issuer, int days, X509Extension[] extensions)
    {
        var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        foreach (var extension in extensions)
            request.CertificateExtensions.Add(extension);
        // All have the same serial number, as a forgery would.
        var certificate = request.Create(
            issuer?.Certificate.SubjectName ?? request.SubjectName, X509SignatureGenerator.CreateForECDsa(issuer?.Key ?? key),
            DateTimeOffset.UtcNow.AddDays(-30), DateTimeOffset.UtcNow.AddDays(days), [1]);
        return new TestCertificate(certificate, key, issuer is null ? [] : [issuer.Certificate, .. issuer.Sent]);
    }
}

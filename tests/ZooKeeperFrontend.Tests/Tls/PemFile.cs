using System.Security.Cryptography.X509Certificates;

namespace Coordination.ZooKeeperFrontend.Tests.Tls;

internal static class PemFile
{
    /// <summary>Returns a key store with a certificate and its key.</summary>
    public static string Of(X509Certificate2 certificate)
    {
        using var key = certificate.GetECDsaPrivateKey()!;
        return $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n";
    }
}

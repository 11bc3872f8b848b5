using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Coordination.Client.Connecting;

/// <summary>Prepares the certificate that one side presents, and rejects one with which no handshake can succeed.</summary>
internal static class OwnCertificate
{
    private const string Rsa = "1.2.840.113549.1.1.1";
    private const string EllipticCurve = "1.2.840.10045.2.1";

    /// <exception cref="NotSupportedException">.NET cannot use that kind of key for TLS.</exception>
    public static void ExpectKnownKey(string path, X509Certificate2 certificate)
    {
        if (certificate.GetKeyAlgorithm() is not (Rsa or EllipticCurve))
            throw new NotSupportedException($"{Describe(path, certificate)} is not supported. Use an RSA or ECDSA key");
    }

    /// <exception cref="NotSupportedException">The system's policy or the cipher suites exclude the certificate.</exception>
    public static SslStreamCertificateContext Prepare(
        string path, X509Certificate2 certificate, X509Certificate2Collection intermediates,
        SslProtocols protocols = SslProtocols.Tls12 | SslProtocols.Tls13, CipherSuitesPolicy? suites = null)
    {
        ExpectKnownKey(path, certificate);
        // Offline: missing intermediate certificates are not downloaded.
        var context = SslStreamCertificateContext.Create(certificate, intermediates, offline: true);
        string? problem = null;
        // The system applies its policy only in a handshake. The first message of each side shows the result.
        foreach (var protocol in (SslProtocols[])[SslProtocols.Tls13, SslProtocols.Tls12])
        {
            using var messages = new MemoryStream();
            var client = new SslClientAuthenticationOptions { EnabledSslProtocols = protocol, CipherSuitesPolicy = suites };
            if (!protocols.HasFlag(protocol) || FindProblem(messages, stream => stream.AuthenticateAsClient(client)) is not null)
                continue;
            messages.Position = 0;
            problem = FindProblem(messages, stream => stream.AuthenticateAsServer(new SslServerAuthenticationOptions
            {
                ServerCertificateContext = context,
                EnabledSslProtocols = protocol,
                CipherSuitesPolicy = suites,
                AllowTlsResume = false,
            }));
            if (problem is null)
                break;
        }
        return problem is null ? context : throw new NotSupportedException(
            $"{Describe(path, certificate)}, or its chain, does not work with this system's TLS settings: {problem}");
    }

    private static string? FindProblem(MemoryStream messages, Action<SslStream> authenticate)
    {
        using var stream = new SslStream(messages, leaveInnerStreamOpen: true);
        try
        {
            authenticate(stream);
        }
        catch (IOException)
        {
            // This side has sent its message, and has found no response.
        }
        // Each platform has its own types of exceptions.
        catch (Exception e)
        {
            return e.GetBaseException().Message;
        }
        return null;
    }

    private static string Describe(string path, X509Certificate2 certificate)
    {
        using var rsa = certificate.GetRSAPublicKey();
        string kind = certificate.GetKeyAlgorithm() switch
        {
            Rsa => $"{rsa!.KeySize}-bit RSA",
            EllipticCurve => "ECDSA",
            "1.3.101.112" => "Ed25519",
            "1.3.101.113" => "Ed448",
            var other => certificate.PublicKey.Oid.FriendlyName ?? other,
        };
        return $"the {kind} key of {certificate.Subject} in {path}";
    }
}

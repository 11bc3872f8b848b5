using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Coordination.Client.Connecting;

/// <summary>Reads certificates and keys from PEM, PKCS #12 and JKS files.</summary>
/// <remarks>The content determines the format: since Java 9, keytool writes PKCS #12 also to files named *.jks.</remarks>
/// <param name="java">Null in the client's packages, which do not depend on a library for Java's formats.</param>
internal sealed class KeyStoreFile(IJavaStores? java = null)
{
    // The default of 200 is less than a company's copy of Java's cacerts can have.
    private static readonly Pkcs12LoaderLimits _limits = new(Pkcs12LoaderLimits.Defaults) { MaxCertificates = 10_000 };

    /// <summary>Reads the certificate that has a private key, and the intermediate certificates.</summary>
    /// <exception cref="CryptographicException">There is none, or the password is wrong.</exception>
    public (X509Certificate2, X509Certificate2Collection) ReadOwn(string path, string? password)
    {
        byte[] content = File.ReadAllBytes(path);
        if (!IsBinary(content))
        {
            var text = TextOf(path, content);
            return ParsePem(path, text, text, text.HasEncryptedKey ? password : null);
        }
        var all = ReadStore(path, content, password, withKey: true);
        var certificate = all.FirstOrDefault(static entry => entry.HasPrivateKey)
            ?? throw new CryptographicException($"{path} contains no certificate with a private key");
        all.Remove(certificate);
        return (certificate, all);
    }

    /// <inheritdoc cref="ReadOwn"/>
    public static (X509Certificate2, X509Certificate2Collection) ReadPem(string path, string keyPath, string? password)
    {
        // A pipe can be read only once.
        var text = TextOf(path, File.ReadAllBytes(path));
        return ParsePem(path, text, keyPath == path ? text : TextOf(keyPath, File.ReadAllBytes(keyPath)), password);
    }

    /// <summary>Reads all certificates.</summary>
    /// <exception cref="CryptographicException">There is none, or the password is wrong.</exception>
    public X509Certificate2Collection ReadTrusted(string path, string? password)
    {
        byte[] content = File.ReadAllBytes(path);
        if (!IsBinary(content))
            return TextOf(path, content).ReadCertificates();
        var trusted = ReadStore(path, content, password, withKey: false);
        if (java is not null && trusted.Count > 1 && trusted.Any(static entry => entry.HasPrivateKey))
            trusted = WithoutChainsOfKeys(trusted, java.ReadMarkedAsTrusted(content, password));
        return trusted.Count > 0 ? trusted : throw new CryptographicException($"{path} contains no certificate");
    }

    /// <summary>Whether a path is the text of a PEM file instead. It can be a key, so no message may quote it.</summary>
    public static bool IsContent(string path) => path.Contains("-----BEGIN", StringComparison.Ordinal);

    // One file often serves as key store and trust store. Java then trusts the key's certificate and what keytool has imported, but
    // not the key's authorities. A file of OpenSSL has no marks, so a root in it counts as its owner's choice.
    private static X509Certificate2Collection WithoutChainsOfKeys(X509Certificate2Collection all, X509Certificate2[] marked) =>
        marked.Length == 0 && new TrustStore(all).HasRoot ? all : [.. all.Where(static entry => entry.HasPrivateKey), .. marked];

    private static PemText TextOf(string path, byte[] content)
    {
        using var reader = new StreamReader(new MemoryStream(content));
        return new PemText(path, reader.ReadToEnd());
    }

    private static (X509Certificate2, X509Certificate2Collection) ParsePem(
        string path, PemText chain, PemText key, string? password)
    {
        var all = chain.ReadCertificates();
        OwnCertificate.ExpectKnownKey(path, all[0]);
        return (ForHandshakes(key.AddKeyTo(all[0], password)), [.. all.Skip(1)]);
    }

    private static bool IsJks(byte[] content) => content is [0xfe, 0xed, 0xfe, 0xed, ..];

    // PKCS #12 begins with a long sequence of ASN.1.
    private static bool IsBinary(byte[] content) => IsJks(content) || content is [0x30, >= 0x80, ..];

    private X509Certificate2Collection ReadStore(string path, byte[] content, string? password, bool withKey)
    {
        if (IsJks(content) && java is null)
            throw new CryptographicException($"{path} has the format JKS. Convert it to PKCS #12 with keytool -importkeystore");
        // In PKCS #12, a number follows the start of the sequence. In a certificate, another sequence does.
        if (content is [0x30, 0x82, _, _, 0x30, ..])
            throw new CryptographicException($"{path} has the format DER. Convert it with openssl x509 -inform der");
        try
        {
            return IsJks(content) ? java!.ReadJks(content, password?.ToCharArray(), withKey) : ReadPkcs12(content, password);
        }
        // BouncyCastle reports damage with many types of exceptions.
        catch (Exception e)
        {
            foreach (var certificate in TryReadWithoutKeys(content, password))
                OwnCertificate.ExpectKnownKey(path, certificate);
            throw new CryptographicException($"{path} is damaged, or its password is wrong: {e.Message}", e);
        }
    }

    // If this succeeds, the store and its password are right, and a key is the cause of the failure.
    private X509Certificate2Collection TryReadWithoutKeys(byte[] content, string? password)
    {
        try
        {
            var limits = new Pkcs12LoaderLimits(_limits) { IgnorePrivateKeys = true };
            return IsJks(content)
                ? java!.ReadJks(content, password?.ToCharArray(), withKey: false)
                : X509CertificateLoader.LoadPkcs12Collection(content, password, loaderLimits: limits);
        }
        catch (Exception)
        {
            return [];
        }
    }

    // Not with EphemeralKeySet: macOS rejects that flag, and the TLS of Windows such keys. Linux never stores a key.
    private static X509Certificate2Collection ReadPkcs12(byte[] content, string? password) =>
        X509CertificateLoader.LoadPkcs12Collection(content, password, loaderLimits: _limits);

    // A key from PEM is only in memory, where the TLS of Windows cannot use it.
    public static X509Certificate2 ForHandshakes(X509Certificate2 certificate)
    {
        if (!OperatingSystem.IsWindows())
            return certificate;
        using (certificate)
            return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
    }
}

/// <summary>What .NET cannot read of Java's key stores.</summary>
internal interface IJavaStores
{
    X509Certificate2Collection ReadJks(byte[] content, char[]? password, bool withKey);

    /// <summary>Reads the entries that keytool has imported into a PKCS #12 file as trusted certificates.</summary>
    X509Certificate2[] ReadMarkedAsTrusted(byte[] content, string? password);
}

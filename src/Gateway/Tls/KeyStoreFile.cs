using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Org.BouncyCastle.Pkcs;
using Org.BouncyCastle.Security;

namespace Coordination.Gateway.Tls;

/// <summary>Reads certificates and keys from PEM, PKCS #12 and JKS files.</summary>
/// <remarks>The content determines the format: since Java 9, keytool writes PKCS #12 also to files named *.jks.</remarks>
internal static class KeyStoreFile
{
    /// <summary>Reads the certificate that has a private key, and the intermediate certificates.</summary>
    /// <exception cref="CryptographicException">There is none, or the password is wrong.</exception>
    public static (X509Certificate2, X509Certificate2Collection) ReadOwn(string path, string? password)
    {
        byte[] content = File.ReadAllBytes(path);
        if (!IsBinary(content))
        {
            string text = TextOf(content);
            return ParsePem(path, text, text, text.Contains("ENCRYPTED PRIVATE KEY", StringComparison.Ordinal) ? password : null);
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
        string text = File.ReadAllText(path);
        return ParsePem(path, text, keyPath == path ? text : File.ReadAllText(keyPath), password);
    }

    /// <summary>Reads all certificates.</summary>
    /// <exception cref="CryptographicException">There is none, or the password is wrong.</exception>
    public static X509Certificate2Collection ReadTrusted(string path, string? password)
    {
        byte[] content = File.ReadAllBytes(path);
        var trusted = new X509Certificate2Collection();
        if (IsBinary(content))
            trusted = ReadStore(path, content, password, withKey: false);
        else
            trusted.ImportFromPem(TextOf(content));
        return trusted.Count > 0 ? trusted : throw new CryptographicException($"{path} contains no certificate");
    }

    /// <summary>Whether a path is the text of a PEM file instead. It can be a key, so no message may quote it.</summary>
    public static bool IsContent(string path) => path.Contains("-----BEGIN", StringComparison.Ordinal);

    private static string TextOf(byte[] content)
    {
        using var reader = new StreamReader(new MemoryStream(content));
        return reader.ReadToEnd();
    }

    private static (X509Certificate2, X509Certificate2Collection) ParsePem(string path, string chain, string key, string? password)
    {
        var all = new X509Certificate2Collection();
        all.ImportFromPem(chain);
        if (all.Count > 0)
            OwnCertificate.ExpectKnownKey(path, all[0]);
        var certificate = password is null
            ? X509Certificate2.CreateFromPem(chain, key)
            : X509Certificate2.CreateFromEncryptedPem(chain, key, password);
        return (ForHandshakes(certificate), [.. all.Skip(1)]);
    }

    private static bool IsJks(byte[] content) => content is [0xfe, 0xed, 0xfe, 0xed, ..];

    // PKCS #12 begins with a long sequence of ASN.1.
    private static bool IsBinary(byte[] content) => IsJks(content) || content is [0x30, >= 0x80, ..];

    private static X509Certificate2Collection ReadStore(string path, byte[] content, string? password, bool withKey)
    {
        try
        {
            return IsJks(content) ? ReadJks(content, password?.ToCharArray(), withKey) : ReadPkcs12(content, password);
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
    private static X509Certificate2Collection TryReadWithoutKeys(byte[] content, string? password)
    {
        try
        {
            var limits = new Pkcs12LoaderLimits(Pkcs12LoaderLimits.Defaults) { IgnorePrivateKeys = true };
            return IsJks(content)
                ? ReadJks(content, password?.ToCharArray(), withKey: false)
                : X509CertificateLoader.LoadPkcs12Collection(content, password, loaderLimits: limits);
        }
        catch (Exception)
        {
            return [];
        }
    }

    // Not with EphemeralKeySet: macOS rejects that flag, and the TLS of Windows such keys. Linux never stores a key.
    private static X509Certificate2Collection ReadPkcs12(byte[] content, string? password) =>
        X509CertificateLoader.LoadPkcs12Collection(content, password);

    // A key from PEM is only in memory, where the TLS of Windows cannot use it.
    private static X509Certificate2 ForHandshakes(X509Certificate2 certificate)
    {
        if (!OperatingSystem.IsWindows())
            return certificate;
        using (certificate)
            return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
    }

    private static X509Certificate2Collection ReadJks(byte[] content, char[]? password, bool withKey)
    {
        var store = new JksStore();
        store.Load(new MemoryStream(content), password);
        if (!withKey || store.Aliases.FirstOrDefault(store.IsKeyEntry) is not { } own)
            return [.. store.Aliases.Select(alias => X509CertificateLoader.LoadCertificate(store.GetCertificate(alias).GetEncoded()))];
        byte[][] chain = [.. store.GetCertificateChain(own).Select(static certificate => certificate.GetEncoded())];
        byte[] key = PrivateKeyInfoFactory.CreatePrivateKeyInfo(store.GetKey(own, password ?? [])).GetDerEncoded();
        return
        [
            ForHandshakes(
                X509Certificate2.CreateFromPem(PemEncoding.Write("CERTIFICATE", chain[0]), PemEncoding.Write("PRIVATE KEY", key))),
            .. chain.Skip(1).Select(static certificate => X509CertificateLoader.LoadCertificate(certificate)),
        ];
    }
}

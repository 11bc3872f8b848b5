using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Coordination.Client.Connecting;
using Org.BouncyCastle.Asn1.Misc;
using Org.BouncyCastle.Pkcs;
using Org.BouncyCastle.Security;

namespace Coordination.ZooKeeperFrontend.Tls;

/// <summary>Adds Java's formats to <see cref="KeyStoreFile"/>.</summary>
internal sealed class KeyStores : IJavaStores
{
    public static KeyStoreFile AllFormats { get; } = new(new KeyStores());

    public X509Certificate2Collection ReadJks(byte[] content, char[]? password, bool withKey)
    {
        var store = new JksStore();
        store.Load(new MemoryStream(content), password);
        if (!withKey || store.Aliases.FirstOrDefault(store.IsKeyEntry) is not { } own)
            return [.. store.Aliases.Select(alias => Load(store.GetCertificate(alias).GetEncoded()))];
        byte[][] chain = [.. store.GetCertificateChain(own).Select(static certificate => certificate.GetEncoded())];
        byte[] key = PrivateKeyInfoFactory.CreatePrivateKeyInfo(store.GetKey(own, password ?? [])).GetDerEncoded();
        return
        [
            KeyStoreFile.ForHandshakes(
                X509Certificate2.CreateFromPem(PemEncoding.Write("CERTIFICATE", chain[0]), PemEncoding.Write("PRIVATE KEY", key))),
            .. chain.Skip(1).Select(Load),
        ];
    }

    public X509Certificate2[] ReadMarkedAsTrusted(byte[] content, string? password)
    {
        var store = new Pkcs12StoreBuilder().Build();
        try
        {
            store.Load(new MemoryStream(content), password?.ToCharArray() ?? []);
        }
        // BouncyCastle has many types of exceptions.
        catch (Exception e)
        {
            throw new CryptographicException($"cannot tell which entries of a trust store with a key are trusted: {e.Message}", e);
        }
        return
        [
            .. store.Aliases.Where(store.IsCertificateEntry).Select(store.GetCertificate)
                .Where(static entry => entry[MiscObjectIdentifiers.id_oracle_pkcs12_trusted_key_usage] is not null)
                .Select(static entry => Load(entry.Certificate.GetEncoded())),
        ];
    }

    private static X509Certificate2 Load(byte[] certificate) => X509CertificateLoader.LoadCertificate(certificate);
}

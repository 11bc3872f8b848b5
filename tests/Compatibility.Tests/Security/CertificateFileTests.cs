using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Coordination.ZooKeeperFrontend.Tls;
using static Coordination.Compatibility.Tests.Security.PkiRow;
using static Coordination.Compatibility.Tests.Security.TestCertificate;

namespace Coordination.Compatibility.Tests.Security;

/// <summary>Files of certificates as operators make them.</summary>
public sealed class CertificateFileTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();
    private readonly TestCertificate _own = Leaf(Issuer);

    private string TrustFile => _folder.Combine("trust");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("", 2)]
    [InlineData("\r\n\uFEFF", 2)]
    [InlineData("\nsubject=CN = issuer\n", 2)]
    [InlineData("\n#", 1)]
    public void Joined_files_keep_each_certificate_that_is_not_commented_out(string between, int count) =>
        Assert.Equal(count, Read(_own.KeyStore, Root.Pem.TrimEnd() + between + Issuer.Pem).Trust.Entries.Count);

    // ZooKeeper reads all these files.
    [Theory]
    [InlineData("")]
    [InlineData("\uFEFF")]
    [InlineData("\r\n\uFEFF")]
    public void Key_can_be_joined_with_its_certificate(string between)
    {
        string key = _own.KeyStore[.._own.KeyStore.IndexOf("-----BEGIN CERTIFICATE", StringComparison.Ordinal)].TrimEnd();
        string certificate = _own.Pem.TrimEnd();
        foreach (string joined in (string[])[key + between + certificate, certificate + between + key])
        {
            File.WriteAllText(_folder.Combine("own"), joined);
            Assert.True(KeyStores.AllFormats.ReadOwn(_folder.Combine("own"), password: null).Item1.HasPrivateKey);
        }
    }

    [Fact]
    public void File_that_ends_within_a_certificate_is_rejected()
    {
        for (int length = Issuer.Pem.IndexOf('\n'); length < Issuer.Pem.Length - 1; length += 7)
            ExpectFailure("certificate 2 of .*trust is incomplete", _own.KeyStore, Root.Pem + Issuer.Pem[..length]);
        ExpectFailure("certificate 3 of .*own is incomplete", _own.KeyStore[..^200], Root.Pem);
    }

    [Fact]
    public void Errors_name_the_file_and_the_cause()
    {
        ExpectFailure("own has no valid key for CN=root, which is the first", Root.Pem + _own.KeyStore, Root.Pem);
        ExpectFailure("own contains no private key", _own.Pem, Root.Pem);
        ExpectFailure("own has an encrypted key", _own.KeyStore.Replace("PRIVATE", "ENCRYPTED PRIVATE"), Root.Pem);
        ExpectFailure("own .*pkcs8", _own.KeyStore.Replace("KEY-----\n", "KEY-----\nProc-Type: 4,ENCRYPTED\n"), Root.Pem);
        ExpectFailure("trust .*Base64", _own.KeyStore, Convert.ToBase64String(Root.Certificate.RawData));
        ExpectFailure("trust .*openssl pkcs7", _own.KeyStore, Root.Pem.Replace("CERTIFICATE", "PKCS7"));
        File.WriteAllBytes(TrustFile, Root.Certificate.RawData);
        Assert.Contains("DER", Assert.Throws<CryptographicException>(ReadTrusted).Message);
    }

    [Fact]
    public void Trust_store_can_have_hundreds_of_entries()
    {
        X509Certificate2Collection all = [.. Enumerable.Range(0, 250).Select(static number => Leaf(null, $"{number}").Certificate)];
        File.WriteAllBytes(TrustFile, all.Export(X509ContentType.Pkcs12)!);
        Assert.Equal(all.Count, ReadTrusted().Count);
    }

    [Fact]
    public void Mistakes_that_fail_handshakes_are_named()
    {
        Assert.Empty(Read(_own.KeyStore, Root.Pem + Issuer.Pem).FindMistakes());
        ExpectMistake("is valid only from", Leaf(Issuer, days: -1), Root.Pem);
        ExpectMistake("DNS:silo.coordination", Leaf(Issuer, dnsName: "*.coordination"), Root.Pem);
        ExpectMistake("clientAuth", LeafFor("1.3.6.1.5.5.7.3.1"), Root.Pem);
        ExpectMistake("serverAuth", LeafFor("1.3.6.1.5.5.7.3.2"), Root.Pem);
        ExpectMistake("no entry of", _own, Authority("old", Root, days: -1).Pem);
        ExpectMistake("CN=issuer is not trusted", _own, Issuer.Pem + Authority("next root", null).Pem);

        void ExpectMistake(string expected, TestCertificate own, string trust) =>
            Assert.Contains(expected, Assert.Single(Read(own.KeyStore, trust).FindMistakes()));

        static TestCertificate LeafFor(string usage) =>
            Leaf(Issuer, extensions: new X509EnhancedKeyUsageExtension([new Oid(usage)], false));
    }

    [Fact]
    public void Expiry_of_an_entry_counts_once_it_has_accepted_a_client()
    {
        var used = Authority("used", Root, days: 2);
        var trust = Read(_own.KeyStore, Issuer.Pem + used.Pem + Authority("unused", Root, days: 1).Pem).Trust;
        foreach (var issuer in (TestCertificate[])[Issuer, used, Issuer])
        {
            using var chain = new X509Chain { ChainPolicy = trust.CreateChainPolicy() };
            chain.Build(Leaf(issuer).Certificate);
            Assert.Null(trust.FindProblem(chain, SslPolicyErrors.RemoteCertificateChainErrors));
        }
        Assert.Equal("CN=used", trust.FirstExpiringInUse?.Subject);
    }

    private X509Certificate2Collection ReadTrusted() => KeyStores.AllFormats.ReadTrusted(TrustFile, password: null);

    private void ExpectFailure(string pattern, string own, string trust) =>
        Assert.Matches(pattern, Assert.Throws<CryptographicException>(() => Read(own, trust)).Message);

    private TlsMaterial Read(string own, string trust)
    {
        File.WriteAllText(_folder.Combine("own"), own);
        File.WriteAllText(TrustFile, trust);
        return TlsMaterial.Read(
            new() { KeyStore = _folder.Combine("own"), Trust = TrustFile, SiloName = SiloName, PrefersRoots = true });
    }
}

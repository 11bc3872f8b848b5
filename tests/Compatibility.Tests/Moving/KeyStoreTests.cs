using System.Diagnostics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Coordination.Compatibility.Tests.Security;
using Coordination.Hosting.Options;
using Coordination.ZooKeeperFrontend.Tls;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>The key stores of a zoo.cfg, as Java's keytool writes them.</summary>
[Trait("Length", "long")]
public sealed class KeyStoreTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("JKS", "RSA")]
    [InlineData("JKS", "EC")]
    [InlineData("PKCS12", "EC")]
    public async Task Stores_are_read_with_the_passwords_in_the_file(string type, string algorithm)
    {
        using var authority = new TestAuthority("clients");
        await File.WriteAllTextAsync(_folder.Combine("root.pem"), authority.Pem);
        await KeytoolAsync(
            $"-genkeypair -keyalg {algorithm} -dname CN=server -storetype {type} -keystore own.jks -storepass secret -keypass secret");
        await KeytoolAsync($"-importcert -noprompt -file root.pem -storetype {type} -keystore trust.jks -storepass another");
        var material = Read("secret");
        Assert.True(material.Server.TargetCertificate is { Subject: "CN=server", HasPrivateKey: true });
        Assert.Equal(authority.Pem, Assert.Single(material.Trust.Entries).ExportCertificatePem());
        Assert.Contains("own.jks is damaged, or its password is wrong", Assert.Throws<CryptographicException>(() => Read("guess")).Message);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Chain_of_a_key_is_trusted_only_if_keytool_has_imported_it(bool importsIssuer)
    {
        var own = TestCertificate.Leaf(PkiRow.Issuer, "server");
        X509Certificate2Collection chain = [own.Certificate.CopyWithPrivateKey(own.Key), .. own.Sent];
        await File.WriteAllBytesAsync(_folder.Combine("both.p12"), chain.Export(X509ContentType.Pkcs12, "secret")!);
        Assert.Equal(["CN=issuer", "CN=root", "CN=server"], ReadSubjects());
        var imported = importsIssuer ? PkiRow.Issuer : TestCertificate.Leaf(PkiRow.Issuer, "app");
        await File.WriteAllTextAsync(_folder.Combine("imported.pem"), imported.Pem);

        await KeytoolAsync("-importcert -noprompt -file imported.pem -keystore both.p12 -storepass secret");

        Assert.Equal([imported.Certificate.Subject, "CN=server"], ReadSubjects());

        IEnumerable<string> ReadSubjects() =>
            KeyStores.AllFormats.ReadTrusted(_folder.Combine("both.p12"), "secret").Select(static entry => entry.Subject).Order();
    }

    private Task<string> KeytoolAsync(string arguments) => ClientProgram.RunAsync(
        new ProcessStartInfo("keytool", $"-J-XX:TieredStopAtLevel=1 {arguments}") { WorkingDirectory = _folder.Path },
        "default-jdk-headless", TimeSpan.FromMinutes(2));

    private TlsMaterial Read(string password)
    {
        File.WriteAllText(_folder.Combine("zoo.cfg"), $"""
            clientPort=2181
            secureClientPort=2281
            ssl.keyStore.location={_folder.Combine("own.jks")}
            ssl.keyStore.password={password}
            ssl.trustStore.location={_folder.Combine("trust.jks")}
            ssl.trustStore.password=another
            """);
        var sources = OptionSources.Read(["--zoo-cfg", _folder.Combine("zoo.cfg")], new Dictionary<string, string>(), []);
        return TlsMaterial.Read(SiloOptionsReader.Read(sources.Configuration).Tls!);
    }
}

using System.Diagnostics;
using System.Security.Cryptography;
using Coordination.Gateway.Tls;
using Coordination.Hosting.Options;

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

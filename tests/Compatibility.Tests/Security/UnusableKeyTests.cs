using System.Diagnostics;
using Coordination.Hosting.Options;
using Coordination.Migration.Files;
using Coordination.Server.Background;
using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.Tls;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Compatibility.Tests.Security;

/// <summary>Keys with which no handshake can succeed.</summary>
[Trait("Length", "long")]
public sealed class UnusableKeyTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("rsa:1024", "keys.pem", "the 1024-bit RSA key of CN=old")]
    [InlineData("ed25519", "keys.pem", "the Ed25519 key of CN=old")]
    [InlineData("ed25519", "keys.p12", "the Ed25519 key of CN=old")]
    [InlineData("ed448", "keys.p12", "the Ed448 key of CN=old")]
    public async Task Check_start_and_reload_name_the_key(string key, string file, string expected)
    {
        var options = new TlsOptions { KeyStore = _folder.Combine(file), Password = "secret" };
        await File.WriteAllTextAsync(options.KeyStore, TestCertificate.Leaf(null, "previous").KeyStore);
        var (log, tasks) = (new FrontendLog(NullLoggerFactory.Instance), new BackgroundTasks(TimeProvider.System));
        var files = new TlsFiles(options, log, tasks);
        await OpenSslAsync($"req -x509 -newkey {key} -nodes -subj /CN=old -keyout keys.pem -out keys.pem");
        await OpenSslAsync("pkcs12 -export -in keys.pem -password pass:secret -out keys.p12");

        Assert.Contains(expected, Assert.Throws<InvalidDataException>(() => new TlsFiles(options, log, tasks)).Message);
        Assert.Matches($"^a silo does not start: .*{expected}", Check("secureClientPort=2281"));
        Assert.Matches($"^has no effect.*{expected}", Check("client.portUnification=true"));
        var reload = tasks.Get($"reading of the certificates of {options.Ports}");
        await Wait.UntilAsync(() =>
        {
            Assert.Equal("CN=previous", files.Current.Server.TargetCertificate.Subject);
            return reload.Cause is not null;
        });
        Assert.Contains(expected, reload.Cause);

        string Check(string line) => Assert.Single(ZooCfgCheck.Find(new ZooCfg("zoo.cfg", PropertiesFile.Parse($"""
            clientPort=2181
            {line}
            ssl.clientAuth=none
            ssl.keyStore.location={options.KeyStore}
            ssl.keyStore.password=secret
            """)))).Problem;
    }

    private Task<string> OpenSslAsync(string arguments) => ClientProgram.RunAsync(
        new ProcessStartInfo("openssl", arguments) { WorkingDirectory = _folder.Path }, "openssl", Wait.Timeout);
}

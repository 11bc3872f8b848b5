using Coordination.Server.Background;
using Coordination.ZooKeeperFrontend.Tls;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.ZooKeeperFrontend.Tests.Tls;

/// <summary>Certificates behind symbolic links, as in the volume of a Kubernetes Secret.</summary>
public sealed class LinkedFileTests
{
    [LinuxFact]
    public async Task Certificate_is_reloaded_when_only_the_target_of_its_link_changes()
    {
        using var folder = new TemporaryDirectory();
        using var authority = new TestAuthority("servers");
        foreach (string name in (string[])["old", "new"])
        {
            using var certificate = authority.Sign($"CN={name}");
            string path = Path.Combine(Directory.CreateDirectory(folder.Combine(name)).FullName, "tls.pem");
            await File.WriteAllTextAsync(path, PemFile.Of(certificate).PadRight(4000));
            // Neither the length nor the time shows the change.
            File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch);
        }
        Directory.CreateSymbolicLink(folder.Combine("..data"), "old");
        File.CreateSymbolicLink(folder.Combine("tls.pem"), "..data/tls.pem");
        var files = new TlsFiles(
            new TlsOptions { KeyStore = folder.Combine("tls.pem") }, new FrontendLog(NullLoggerFactory.Instance),
            new BackgroundTasks(TimeProvider.System));
        Assert.Equal("CN=old", files.Current.Server.TargetCertificate.Subject);

        Directory.Delete(folder.Combine("..data"));
        Directory.CreateSymbolicLink(folder.Combine("..data"), "new");
        await Wait.UntilAsync(() => files.Current.Server.TargetCertificate.Subject == "CN=new", "the new certificate is used");
    }
}

using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using static Coordination.Cluster.Tests.Ensembles.EnsembleChecks;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>Who may join an ensemble, and who may change it.</summary>
[Trait("Length", "long")]
public sealed class AccessTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();

    [Fact]
    public async Task Server_joins_only_with_the_same_secret()
    {
        string secret = _files.Combine("secret");
        File.WriteAllText(secret, "the secret of another ensemble");
        await using var ensemble = new EnsembleCluster(
            new() { Silos = 2, Arguments = silo => silo == 0 ? [] : ["--ensemble-secret-file", secret] });
        var (first, second) = (ensemble.Launch(), ensemble.Launch());
        await second.ExpectOutputAsync("Do both servers have the same --ensemble-secret-file");
        await first.ExpectOutputAsync("has none from 2");
        using (var stranger = new TcpClient())
        {
            await stranger.ConnectAsync(IPEndPoint.Parse(ensemble.LineOf(0)[2..]));
            await stranger.Client.SendAsync("GET / HTTP/1.1\r\n\r\n"u8.ToArray());
        }

        await second.KillAsync();
        File.WriteAllText(secret, $"  {File.ReadAllText(ensemble.SecretFile).Trim()} \r\n\r\n", Encoding.Unicode);
        await second.StartAgainAsync();
    }

    [Fact]
    public async Task Server_joins_only_with_the_certificate_of_a_silo()
    {
        using var authority = new TestAuthority("silos");
        File.WriteAllText(_files.Combine("trust.pem"), authority.Pem);
        Write(0, authority.SignFor("silo.cluster"));
        Write(1, authority.SignFor("client.cluster"));
        await using var ensemble = new EnsembleCluster(new()
        {
            Silos = 2,
            Arguments = silo =>
            [
                "--silo-tls", "true", "--silo-tls-trust", _files.Combine("trust.pem"),
                "--tls-certificate", _files.Combine($"{silo}.pem"), "--tls-key", _files.Combine($"{silo}.key"),
            ],
        });
        var (first, second) = (ensemble.Launch(), ensemble.Launch());
        await first.ExpectOutputAsync("certificates of the same authority");
        await first.ExpectOutputAsync("has none from 2");

        await second.KillAsync();
        Write(1, authority.SignFor("silo.cluster"));
        await second.StartAgainAsync();
    }

    [Fact]
    public async Task Changes_need_the_superuser_if_there_is_one()
    {
        await using var ensemble = await EnsembleCluster.StartAsync(
            ClusterOptions.LongTimeouts with
            {
                Silos = 1,
                Arguments = _ => ["--super-digest", "super:D/InIHSb7yEEbrWz8b9l71RjZJU="],
            });
        string[] super = ["--digest", "super:test"];
        Assert.Contains("leader", await ensemble.OperateAsync(0, 0, "status"));
        Assert.Contains("as the superuser", await ensemble.OperateAsync(0, 5, "add", "2=127.0.0.1:1"));
        Assert.Contains("is not ID=HOST:PORT", await ensemble.OperateAsync(0, 4, ["add", "2", .. super]));
        Assert.Contains("at least one participant", await ensemble.OperateAsync(0, 4, ["remove", "1", .. super]));
    }

    [Fact]
    public async Task Standalone_silo_has_no_ensemble_to_change()
    {
        await using var silo = await SiloProcess.StartAsync();
        var (exitCode, output) = await RunToolAsync("ensemble", "status", "--servers", silo.HostAndPort);
        Assert.Equal((4, "coordination: the server is not a silo that was started with --ensemble"), (exitCode, output.Trim()));
    }

    public void Dispose() => _files.Dispose();

    private void Write(int silo, X509Certificate2 certificate)
    {
        File.WriteAllText(_files.Combine($"{silo}.pem"), certificate.ExportCertificatePem());
        File.WriteAllText(
            _files.Combine($"{silo}.key"),
            certificate.GetECDsaPrivateKey()?.ExportPkcs8PrivateKeyPem()
                ?? certificate.GetRSAPrivateKey()!.ExportPkcs8PrivateKeyPem());
    }
}

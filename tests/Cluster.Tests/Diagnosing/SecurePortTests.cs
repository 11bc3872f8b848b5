using System.Security.Cryptography.X509Certificates;

namespace Coordination.Cluster.Tests.Diagnosing;

/// <summary><c>status --all</c> through one secure port. The other servers have addresses that are not in the
/// certificate.</summary>
[Trait("Length", "long")]
public sealed class SecurePortTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();
    private readonly string[] _addresses = [.. Enumerable.Range(1, 3).Select(static host => $"127.0.0.{host}:{FreePort.Take()}")];

    public SecurePortTests()
    {
        using var authority = new TestAuthority("authority");
        using var certificate = authority.SignFor("silo.test");
        using var key = certificate.GetECDsaPrivateKey()!;
        File.WriteAllText(_files.Combine("authority"), authority.Pem);
        File.WriteAllText(_files.Combine("certificate"), certificate.ExportCertificatePem());
        File.WriteAllText(_files.Combine("key"), key.ExportPkcs8PrivateKeyPem());
    }

    private ClusterOptions Options => ClusterOptions.LongTimeouts with { Arguments = silo => SecurePort(_addresses[silo]) };

    public void Dispose() => _files.Dispose();

    [LinuxFact]
    public async Task Status_finds_serving_waiting_and_dead_servers()
    {
        await using var ensemble = await EnsembleCluster.StartAsync(Options);
        await ensemble.Silos[0].WaitUntilReadyAsync();
        var healthy = await RunStatusAsync();
        Assert.All(_addresses, address => Assert.Matches($"{address} +(leader|follower)", healthy.Text));

        await Task.WhenAll(ensemble.Silos.Select(static silo => silo.KillAsync()));
        Directory.Delete(ensemble.FolderOf(1), recursive: true);
        foreach (var silo in ensemble.Silos.Take(2))
            silo.LaunchAgain();
        foreach (var silo in ensemble.Silos.Take(2))
            await silo.ExpectOutputAsync("Answering only health checks");
        await ensemble.Silos[1].ExpectOutputAsync("ensemble replace 2");

        var down = await RunStatusAsync();
        Assert.Matches($"{_addresses[0]} +waiting.*\n{_addresses[1]} +waiting.*\n{_addresses[2]} +unknown", down.Text);
        Assert.Contains("is waiting for the ensemble: ", down.Error);
        Assert.Contains($"{_addresses[2]} does not answer", down.Error);
        Assert.Equal(6, down.ExitCode);
        var anonymous = await ToolRun.RunAsync(_addresses[0], "status", "--all", "--tls-ca", _files.Combine("authority"));
        Assert.DoesNotContain("waiting", anonymous.Text + anonymous.Error);
    }

    [LinuxFact]
    public async Task Empty_server_assumes_its_own_port_for_the_others()
    {
        string port = _addresses[0].Split(':')[1];
        string list = $"1=127.0.0.1:{FreePort.Take()},2=127.0.0.2:{FreePort.Take()}";
        await using var silo = SiloProcess.Launch(
            new SiloOptions { Arguments = ["--ensemble", list, "--server-id", "1", .. SecurePort(_addresses[0])] });
        await silo.ExpectOutputAsync("Answering only health checks");

        var run = await RunStatusAsync();

        Assert.Matches($"{_addresses[0]} +waiting.*\n127.0.0.2:{port} +unknown", run.Text);
        Assert.Contains($"127.0.0.2:{port} is assumed", run.Error);
    }

    [LinuxFact]
    public async Task Status_finds_the_silos_of_a_database()
    {
        await using var cluster = await PostgresCluster.StartAsync(Options with { Silos = 2 });
        await Wait.UntilAsync(
            async () => (await FourLetterWord.AskAsync(cluster.EndPoints[0], "diag", Wait.Timeout)).Contains(_addresses[1]),
            () => cluster.Output);
        var run = await RunStatusAsync();
        Assert.All(_addresses[..2], address => Assert.Matches($"{address} +(leader|follower)", run.Text));
    }

    private string[] SecurePort(string address) =>
    [
        "--secure-client-address", address.Split(':')[0], "--secure-client-port", address.Split(':')[1],
        "--tls-certificate", _files.Combine("certificate"), "--tls-key", _files.Combine("key"),
        "--tls-trust", _files.Combine("authority"), "--tls-handshake-timeout", "30000",
    ];

    private Task<ToolRun> RunStatusAsync() => ToolRun.RunAsync(
        _addresses[0], "status", "--all", "--tls-ca", _files.Combine("authority"), "--tls-cert", _files.Combine("certificate"),
        "--tls-key", _files.Combine("key"));
}

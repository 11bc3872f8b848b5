using System.Diagnostics;

namespace Coordination.Cluster.Tests.Gateways;

/// <summary>The two volumes that the service "certificates" of the Compose files fills.</summary>
internal sealed class ComposeCertificates : IDisposable
{
    private readonly TemporaryDirectory _silos = new();
    private readonly TemporaryDirectory _client = new();

    public string SiloFolder => _silos.Path;

    public string ClientFolder => _client.Path;

    /// <summary>What follows the addresses in a connection string.</summary>
    public string Settings =>
        $";Certificate={ClientFolder}/client.pem;Key={ClientFolder}/client.key;Trust={ClientFolder}/authority.pem";

    public Task CreateAsync() => ClientProgram.RunAsync(
        new ProcessStartInfo(
            "sh",
            [$"{RepositoryRoot.Path}/docker/certificates.sh", SiloFolder, "coordination", Environment.UserName, ClientFolder]),
        "openssl", Wait.Timeout);

    public void Dispose()
    {
        _silos.Dispose();
        _client.Dispose();
    }
}

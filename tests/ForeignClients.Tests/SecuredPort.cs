using System.Security.Cryptography.X509Certificates;

namespace Coordination.ForeignClients.Tests;

/// <summary>The files and the options of a port that demands a certificate and a SASL login, for a silo and its clients.</summary>
public sealed class SecuredPort : IDisposable
{
    private readonly TemporaryDirectory _folder = new();
    private readonly int _port = FreePort.Take();

    public SecuredPort()
    {
        using var authority = new TestAuthority("the authority");
        File.WriteAllText(_folder.Combine("trust.pem"), authority.Pem);
        foreach (string name in (string[])["localhost", "client"])
        {
            using var certificate = authority.Sign($"CN={name}");
            using var key = certificate.GetECDsaPrivateKey()!;
            string[] blocks = [certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem()];
            File.WriteAllLines(_folder.Combine($"{name}.pem"), blocks);
        }
        File.WriteAllText(_folder.Combine("jaas.conf"), """
            Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_secured="secret"; };
            Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="secured" password="secret"; };
            """);
    }

    public string HostAndPort => $"127.0.0.1:{_port}";

    /// <summary>The options of the silo's port, without those of its users.</summary>
    public string[] TlsArguments =>
    [
        "--secure-client-port", $"{_port}", "--tls-key-store", _folder.Combine("localhost.pem"),
        "--tls-trust", _folder.Combine("trust.pem"),
    ];

    public string[] LoginArguments =>
        ["--sasl-users-file", _folder.Combine("jaas.conf"), "--session-require-client-sasl-auth", "true"];

    /// <summary>The variables that make kazoo (see secured.py) and Java's client use TLS and the login.</summary>
    public Dictionary<string, string> Environment => new()
    {
        ["COORDINATION_SECURED_FOLDER"] = _folder.Path,
        ["JAVA_TOOL_OPTIONS"] = string.Join(
            ' ', "-Dzookeeper.client.secure=true", "-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
            $"-Dzookeeper.ssl.keyStore.location={_folder.Combine("client.pem")}",
            $"-Dzookeeper.ssl.trustStore.location={_folder.Combine("trust.pem")}",
            $"-Djava.security.auth.login.config={_folder.Combine("jaas.conf")}"),
    };

    public void Dispose() => _folder.Dispose();
}

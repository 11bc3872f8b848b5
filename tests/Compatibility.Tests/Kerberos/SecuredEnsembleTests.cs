using System.Security.Cryptography.X509Certificates;
using Coordination.Compatibility.Tests.Moving.Clients;
using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Compatibility.Tests.Moving.Servers;

namespace Coordination.Compatibility.Tests.Kerberos;

/// <summary>Silos follow and replace three Apache ZooKeeper servers that authenticate each other.</summary>
[Collection(nameof(Kdc))]
[Trait("Length", "release")]
[Trait("Part", "zookeeper")]
public sealed class SecuredEnsembleTests(Kdc kdc) : IDisposable
{
    private const string Logins =
        "quorum.auth.enableSasl=true\nquorum.auth.learnerRequireSasl=true\nquorum.auth.serverRequireSasl=true\n";

    private readonly TestAuthority _authority = new("the servers");
    private readonly TemporaryDirectory _folder = new();

    public void Dispose()
    {
        _authority.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Silos_replace_an_ensemble_with_Kerberos_and_TLS_while_clients_hold_locks()
    {
        await kdc.StartAsync();
        string jaas = WriteKerberosJaas();
        await using var ensemble = Launch(jaas, KerberosAndTls());
        var leader = await ensemble.FindLeaderAsync();
        await using var writer = await HoldAsync(leader, "/counter");
        await using var holders = new Holders();
        await holders.StartAsync(writer, ensemble.ConnectionString, [new(Permissions.All, "sasl", "alice")], kdc);
        var held = await Holders.ReadHeldAsync(leader);

        await ensemble.KillAsync();
        await Migrate.ExpectAsync(0, null, ["import", .. ensemble.Folders, "--data-dir", _folder.Combine("0")]);
        string keyStore = WriteKeyStore("silo.coordination");
        var silos = ensemble.Servers.Select((server, i) => SiloProcess.Launch(new SiloOptions
        {
            Program = static () => ToolRun.StartInfo("", "serve"),
            DataDirectory = _folder.Combine($"{i}"),
            Environment = kdc.Environment,
            Arguments =
            [
                "--zoo-cfg", ZooCfgOf(server), "--sasl-users-file", jaas, .. ServerDump.SuperDigest,
                // The port of the file, instead of the one that each process of a test gets.
                "--client-port", $"{server.ClientEndPoint.Port}", "--silo-port", $"{FreePort.Take()}", "--gateway-port", "0",
                "--silo-tls", "true", "--tls-key-store", keyStore, "--silo-tls-trust", kdc.Write(_authority.Pem),
            ],
        })).ToList();
        try
        {
            foreach (var silo in silos)
                await silo.ExpectOutputAsync("  connect  ");
            await using var moved = await Migrate.MoveAsync(writer, leader);
            await moved.AuthenticateAsync("digest", "super:secret");
            await moved.SetDataAsync("/counter", "moved"u8.ToArray());
            await holders.ExpectWorkAsync(moved);
            Assert.Equal(held, await Holders.ReadHeldAsync(leader));
            await using var stranger = await RawZooKeeperClient.ConnectAsync(leader.ClientEndPoint);
            Assert.Equal(ErrorCode.NoAuth, (await stranger.GetChildrenAsync("/held")).Error);
            await holders.EndAsync(moved);
        }
        finally
        {
            foreach (var silo in silos)
                await silo.DisposeAsync();
        }
    }

    [Fact]
    public async Task Silo_follows_with_Kerberos_and_TLS_and_takes_over()
    {
        await kdc.StartAsync();
        string jaas = WriteKerberosJaas();
        await using var ensemble = Launch(jaas, KerberosAndTls());
        var leader = await ensemble.FindLeaderAsync();
        string zooCfg = ZooCfgOf(leader);
        using var other = new TestAuthority("others");
        string withOtherTrust = kdc.Write($"{File.ReadAllText(zooCfg)}\nssl.quorum.trustStore.location={kdc.Write(other.Pem)}");
        await using var distrusting = Follow(ensemble, withOtherTrust, jaas);
        // Another spelling of 127.0.0.1, which the certificate does not have.
        string renamed = kdc.Write(File.ReadAllText(zooCfg).Replace("=localhost:", "=[::ffff:7f00:1]:"));
        await using var misaddressed = Follow(ensemble, renamed, jaas);
        await using var foreign = Follow(ensemble, zooCfg, kdc.Write(kdc.JaasSection("QuorumLearner", Kdc.HBase)));
        await using var silo = Follow(ensemble, zooCfg, jaas);
        await ExpectFollowsAsync(silo, leader, "/first");
        await distrusting.ExpectOutputAsync("its certificate is not trusted");
        await misaddressed.ExpectOutputAsync("its certificate is not for");
        await foreign.ExpectOutputAsync("it has rejected the SASL login");

        await leader.KillAsync();
        await ExpectFollowsAsync(silo, await ensemble.FindLeaderAsync(), "/second");
        await ensemble.KillAsync();
        await Migrate.ExpectAsync(0, silo, ["takeover", .. ensemble.Folders]);
        await using var client = await KerberosClient.ConnectAsync(silo.HostAndPort, kdc.CredentialOf(Kdc.Alice));
        Assert.Equal("alice", await client.ReadIdAsync());
    }

    [Fact]
    public async Task Silo_follows_with_a_password()
    {
        await kdc.StartAsync();
        const string module = "org.apache.zookeeper.server.auth.DigestLoginModule required";
        const string text =
            $"QuorumServer {{ {module} user_zk=\"secret\"; }}; Learner {{ {module} username=zk password=secret; }};";
        string jaas = kdc.Write(text);
        await using var ensemble = Launch(jaas, Logins + "quorum.auth.learner.saslLoginContext=Learner");
        var leader = await ensemble.FindLeaderAsync();
        await using var wrong = Follow(ensemble, ZooCfgOf(leader), kdc.Write(text.Replace("=secret", "=wrong")));
        await using var incomplete = Follow(ensemble, ZooCfgOf(leader), kdc.Write("anna:secret"));
        await using var silo = Follow(ensemble, ZooCfgOf(leader), jaas);
        await ExpectFollowsAsync(silo, leader, "/first");
        await incomplete.ExpectOutputAsync("needs --sasl-users-file, a JAAS file with the section Learner");
        await wrong.ExpectOutputAsync("it has rejected the SASL login");
    }

    private static string ZooCfgOf(SiloProcess server) => Path.Combine(server.DataDirectory, "zoo.cfg");

    private static async Task<RawZooKeeperClient> HoldAsync(SiloProcess server, string path)
    {
        var client = await Migrate.HoldAsync(server, path);
        Assert.True((await client.AuthenticateAsync("digest", "super:secret")).IsOk);
        return client;
    }

    private static async Task ExpectFollowsAsync(SiloProcess silo, SiloProcess leader, string path)
    {
        await using var holder = await HoldAsync(leader, path);
        await Migrate.CatchUpAsync(silo, leader);
        Assert.Equal(
            await ServerDump.ReadAsync(leader.ClientEndPoint, path), await ServerDump.ReadAsync(silo.ClientEndPoint, path));
    }

    private string WriteKerberosJaas() => kdc.Write(
        string.Concat(((string[])["Server", "QuorumServer", "QuorumLearner"]).Select(name => kdc.JaasSection(name, Kdc.Server))));

    private string KerberosAndTls() => $"""
        {Logins}
        quorum.auth.kerberos.servicePrincipal=zookeeper/_HOST
        kerberos.removeHostFromPrincipal=true
        kerberos.removeRealmFromPrincipal=true
        sslQuorum=true
        ssl.quorum.keyStore.location={WriteKeyStore("localhost")}
        ssl.quorum.keyStore.type=PEM
        ssl.quorum.trustStore.location={kdc.Write(_authority.Pem)}
        ssl.quorum.trustStore.type=PEM
        """;

    private string WriteKeyStore(string name)
    {
        using var certificate = _authority.SignFor(name);
        using var key = certificate.GetECDsaPrivateKey()!;
        return kdc.Write($"{key.ExportPkcs8PrivateKeyPem()}\n{certificate.ExportCertificatePem()}\n");
    }

    private ZooKeeperEnsemble Launch(string jaas, string settings) => new(
        ZooKeeperEnsemble.Options with
        {
            Environment = kdc.Environment,
            Arguments = [.. ServerDump.SuperDigest, "--sasl-users-file", jaas],
        },
        "localhost", settings);

    private SiloProcess Follow(ZooKeeperEnsemble ensemble, string zooCfg, string jaas) => SiloProcess.Launch(new SiloOptions
    {
        Program = () => ToolRun.StartInfo("", "migrate", "follow", ensemble.ConnectionString),
        Environment = kdc.Environment,
        Arguments = [.. ServerDump.SuperDigest, "--zoo-cfg", zooCfg, "--sasl-users-file", jaas, "--gateway-port", "0"],
    });
}

using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Networks;
using Coordination.Protocol;

namespace Coordination.Client.Tests.Security;

/// <summary>The client authenticates on each connection, and reports rejected credentials.</summary>
public sealed class LoginTests(Servers servers) : ClientTest(servers)
{
    private const string Users = """
        Server {
          org.apache.zookeeper.server.auth.DigestLoginModule required
          user_ann="the secret";
        };
        """;

    [Trait("Length", "long")]
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Sasl_login_repeats_on_each_connection(ServerKind kind)
    {
        using var directory = new TemporaryDirectory();
        string users = directory.Combine("users.conf");
        await File.WriteAllTextAsync(users, Users);
        await using var server = await Servers.StartAsync(kind, null, "--sasl-users-file", users);
        await using var proxy = new TcpNetwork(server.ClientEndPoint);
        await using var client = await ConnectAsync(
            Options(proxy) with { Sasl = new SaslCredential("ann", "the secret") });
        await client.CreateAsync("/own", "mine", new CreateOptions { Acl = [new Acl(Permissions.All, new Identity("sasl", "ann"))] });
        proxy.Cut();
        Assert.Equal("mine", (await client.GetDataAsync("/own")).Text);

        await using var stranger = await ConnectAsync(Options(server.HostAndPort));
        await Assert.ThrowsAsync<AccessDeniedException>(async () => await stranger.GetDataAsync("/own"));

        await using var wrong = new CoordinationClient(
            Options(server.HostAndPort) with { Sasl = new SaslCredential("ann", "a guess") });
        await Assert.ThrowsAsync<AuthenticationFailedException>(() => wrong.ConnectedAsync().WaitAsync(Soon));
        var later = await Assert.ThrowsAsync<AuthenticationFailedException>(async () => await wrong.GetDataAsync("/"));
        Assert.DoesNotContain("AuthFailed", later.Found);
        await ReachAsync(wrong, SessionState.AuthenticationFailed);
    }

    [Trait("Length", "long")]
    [Fact]
    public async Task Sasl_user_and_password_are_encoded_separately()
    {
        using var directory = new TemporaryDirectory();
        string users = directory.Combine("users.txt");
        await File.WriteAllTextAsync(users, "安:été");
        await using var server = await Servers.StartAsync(ServerKind.Silo, null, "--sasl-users-file", users);
        await using var client = await ConnectAsync(Options(server.HostAndPort) with { Sasl = new SaslCredential("安", "été") });
        await client.CreateAsync("/own", "mine", new CreateOptions { Acl = [new Acl(Permissions.All, new Identity("sasl", "安"))] });
        Assert.Equal("mine", (await client.GetDataAsync("/own")).Text);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Credentials_are_sent_on_each_connection(ServerKind kind)
    {
        await using var proxy = Network(kind);
        await using var client = await ConnectAsync(
            Options(proxy) with { Credentials = [Credential.Digest("ann", "secret")] });
        await client.AddCredentialAsync(Credential.Digest("bob", "secret"));
        proxy.Cut();
        var identities = await client.WhoAmIAsync();
        Assert.Contains(new Identity("digest", "ann"), identities);
        Assert.Contains(new Identity("digest", "bob"), identities);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Rejected_credential_is_not_sent_again(ServerKind kind)
    {
        await using var client = await ConnectAsync(kind);
        await Assert.ThrowsAsync<AuthenticationFailedException>(
            async () => await client.AddCredentialAsync(new Credential("no-such-scheme", default)));
        Assert.NotNull(await client.ExistsAsync("/"));

        await using var wrong = new CoordinationClient(
            Options(kind) with { Credentials = [new Credential("no-such-scheme", default)] });
        await ReachAsync(wrong, SessionState.AuthenticationFailed);
        await Assert.ThrowsAsync<AuthenticationFailedException>(() => wrong.ConnectedAsync());
    }

    [Trait("Length", "long")]
    [Fact]
    public async Task Tls_validates_certificates_of_both_sides()
    {
        using var directory = new TemporaryDirectory();
        using var authority = new TestAuthority("the right authority");
        using var own = authority.SignFor("silos.test");
        string certificate = directory.Combine("server.pem");
        await File.WriteAllTextAsync(certificate, own.ExportCertificatePem());
        using var key = own.GetECDsaPrivateKey()!;
        await File.WriteAllTextAsync(directory.Combine("server.key"), key.ExportPkcs8PrivateKeyPem());
        await File.WriteAllTextAsync(directory.Combine("trust.pem"), authority.Pem);
        int port = FreePort.Take();
        await using var server = await Servers.StartAsync(
            ServerKind.Silo, null, "--secure-client-port", $"{port}", "--tls-certificate", certificate,
            "--tls-key", directory.Combine("server.key"), "--tls-trust", directory.Combine("trust.pem"));

        using var shown = authority.Sign("CN=ann");
        using var root = X509Certificate2.CreateFromPem(authority.Pem);
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.Add(root);
        var tls = new SslClientAuthenticationOptions { ClientCertificates = [shown], CertificateChainPolicy = policy };
        // The certificate has the name and 127.0.0.1, but none of the addresses to which the name leads.
        IPAddress[] addresses = [IPAddress.Parse("127.0.0.2"), IPAddress.Parse("127.0.0.3")];
        await using var proxy = new TcpProxy(new IPEndPoint(IPAddress.Loopback, port), addresses[1]);
        var options = Options($"silos.test:{proxy.EndPoint.Port}") with { Resolver = _ => addresses };
        await using var client = await ConnectAsync(options with { Tls = tls });
        Assert.Contains(await client.WhoAmIAsync(), static identity => identity is { Scheme: "x509", Id: "CN=ann" });

        // A certificate is a login for recipes.
        var shared = new Acl(Permissions.Read | Permissions.Create, Identity.Anyone);
        await client.CreateAsync("/shared", new CreateOptions { Acl = [shared] });
        await new AtomicValue(client, "/shared/value").SetAsync(default);
        Assert.Contains(new Acl(Permissions.All, new("x509", "CN=ann")), (await client.GetAclAsync("/shared/value")).Entries);

        // The certificate of the server is not trusted.
        await using var untrusting = new CoordinationClient(options with
        {
            Tls = new SslClientAuthenticationOptions { ClientCertificates = [shown] },
            RequestTimeout = TimeSpan.FromMilliseconds(200),
        });
        await Assert.ThrowsAsync<ConnectionLossException>(async () => await untrusting.ExistsAsync("/").AsTask().WaitAsync(Soon));
    }
}

using Coordination.ZooKeeperFrontend.Tests.Options;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Security;

/// <summary>The options for authentication.</summary>
[Trait("Length", "long")]
public sealed class AuthenticationOptionTests
{
    [SiloTheory(Timeout = 180_000)]
    [InlineData("--super-digest must be super:HASH", "--super-digest", "super")]
    [InlineData("--super-digest must be super:HASH", "--super-digest", "super:test")]
    [InlineData("--super-digest must be super:HASH", "--super-digest", ":D/InIHSb7yEEbrWz8b9l71RjZJU=")]
    [InlineData("--super-digest must be super:HASH", "--digest-algorithm", "SHA-256", "--super-digest", "super:D/InIHSb7yEEbrWz8b9l71RjZJU=")]
    [InlineData("--digest-algorithm is SHA-9, but must be one of SHA1, SHA-256,", "--digest-algorithm", "SHA-9")]
    [InlineData("--skip-acl is perhaps, but must be true or false", "--skip-acl", "perhaps")]
    [InlineData("--enforce-quota is soft, but", "--enforce-quota", "soft")]
    [InlineData("--audit-enable is loud, but", "--audit-enable", "loud")]
    [InlineData("--audit-file needs --audit-enable true", "--audit-file", "audit.log")]
    [InlineData("--enforce-auth-enabled is 2, but", "--enforce-auth-enabled", "2")]
    [InlineData("--enforce-auth-enabled needs --enforce-auth-schemes", "--enforce-auth-enabled", "true")]
    [InlineData("--enforce-auth-schemes has no effect by itself", "--enforce-auth-schemes", "digest")]
    [InlineData("--enforce-auth-schemes contains world, but must be a list of digest, ip, sasl", "--enforce-auth-schemes", "digest,world")]
    [InlineData("--session-require-client-sasl-auth is x, but", "--session-require-client-sasl-auth", "x")]
    [InlineData("clients must authenticate with SASL, but --sasl-users-file is not set", "--session-require-client-sasl-auth", "true")]
    [InlineData("--super-user needs --sasl-users-file", "--super-user", "root")]
    [InlineData("--kerberos-keytab and --kerberos-principal must be set together", "--kerberos-keytab", "a.keytab")]
    [InlineData("cannot read --sasl-users-file missing: ", "--sasl-users-file", "missing")]
    public async Task Invalid_option_stops_the_start_with_one_line(string expected, params string[] arguments)
    {
        using var directory = new TemporaryDirectory();
        Assert.Contains(expected, await SiloCommand.ExpectRejectionAsync(arguments, directory.Path));
        Assert.Empty(Directory.EnumerateFileSystemEntries(directory.Path));
    }

    [SiloTheory(Timeout = 180_000)]
    [InlineData("the file contains no users", "# nobody\n\n")]
    [InlineData("line 2: expected user:password", "anna:secret\nbert\n")]
    [InlineData("line 1: expected user:password", ":secret\n")]
    [InlineData("line 4: this user has more than two passwords", "anna:secret\n\nanna:other\nanna:third\n")]
    [InlineData("the section Server is missing", "Client { a.DigestLoginModule required user_a=\"b\"; };")]
    [InlineData("line 1: the Krb5LoginModule needs the options keyTab and principal", "Server { a.Krb5LoginModule required; };")]
    [InlineData("unexpected end of the file", "Server { a.DigestLoginModule required user_anna=\"b\"")]
    [InlineData("line 1: expected =", "Server { a.DigestLoginModule required user_anna b; };")]
    [InlineData("the file contains no users", "Server { a.DigestLoginModule required; };")]
    public async Task Invalid_users_file_stops_the_start_with_one_line(string expected, string users)
    {
        using var directory = new TemporaryDirectory();
        await File.WriteAllTextAsync(directory.Combine("users"), users);
        Assert.Contains(expected, await SiloCommand.ExpectRejectionAsync(["--sasl-users-file", "users"], directory.Path));
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Super_digest_gives_access_to_every_znode()
    {
        await using var silo = await StartAsync("--super-digest", "super:D/InIHSb7yEEbrWz8b9l71RjZJU=");
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await client.CreateAsync("/locked", [7], acl: [new AclEntry(Permissions.None, "digest", "nobody:x")]);
        await client.AuthenticateAsync("digest", "super:guess");
        Assert.Equal(ErrorCode.NoAuth, (await client.GetDataAsync("/locked")).Error);
        await client.AuthenticateAsync("digest", "super:test");
        Assert.Equal([7], (await client.GetDataAsync("/locked")).Value.Data);
        Assert.Equal("nobody:x", (await client.GetAclAsync("/locked")).Value.Entries[0].Id);
        Assert.True((await client.SetAclAsync("/locked", AclEntry.OpenUnsafe)).IsOk);
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Digests_use_the_configured_algorithm()
    {
        // Created by ZooKeeper 3.8 with zookeeper.DigestAuthenticationProvider.digestAlg=SHA-256.
        const string superDigest = "super:wjySwxg860UATFtciuZ1lpzrCHrPeov6SPu/ZD56uig=";
        await using var silo = await StartAsync("--digest-algorithm", "SHA-256", "--super-digest", superDigest);
        await using var owner = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await owner.AuthenticateAsync("digest", "anna:secret");
        Assert.True((await owner.CreateAsync("/owned", [7], acl: AclEntry.CreatorAll)).IsOk);
        Assert.Equal("anna:j3+gyvyB1DN2EE6veeU8gNDR/+FoSdTr+jPDv1Co1bk=", (await owner.GetAclAsync("/owned")).Value.Entries[0].Id);
        await using var super = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        Assert.Equal(ErrorCode.NoAuth, (await super.GetDataAsync("/owned")).Error);
        await super.AuthenticateAsync("digest", "super:test");
        Assert.Equal([7], (await super.GetDataAsync("/owned")).Value.Data);
    }

    [SiloFact(Timeout = 180_000)]
    public async Task User_super_has_no_rights_without_super_digest()
    {
        await using var silo = await StartAsync();
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await client.CreateAsync("/locked", [7], acl: [new AclEntry(Permissions.None, "digest", "nobody:x")]);
        await client.AuthenticateAsync("digest", "super:test");
        Assert.Equal(ErrorCode.NoAuth, (await client.GetDataAsync("/locked")).Error);
    }

    [SiloTheory(Timeout = 180_000)]
    [InlineData("", ErrorCode.NoAuth, ErrorCode.NoAuth)]
    [InlineData("--zoo-cfg", ErrorCode.Ok, ErrorCode.NoAuth)]
    [InlineData("--super-user", ErrorCode.Ok, ErrorCode.Ok)]
    public async Task Sasl_user_super_is_ordinary_by_default(string option, ErrorCode ofSaslUser, ErrorCode ofDigestUser)
    {
        using var directory = new TemporaryDirectory();
        await File.WriteAllTextAsync(directory.Combine("users"), "super:secret");
        await File.WriteAllTextAsync(directory.Combine("zoo.cfg"), "clientPortAddress=127.0.0.1\nadmin.enableServer=false");
        string[] arguments = option == "" ? [] : [option, option == "--zoo-cfg" ? directory.Combine("zoo.cfg") : "super"];
        await using var silo = await StartAsync(["--sasl-users-file", directory.Combine("users"), .. arguments]);
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await client.CreateAsync("/own", [7], acl: [new AclEntry(Permissions.Read, "sasl", "super")]);
        await client.CreateAsync("/sasl", [7], acl: [new AclEntry(Permissions.All, "sasl", "anna")]);
        await client.CreateAsync("/digest", [7], acl: [new AclEntry(Permissions.All, "digest", "anna:x")]);

        await LogInAsync(client, "super", "secret");

        Assert.True((await client.GetDataAsync("/own")).IsOk);
        Assert.Equal(ofSaslUser, (await client.GetDataAsync("/sasl")).Error);
        Assert.Equal(ofSaslUser, (await client.SetDataAsync("/sasl", [8])).Error);
        Assert.Equal(ofDigestUser, (await client.GetDataAsync("/digest")).Error);
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Skip_acl_stores_acls_but_ignores_them()
    {
        await using var silo = await StartAsync("--skip-acl", "yes");
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await client.CreateAsync("/locked", [7], acl: [new AclEntry(Permissions.None, "digest", "nobody:hash")]);
        Assert.Equal([7], (await client.GetDataAsync("/locked")).Value.Data);
        Assert.True((await client.CreateAsync("/locked/child", null)).IsOk);
        Assert.True((await client.DeleteAsync("/locked/child")).IsOk);
        Assert.Equal("nobody:hash", (await client.GetAclAsync("/locked")).Value.Entries[0].Id);
        Assert.Equal(ErrorCode.InvalidAcl, (await client.CreateAsync("/x", null, acl: AclEntry.CreatorAll)).Error);
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Request_before_enforced_authentication_closes_the_connection()
    {
        await using var silo = await StartAsync("--enforce-auth-enabled", "true", "--enforce-auth-schemes", "digest,sasl");
        byte[][] requests =
        [
            Frames.Create(5, "/x"), Frames.GetData(5, "/"), Frames.Sync(5, "/"), Frames.CloseSession(5),
            Frames.Delete(5, "/x"), Frames.Request(5, OperationCode.Ping), Frames.Request(5, (OperationCode)500),
        ];
        foreach (byte[] request in requests)
        {
            using var wire = await OpenAsync(silo);
            await wire.SendAsync(request, Frames.Create(6, "/behind"));
            var rejection = await wire.ReadReplyAsync();
            Assert.Equal(
                (5, 0L, ErrorCode.SessionClosedRequireSaslAuth), (rejection.Xid, rejection.Zxid, rejection.Error));
            Assert.Empty(rejection.Body);
            await wire.ExpectCloseAsync();
        }
        using var authenticated = await OpenAsync(silo);
        await authenticated.SendAsync(
            Frames.Auth("ip", ""), Frames.Auth("digest", "anna:secret"), Frames.Create(1, "/in"), Frames.GetData(2, "/behind"));
        foreach (var error in (ErrorCode[])[ErrorCode.Ok, ErrorCode.Ok, ErrorCode.Ok, ErrorCode.NoNode])
            Assert.Equal(error, (await authenticated.ReadReplyAsync()).Error);
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Required_sasl_rejects_digest_and_failed_login()
    {
        using var directory = new TemporaryDirectory();
        // From ZooKeeper's documentation.
        await File.WriteAllTextAsync(directory.Combine("jaas.conf"), """
            // for the server
            Server {
                org.apache.zookeeper.server.auth.DigestLoginModule required
                user_super="adminsecret" /* and */
                user_bob="bob secret";
            };
            Client {
                org.apache.zookeeper.server.auth.DigestLoginModule required
                username="bob"
                password="bobsecret";
            };
            """);
        await using var silo = await StartAsync(
            "--session-require-client-sasl-auth", "true", "--sasl-users-file", directory.Combine("jaas.conf"));
        using (var wire = await OpenAsync(silo))
        {
            await wire.SendAsync(Frames.Auth("digest", "bob:bob secret"), Frames.GetData(1, "/"));
            Assert.Equal(ErrorCode.Ok, (await wire.ReadReplyAsync()).Error);
            Assert.Equal(ErrorCode.SessionClosedRequireSaslAuth, (await wire.ReadReplyAsync()).Error);
            await wire.ExpectCloseAsync();
        }
        using (var wire = await OpenAsync(silo))
        {
            await wire.SendAsync(Frames.Request(1, OperationCode.Sasl, static writer => writer.WriteBuffer([1, 2])));
            Assert.Equal(ErrorCode.SessionClosedRequireSaslAuth, (await wire.ReadReplyAsync()).Error);
            await wire.ExpectCloseAsync();
        }
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await LogInAsync(client, "bob", "bob secret");
        Assert.True((await client.GetDataAsync("/")).IsOk);
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Sasl_is_rejected_without_users_file()
    {
        await using var silo = await StartAsync();
        using var wire = await OpenAsync(silo);
        await wire.SendAsync(Frames.Request(1, OperationCode.Sasl, static writer => writer.WriteBuffer([])));
        Assert.Equal(ErrorCode.AuthFailed, (await wire.ReadReplyAsync()).Error);
        await wire.ExpectCloseAsync();
    }

    private static Task<SiloProcess> StartAsync(params string[] arguments) =>
        SiloProcess.StartAsync(new SiloOptions { Arguments = arguments });

    private static async Task LogInAsync(RawZooKeeperClient client, string user, string password)
    {
        string challenge = System.Text.Encoding.ASCII.GetString((await client.SaslAsync([])).Value!);
        string nonce = challenge.Split("nonce=\"")[1].Split('"')[0];
        var login = new DigestMd5Client(user, password, "x");
        Assert.True((await client.SaslAsync(System.Text.Encoding.ASCII.GetBytes(login.Token(nonce)))).IsOk);
    }

    private static async Task<WireConnection> OpenAsync(SiloProcess silo)
    {
        var wire = await WireConnection.OpenAsync(silo.ClientEndPoint);
        await wire.SendAsync(Frames.Connect());
        await wire.ReadFrameAsync();
        return wire;
    }
}

using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Coordination.ZooKeeperFrontend.Tests.Wire;

namespace Coordination.ZooKeeperFrontend.Tests.Tls;

/// <summary>The secure client port.</summary>
[Trait("Length", "long")]
public sealed class TlsTests
{
    private static readonly IReadOnlyList<AclEntry> s_auth = AclEntry.CreatorAll;

    [SiloFact(Timeout = 180_000)]
    public async Task Session_over_TLS_works_like_a_plain_one()
    {
        await using var server = await TlsServer.StartAsync();
        using var alice = server.Authority.Sign("CN=alice, O=Example");
        await using var client = await server.ConnectAsync(alice);
        await using var plain = await RawZooKeeperClient.ConnectAsync(server.Process.ClientEndPoint);
        byte[] large = new byte[900_000];
        Random.Shared.NextBytes(large);
        Assert.True((await client.CreateAsync("/large", large)).IsOk);
        Assert.Equal(large, (await client.GetDataAsync("/large", watch: true)).Value.Data);
        Assert.Equal(large, (await plain.GetDataAsync("/large")).Value.Data);
        Assert.True((await plain.SetDataAsync("/large", [1])).IsOk);
        Assert.Equal(WatchEventType.NodeDataChanged, (await client.NextNotificationAsync(RunningSilo.Soon)).Type);
        var replies = await Task.WhenAll(Enumerable.Range(0, 500).Select(i => client.CreateAsync($"/n{i}", null)));
        Assert.All(replies, static reply => Assert.True(reply.IsOk));
        string connections = await FourLetterWord.AskAsync(server.Process.ClientEndPoint, "cons", RunningSilo.Soon);
        Assert.Contains($"sid=0x{client.SessionId:x},", connections);
        await client.CloseSessionAsync();
        await plain.CloseSessionAsync();
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Certificate_subject_is_the_identity_of_the_client()
    {
        await using var server = await TlsServer.StartAsync("--x509-super-user", "CN=root,O=Example");
        using var alice = server.Authority.Sign("CN=alice, O=Example");
        using var bob = server.Authority.Sign("CN=bob, O=Example");
        using var root = server.Authority.Sign("CN=root, O=Example");
        await using var owner = await server.ConnectAsync(alice);
        await using var other = await server.ConnectAsync(bob);
        await using var super = await server.ConnectAsync(root);
        Assert.True((await owner.CreateAsync("/alice", [1], acl: s_auth)).IsOk);
        Assert.Equal("CN=alice,O=Example", (await owner.GetAclAsync("/alice")).Value.Entries.Single().Id);
        Assert.True((await owner.GetDataAsync("/alice")).IsOk);
        Assert.Equal(ErrorCode.NoAuth, (await other.GetDataAsync("/alice")).Error);
        Assert.True((await super.GetDataAsync("/alice")).IsOk);

        AclEntry[] forBob = [new AclEntry(Permissions.Read, "x509", "CN=bob,O=Example")];
        Assert.True((await super.SetAclAsync("/alice", forBob)).IsOk);
        Assert.True((await other.GetDataAsync("/alice")).IsOk);
        Assert.Equal(ErrorCode.NoAuth, (await owner.GetDataAsync("/alice")).Error);
        AclEntry[] nonsense = [new AclEntry(Permissions.Read, "x509", "no name")];
        Assert.Equal(ErrorCode.InvalidAcl, (await super.SetAclAsync("/alice", nonsense)).Error);
        foreach (var client in (RawZooKeeperClient[])[owner, other, super])
            await client.CloseSessionAsync();
    }

    // The expected values are from X500Principal.getName() in Java 17.
    [SiloTheory(Timeout = 180_000)]
    [InlineData("C=US, S=CA, L=San Jose, O=\"Ex, Inc.\", OU=a=b, CN=alice#1", @"CN=alice\#1,OU=a\=b,O=Ex\, Inc.,L=San Jose,ST=CA,C=US")]
    [InlineData("DC=org, DC=ex, OID.0.9.2342.19200300.100.1.1=bob, CN=\"#x y \"", @"CN=\#x y\ ,UID=bob,DC=ex,DC=org")]
    [InlineData("O=A, E=x@y.z, CN=\"ä\"\"<>;é\"", "CN=ä\\\"\\<\\>\\;é,1.2.840.113549.1.9.1=#16057840792e7a,O=A")]
    [InlineData("CN=\"  lead\", T=T, STREET=S, SERIALNUMBER=12", @"2.5.4.5=#13023132,STREET=S,2.5.4.12=#130154,CN=\ \ lead")]
    public async Task Subject_has_the_format_of_ZooKeeper(string subject, string expected)
    {
        await using var server = await TlsServer.StartAsync();
        using var certificate = server.Authority.Sign(
            new X500DistinguishedName(subject, X500DistinguishedNameFlags.None));
        await using var client = await server.ConnectAsync(certificate);
        Assert.True((await client.CreateAsync("/named", null, acl: s_auth)).IsOk);
        Assert.Equal(expected, (await client.GetAclAsync("/named")).Value.Entries.Single().Id);
        await client.CloseSessionAsync();
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Client_without_valid_certificate_is_rejected_with_a_reason()
    {
        await using var server = await TlsServer.StartAsync();
        using var stranger = new TestAuthority("the right authority");
        using var wrong = stranger.Sign("CN=alice");
        using var expired = server.Authority.Sign("CN=expired", until: TimeSpan.FromHours(-1));
        using var right = server.Authority.Sign("CN=right");
        await ExpectRejectionAsync(server, null);
        await server.Process.ExpectOutputAsync("the client sent no certificate");
        await ExpectRejectionAsync(server, wrong);
        await server.Process.ExpectOutputAsync("invalid client certificate CN=alice: ");
        await ExpectRejectionAsync(server, expired);
        await server.Process.ExpectOutputAsync("invalid client certificate CN=expired: NotTimeValid");
        using var forging = stranger.SignName("a\r\n\u001b[2J\u2028forged");
        await ExpectRejectionAsync(server, forging);
        await server.Process.ExpectOutputAsync(@"a\u000d\u000a\u001b[2J\u2028forged");
        Assert.DoesNotContain("\u001b[2J", server.Process.Output, StringComparison.Ordinal);
        await using var client = await server.ConnectAsync(right);
        await client.CloseSessionAsync();
        string counts = await FourLetterWord.AskAsync(server.Process.ClientEndPoint, "mntr", RunningSilo.Soon);
        Assert.Contains("\nzk_unsuccessful_handshake\t4\n", counts);
        Assert.DoesNotContain("fail: ", server.Process.Output);
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Optional_certificate_must_be_valid()
    {
        await using var server = await TlsServer.StartAsync("--tls-client-auth", "want");
        await using var client = await server.ConnectAsync(null);
        Assert.Equal(ErrorCode.InvalidAcl, (await client.CreateAsync("/mine", null, acl: s_auth)).Error);
        await client.CloseSessionAsync();
        using var stranger = new TestAuthority("a stranger");
        using var wrong = stranger.Sign("CN=alice");
        await ExpectRejectionAsync(server, wrong);
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Key_store_works_without_client_certificates()
    {
        await using var server = await TlsServer.StartWithKeyStoreAsync();
        await using var client = await server.ConnectAsync(null);
        Assert.True((await client.ExistsAsync("/")).IsOk);
        await client.CloseSessionAsync();
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Changed_certificate_is_used_without_restart()
    {
        await using var server = await TlsServer.StartAsync("--tls-client-auth", "none");
        await using var client = await server.ConnectAsync(null);
        string first = await ReadSerialAsync(server);
        using var second = server.Authority.Sign("CN=localhost");
        server.Write(second);
        await ExpectSerialAsync(server, second.SerialNumber);

        // An invalid file is ignored.
        await File.WriteAllTextAsync(server.CertificateFile, "no certificate");
        await ExpectOutputAtHandshakesAsync(server, "Cannot reload the changed certificates of the secure client port");
        Assert.Equal(second.SerialNumber, await ReadSerialAsync(server));
        using var third = server.Authority.Sign("CN=localhost");
        server.Write(third);
        await ExpectSerialAsync(server, third.SerialNumber);
        Assert.NotEqual(first, third.SerialNumber);
        Assert.True((await client.ExistsAsync("/")).IsOk);
        await client.CloseSessionAsync();
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Changed_trust_store_rejects_removed_authorities()
    {
        await using var server = await TlsServer.StartAsync();
        using var alice = server.Authority.Sign("CN=alice");
        await using (var client = await server.ConnectAsync(alice))
            await client.CloseSessionAsync();
        using var other = new TestAuthority("another");
        await File.WriteAllTextAsync(server.TrustFile, other.Pem);
        await Task.Delay(1200);
        await ExpectRejectionAsync(server, alice);
        using var bob = other.Sign("CN=bob");
        await using var next = await server.ConnectAsync(bob);
        await next.CloseSessionAsync();
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Probe_without_a_byte_is_not_logged()
    {
        await using var server = await TlsServer.StartAsync(handshakeTimeoutMilliseconds: 1500);
        foreach (bool resets in (bool[])[false, true])
        {
            using var probe = new Socket(SocketType.Stream, ProtocolType.Tcp) { LingerState = new LingerOption(resets, 0) };
            await probe.ConnectAsync(server.EndPoint);
        }

        using (var silent = await WireConnection.OpenAsync(server.EndPoint))
            await silent.ExpectCloseAsync();

        await server.Process.ExpectOutputAsync("timeout after 1.5 s");
        Assert.Single(server.Process.Output.Split('\n'), static line => line.Contains("handshake", StringComparison.Ordinal));
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Invalid_or_missing_handshake_closes_the_connection()
    {
        await using var server = await TlsServer.StartAsync(handshakeTimeoutMilliseconds: 1500);
        using (var wire = await WireConnection.OpenAsync(server.EndPoint))
        {
            await wire.SendAsync(Frames.Connect());
            await wire.ReadToEndAsync();
        }

        using (var silent = await WireConnection.OpenAsync(server.EndPoint))
            await silent.ExpectCloseAsync();
        await server.Process.ExpectOutputAsync("timeout after 1.5 s");
        Assert.DoesNotContain("fail: ", server.Process.Output);
    }

    // One thread encrypts responses while another closes the connection, but OpenSSL allows only one thread at a time.
    [SiloFact(Timeout = 180_000)]
    public async Task Clients_that_disconnect_early_do_not_affect_others()
    {
        const int Rounds = 100;
        const int Clients = 4;
        await using var server = await TlsServer.StartAsync("--tls-client-auth", "none");
        await using var other = await server.ConnectAsync(null);
        await other.CreateAsync("/n", null);
        other.KeepAlive(TimeSpan.FromSeconds(1));
        byte[] requests =
            [.. Frames.Connect(), .. Enumerable.Range(1, 300).SelectMany(static xid => Frames.SetData(xid, "/n", new byte[100]))];
        await Task.WhenAll(Enumerable.Range(0, Clients).Select(async _ =>
        {
            for (int round = 0; round < Rounds; round++)
            {
                using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { LingerState = new LingerOption(true, 0) };
                await using var stream = await TlsTunnel.OpenAsync(socket, server.EndPoint, null);
                await stream.WriteAsync(requests);
                await stream.ReadExactlyAsync(new byte[Random.Shared.Next(1, 500)]);
                socket.Close();
            }
        }));
        Assert.True((await other.ExistsAsync("/n")).IsOk);
        await other.CloseSessionAsync();
        Assert.False(server.Process.HasExited, server.Process.Output);
        Assert.DoesNotContain("fail: ", server.Process.Output);
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Four_letter_words_work_over_TLS()
    {
        await using var server = await TlsServer.StartAsync("--tls-client-auth", "none");
        await using var stream = await TlsTunnel.OpenAsync(server.EndPoint, null);
        Assert.True(stream.SslProtocol >= SslProtocols.Tls12);
        await stream.WriteAsync("ruok"u8.ToArray());
        using var reader = new StreamReader(stream);
        Assert.Equal("imok", await reader.ReadToEndAsync());
        string conf = await FourLetterWord.AskAsync(server.Process.ClientEndPoint, "conf", RunningSilo.Soon);
        Assert.Contains($"\nsecureClientPort={server.EndPoint.Port}\n", conf);
    }

    // In TLS 1.3, the client's handshake succeeds before the server rejects the certificate.
    private static async Task ExpectRejectionAsync(TlsServer server, X509Certificate2? certificate)
    {
        try
        {
            await using var stream = await TlsTunnel.OpenAsync(server.EndPoint, certificate);
            await stream.WriteAsync(Frames.Connect());
            Assert.Equal(0, await stream.ReadAsync(new byte[1]));
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            // Expected.
        }
    }

    // Opens connections until the output appears, since files are checked during handshakes.
    private static Task ExpectOutputAtHandshakesAsync(TlsServer server, string expected) => Wait.UntilAsync(
        async () =>
        {
            await ReadSerialIfAnyAsync(server);
            return server.Process.Output.Contains(expected, StringComparison.Ordinal);
        },
        () => server.Process.Output);

    private static async Task<string> ReadSerialAsync(TlsServer server)
    {
        await using var stream = await TlsTunnel.OpenAsync(server.EndPoint, null);
        return ((X509Certificate2)stream.RemoteCertificate!).SerialNumber;
    }

    private static async Task ReadSerialIfAnyAsync(TlsServer server)
    {
        try
        {
            await ReadSerialAsync(server);
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            // The server requires a certificate.
        }
    }

    private static Task ExpectSerialAsync(TlsServer server, string expected) =>
        Wait.UntilAsync(async () => await ReadSerialAsync(server) == expected, $"the certificate {expected} is used");
}

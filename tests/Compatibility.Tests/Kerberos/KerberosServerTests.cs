using System.Collections;
using System.Diagnostics;
using Coordination.Client;
using Coordination.Client.Connecting;
using Coordination.Hosting.Options;
using Coordination.ZooKeeperFrontend.Authentication;
using SiloOptions = Coordination.Testing.SiloOptions;

namespace Coordination.Compatibility.Tests.Kerberos;

/// <summary>A silo's keytab, its log, and its behaviour under load and with invalid tokens.</summary>
[Collection(nameof(Kdc))]
[Trait("Length", "long")]
public sealed class KerberosServerTests(Kdc kdc, ITestOutputHelper output)
{
    [Fact]
    public async Task Changed_keytab_is_used_and_the_log_names_each_failure()
    {
        const string service = $"rotated/localhost@{Kdc.Realm}";
        await kdc.StartAsync();
        await kdc.AddAsync(service);
        string keytab = kdc.KeytabOf(service);
        await using var silo = await kdc.StartSiloAsync(service);
        await ExpectFailureAsync(silo, await kdc.CreateTokenAsync(Kdc.WebServer), $"is for the wrong principal, not for {service}");
        await ExpectFailureAsync(silo, KerberosClient.InSpnego(await kdc.CreateTokenAsync(service)), "such as SPNEGO");
        using (var login = await kdc.BeginLoginAsync(service))
        {
            await LogInAsync(silo, login);
            await ExpectFailureAsync(silo, login.FirstToken, "the token was used before");
        }

        await kdc.ChangeKeyAsync(service, $"{keytab}.new");
        File.Delete(keytab);
        await ExpectFailureAsync(silo, await kdc.CreateTokenAsync(service), $"the keytab {keytab} is unreadable");
        File.Move($"{keytab}.new", keytab);
        await ExpectFailureAsync(silo, await kdc.CreateTokenAsync(service), "has an old key");
        await using var client = await KerberosClient.ConnectAsync(
            silo.HostAndPort, kdc.CredentialOf(Kdc.HBase) with { ServicePrincipal = service });
        Assert.Equal(Kdc.HBase, await client.ReadIdAsync());
    }

    [Fact]
    public async Task Log_names_clock_skew_and_the_realm_needs_no_configuration()
    {
        await kdc.StartAsync();
        byte[] token = await kdc.CreateTokenAsync();
        // The token's age is the skew.
        var aging = Task.Delay(TimeSpan.FromSeconds(3));
        await using var silo = await SiloProcess.StartAsync(new SiloOptions
        {
            Environment = new Dictionary<string, string>(kdc.Environment)
            {
                ["KRB5_CONFIG"] = kdc.Write("[libdefaults]\nclockskew = 1\ndns_lookup_realm = false\ndns_lookup_kdc = false\n"),
            },
            Arguments = ["--kerberos-principal", Kdc.Server, "--kerberos-keytab", kdc.KeytabOf(Kdc.Server)],
        });
        await silo.ExpectOutputAsync($"the default realm is {Kdc.Realm}");
        await aging;
        await ExpectFailureAsync(silo, token, "clock skew between this machine and the client");
    }

    [Fact]
    public async Task Login_that_waits_for_the_keytab_blocks_no_other_client()
    {
        const string service = $"slow/localhost@{Kdc.Realm}";
        await kdc.StartAsync();
        await kdc.AddAsync(service);
        string keytab = kdc.KeytabOf(service);
        await using var silo = await kdc.StartSiloAsync(service, "--sasl-users-file", kdc.Write("anna:secret"));
        // Opening a pipe blocks until it has a writer, like a file on a share that does not respond.
        File.Delete(keytab);
        await ClientProgram.RunAsync(new ProcessStartInfo("mkfifo", [keytab]), "coreutils", Wait.Timeout);
        await using var waiting = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        var login = waiting.SaslAsync(await kdc.CreateTokenAsync(service));

        await using var other = await CoordinationClient.ConnectAsync(
            new CoordinationClientOptions { ConnectionString = silo.HostAndPort, Sasl = new("anna", "secret") });
        await other.CreateAsync("/written", default);
        Assert.Equal("anna", await other.ReadIdAsync());
        await Wait.AssertPendingAsync(login);
    }

    [Fact]
    public async Task Passwords_beside_the_Kerberos_module_grant_no_access()
    {
        await kdc.StartAsync();
        string jaas = kdc.JaasSection("Server", Kdc.Server).Replace("};", "a.DigestLoginModule required user_super=secret; };");
        await using var silo = await kdc.StartSiloAsync(Kdc.Server, "--sasl-users-file", kdc.Write(jaas));
        await silo.ExpectOutputAsync("Ignoring the passwords beside the Krb5LoginModule");
        await Assert.ThrowsAsync<AuthenticationFailedException>(async () => await CoordinationClient.ConnectAsync(
            new CoordinationClientOptions { ConnectionString = silo.HostAndPort, Sasl = new("super", "secret") }));
        Assert.Contains("are ignored", Assert.Throws<FormatException>(() => SaslUsersFile.Parse(jaas)).Message);
    }

    [Fact]
    public Task Thousand_clients_log_in_at_once_while_another_reads() => Timing.RepeatOnceAsync(async () =>
    {
        await kdc.StartAsync();
        await using var silo = await kdc.StartSiloAsync(Kdc.Server, "--connect-timeout", "60000");
        var logins = await Task.WhenAll(Enumerable.Range(0, 1000).Select(_ => kdc.BeginLoginAsync()));
        await using var reader = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        var watch = Stopwatch.StartNew();
        var all = Task.WhenAll(logins.Select(login => Task.Run(() => LogInAsync(silo, login))));
        var slowestRead = TimeSpan.Zero;
        for (; !all.IsCompleted; await Task.Delay(10))
        {
            var sent = watch.Elapsed;
            Assert.True((await reader.GetDataAsync("/")).IsOk);
            slowestRead = TimeSpan.FromTicks(Math.Max(slowestRead.Ticks, (watch.Elapsed - sent).Ticks));
        }
        await all;
        output.WriteLine($"logins: {watch.Elapsed}; slowest read: {slowestRead}");
        Timing.ExpectAtMost(watch.Elapsed, TimeSpan.FromSeconds(5));
        Timing.ExpectAtMost(slowestRead, TimeSpan.FromSeconds(2));
    });

    [Fact]
    public async Task Silo_without_Kerberos_loads_no_library_of_it()
    {
        await kdc.StartAsync();
        await using var silo = await SiloProcess.StartAsync(new SiloOptions
        {
            Environment = new Dictionary<string, string> { ["LD_DEBUG"] = "files" },
            Arguments = ["--sasl-users-file", kdc.Write("anna:secret")],
        });
        await ExpectFailureAsync(silo, await kdc.CreateTokenAsync(), "the silo has no keytab");
        Assert.Contains("libe_sqlite3", silo.Output);
        Assert.DoesNotContain("krb5", silo.Output);
    }

    [Fact]
    public async Task Unusable_keytab_stops_the_start()
    {
        await kdc.StartAsync();
        Assert.Contains("missing' not found", ErrorOf(Kdc.Server, kdc.PathOf("missing")));
        Assert.Contains($"No key table entry found for {Kdc.Server}", ErrorOf(Kdc.Server, kdc.KeytabOf(Kdc.Alice)));
        Assert.Contains("cannot use the keytab", ErrorOf(Kdc.Server, kdc.Write("no keytab")));

        static string ErrorOf(string principal, string keytab) =>
            Assert.Throws<OptionException>(() => Read(principal, keytab)).Message;
    }

    [Fact]
    public async Task Changed_tokens_are_rejected()
    {
        await kdc.StartAsync();
        var service = Read(Kdc.Server, kdc.KeytabOf(Kdc.Server));
        var random = new Random(1);
        for (int round = 0; round < 900; round++)
        {
            using var login = await kdc.BeginLoginAsync();
            using var exchange = new GssapiExchange(service);
            byte[] token = login.FirstToken;
            for (int step = 0; step < round % 3; step++)
                token = login.Respond(exchange.Evaluate(token).Token)!;
            byte[] changed = Change(token, random);
            // A copy, because the library changes its input.
            var result = exchange.Evaluate([.. changed]);
            // Some fields of a ticket's envelope are not protected, and the client must still prove that it has the key. Nor is the
            // rotation in bytes 6 and 7 of a signed token, which changes nothing if it is a multiple of the length.
            bool isHarmless = round % 3 == 0
                ? result.User is null
                : changed.Length == token.Length && changed.AsSpan().CommonPrefixLength(token) is 6 or 7;
            Assert.True(result.Failure is not null || isHarmless, $"round {round}");
            Assert.NotNull(exchange.Evaluate(token).Failure);
        }
    }

    private static byte[] Change(byte[] token, Random random)
    {
        int position = random.Next(token.Length);
        return random.Next(token.Length == 0 ? 1 : 3) switch
        {
            0 => [.. token[..position], .. Enumerable.Repeat((byte)random.Next(256), random.Next(1, 9)), .. token[position..]],
            1 => token[..position],
            _ => [.. token[..position], (byte)(token[position] ^ (1 << random.Next(8))), .. token[(position + 1)..]],
        };
    }

    private static KerberosService Read(string principal, string keytab) => SaslOptions.Read(
        OptionSources.Read(["--kerberos-principal", principal, "--kerberos-keytab", keytab], new Hashtable(), [])
            .Configuration).Kerberos!;

    private static async Task LogInAsync(SiloProcess silo, GssapiLogin login)
    {
        using var disposal = login;
        await using var client = await RawZooKeeperClient.ConnectAsync(
            silo.ClientEndPoint, new ConnectParameters { ConnectTimeout = Wait.Timeout });
        for (byte[]? token = login.FirstToken; token is not null;)
            token = login.Respond((await client.SaslAsync(token)).Value);
        Assert.Contains(new ClientInfo("sasl", Kdc.Alice), (await client.WhoAmIAsync()).Value);
    }

    private static async Task ExpectFailureAsync(SiloProcess silo, byte[] token, string cause)
    {
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        Assert.Equal(ErrorCode.AuthFailed, (await client.SaslAsync(token)).Error);
        await silo.ExpectOutputAsync(cause);
    }
}

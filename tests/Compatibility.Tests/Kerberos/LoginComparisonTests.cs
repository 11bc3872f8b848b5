using System.Diagnostics;
using Coordination.Client;
using Coordination.Client.Connecting.Gss;
using Coordination.ZooKeeperFrontend.Authentication;

namespace Coordination.Compatibility.Tests.Kerberos;

/// <summary>The Java client, kazoo and the .NET client log in to Apache ZooKeeper and to a silo with the same settings.</summary>
/// <remarks>Each client prints its id, and whether it may read a znode of Alice.</remarks>
[Collection(nameof(Kdc))]
[Trait("Length", "release")]
[Trait("Part", "zookeeper")]
public sealed class LoginComparisonTests(Kdc kdc)
{
    private const string RemoveHost = "kerberos.removeHostFromPrincipal=true\n";
    private const string RemoveRealm = "kerberos.removeRealmFromPrincipal=true\n";
    private const string Rules = @"security.auth_to_local=RULE:[1:$1@$0](.*@\\QOTHER.TEST\\E)s/@.*/_other/"
        + "RULE:[2:$1](hbase)s/^.*$/svc/DEFAULT\n";

    private static readonly string[] s_principals = [Kdc.Alice, Kdc.HBase, Kdc.Carol];
    private static readonly string s_clients =
        Path.Combine(RepositoryRoot.Path, "tests", "Compatibility.Tests", "Kerberos", "Clients");
    private static readonly Lazy<Task<string>> s_classes = new(static () => JavaProgram.CompileAsync(s_clients));

    [Theory]
    [InlineData("kerberos.removeRealmFromPrincipal=TRUE", -115, $"{Kdc.Alice} true", $"{Kdc.HBase} false", $"{Kdc.Carol} false")]
    [InlineData(
        RemoveRealm + "sessionRequireClientSASLAuth=true\nallowSaslFailedClients=true", -124,
        "alice true", "hbase/node1.example.test false", $"{Kdc.Carol} false")]
    [InlineData(
        RemoveHost + RemoveRealm + "superUser=hbase\nsuperUser.2=carol\nallowSaslFailedClients=true", 0,
        "alice true", "hbase true", $"{Kdc.Carol} false")]
    [InlineData(
        RemoveHost + Rules + "superUser.other=carol_other@OTHER.TEST\njaasLoginRenew=3600000\n"
            + "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider", -115,
        $"{Kdc.Alice} true", "svc@EXAMPLE.TEST false", "carol_other@OTHER.TEST true")]
    [InlineData(
        RemoveHost + RemoveRealm + "security.auth_to_local=RULE:[2:$1](hbase)s/hbase/super/DEFAULT", -115,
        "alice true", "super true", $"{Kdc.Carol} false")]
    public async Task Clients_get_the_same_ids_and_answers(string settings, int failure, params string[] expected)
    {
        await kdc.StartAsync();
        string[] jaas = ["--sasl-users-file", kdc.Write(kdc.JaasSection("Server", Kdc.Server))];
        var options = new SiloOptions { Environment = kdc.Environment };
        await using var zooKeeper = SiloProcess.Launch(
            options with { Command = ApacheZooKeeper.Command, Arguments = [.. jaas, "--ensemble", settings] });
        string zooCfg = kdc.Write($"clientPortAddress=127.0.0.1\n{settings}");
        await using var silo = SiloProcess.Launch(options with { Arguments = [.. jaas, "--zoo-cfg", zooCfg] });
        foreach (var server in (SiloProcess[])[zooKeeper, silo])
        {
            await server.WaitUntilReadyAsync();
            Assert.Equal(expected, await RunDotNetAsync(server));
            await ExpectBadTokensFailAsync(server, (ErrorCode)failure);
        }
        string servers = $"{zooKeeper.HostAndPort},{silo.HostAndPort}";
        string[] java = await RunJavaAsync(servers);
        Assert.Equal([.. expected, .. expected], java);

        string[] caches = [.. s_principals.Select(principal => $"{kdc.KeytabOf(principal)}.tickets")];
        foreach (var (principal, cache) in s_principals.Zip(caches))
            await kdc.KinitAsync(principal, cache);
        // The last two claim Alice's id. That succeeds in ZooKeeper if no rule matches, which is the intended difference.
        string claim = $"={expected[0].Split(' ')[0]}";
        string carolInZooKeeper = settings.Contains(Rules) ? expected[2] : expected[0];
        string[] kazoo = await RunAsync(new ProcessStartInfo(
            "/usr/bin/python3", [Path.Combine(s_clients, "logins.py"), servers, .. caches, caches[1] + claim, caches[2] + claim]));
        Assert.Equal([.. expected, expected[1], carolInZooKeeper, .. expected, expected[1], expected[2]], kazoo);
    }

    [Fact]
    public async Task Random_rules_give_the_names_of_ZooKeeper_or_are_rejected()
    {
        await kdc.StartAsync();
        string[] principals = [.. s_principals, "a.b_1/h-2@EXAMPLE.TEST", "A$1@OTHER.TEST"];
        var random = new Random(1);
        string[] rules = [.. Enumerable.Range(0, 3000).Select(_ => RandomRule(random) + RandomRule(random))];
        string file = kdc.Write(string.Join('\n', rules));
        string[] names = await RunAsync(JavaProgram.StartInfo("ShortNames", [file, .. principals], await s_classes.Value));
        int mapped = 0;
        foreach (var (text, expected) in rules.Zip(names.Chunk(principals.Length)))
        {
            // Where ZooKeeper cannot read a rule, no operator depends on its result.
            if (Parse(text) is not { } mapping || expected.Contains("invalid/"))
                continue;
            string[] actual = [.. principals.Select(mapping.IdOf)];
            Assert.True(
                expected.SequenceEqual(actual), $"{text}: {string.Join(' ', actual)} instead of {string.Join(' ', expected)}");
            mapped += actual.SequenceEqual(principals) ? 0 : 1;
        }
        Assert.InRange(mapped, 500, rules.Length);
        Assert.Equal(Kdc.Realm, Krb5Library.ReadDefaultRealm());
    }

    private static PrincipalMapping? Parse(string rules)
    {
        try
        {
            return new PrincipalMapping(AuthToLocalRule.ParseAll(rules), Kdc.Realm) { RemovesHost = true, RemovesRealm = true };
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static string RandomRule(Random random)
    {
        string[] pattern =
        [
            ".*", ".*", ".+", "@.*", "a", "hbase", "^", "$", @"\w+", @"\d", @"\.", @"\_", "[a-c]", "[^@]*", @"\Q.TEST\E", @"\Qa.",
            @"\p{Lower}+", "|", "?", "-", @"\$", "[a-z&&[^a]]", "[[a]b]", @"\b", "{2}", "[]a]", @"\h",
        ];
        string[] replacement = ["x", "_", "$0", "$1", "$1", "$11", "$2", @"\$", @"\\", "$", "$&", "@"];
        return random.Next(8) == 0 ? " DEFAULT "
            : $"RULE:[{random.Next(1, 3)}:{Some("$1", "$1", "$1", "$1@$0", "$2", "-", "$0")}]"
                + (random.Next(2) == 0 ? $"({Some(pattern)})" : "")
                + (random.Next(4) > 0
                    ? $"s/({Some(pattern)}){Some(["", .. pattern])}/{Some(replacement)}/{"g"[random.Next(2)..]}" : "");

        string Some(params string[] parts) => string.Concat(random.GetItems(parts, random.Next(1, 3)));
    }

    private async Task<List<string>> RunDotNetAsync(SiloProcess server)
    {
        var own = new CreateOptions { Acl = [new(Protocol.Permissions.All, new("auth", ""))] };
        var results = new List<string>();
        foreach (string principal in s_principals)
        {
            await using var client = await KerberosClient.ConnectAsync(server.HostAndPort, kdc.CredentialOf(principal));
            string path = principal == Kdc.Alice ? "/of-alice" : $"/id{results.Count}";
            await client.CreateAsync(path, default, own);
            var error = await Record.ExceptionAsync(async () => await client.GetDataAsync("/of-alice"));
            Assert.True(error is null or AccessDeniedException, $"{error}");
            results.Add($"{(await client.GetAclAsync(path)).Entries[0].Identity.Id} {(error is null ? "true" : "false")}");
        }
        return results;
    }

    private async Task<string[]> RunJavaAsync(string servers)
    {
        var program = JavaProgram.StartInfo("Logins", [servers, "Client0", "Client1", "Client2"], await s_classes.Value);
        string jaas = kdc.Write(string.Concat(s_principals.Select((principal, i) => kdc.JaasSection($"Client{i}", principal))));
        program.ArgumentList.Insert(0, $"-Djava.security.auth.login.config={jaas}");
        return await RunAsync(program);
    }

    private async Task<string[]> RunAsync(ProcessStartInfo program)
    {
        string output = await ClientProgram.RunAsync(kdc.Configure(program), "python3-kerberos default-jdk-headless", Wait.Timeout);
        return [.. from line in output.Split('\n') where line.StartsWith("result ") select line["result ".Length..]];
    }

    private async Task ExpectBadTokensFailAsync(SiloProcess server, ErrorCode error)
    {
        byte[] used = await kdc.CreateTokenAsync();
        await using (var first = await RawZooKeeperClient.ConnectAsync(server.ClientEndPoint))
            Assert.NotEmpty((await first.SaslAsync(used)).Value!);
        byte[] damaged = await kdc.CreateTokenAsync();
        damaged[^1] ^= 1;
        byte[] spnego = KerberosClient.InSpnego(await kdc.CreateTokenAsync());
        foreach (byte[] token in (byte[][])[used, [], damaged, spnego, await kdc.CreateTokenAsync(Kdc.WebServer)])
        {
            await using var client = await RawZooKeeperClient.ConnectAsync(server.ClientEndPoint);
            var reply = await client.SaslAsync(token);
            Assert.Equal((error, 0), (reply.Error, reply.Zxid));
            if (error != ErrorCode.Ok)
            {
                await Wait.ForAsync(client.Ended);
                continue;
            }
            Assert.Null(reply.Value);
            Assert.Equal(ErrorCode.NoAuth, (await client.GetDataAsync("/of-alice")).Error);
        }
    }
}

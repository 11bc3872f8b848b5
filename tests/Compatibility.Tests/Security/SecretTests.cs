using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;
using Coordination.Hosting;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Coordination.Migration.Files;
using Coordination.Storage;
using Coordination.Storage.Addresses;

namespace Coordination.Compatibility.Tests.Security;

/// <summary>Each secret has a mark, which no output may contain.</summary>
public sealed class SecretTests : IDisposable
{
    // Only letters and digits, so that URL encoding does not hide it.
    private const string Mark = "Tiger4711Lily";
    private const string Secure = "--secure-client-port|2281|--tls-client-auth|none";

    private readonly TemporaryDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("postgresql://app:a/MARK@127.0.0.1:1/db?sslmode=require", "Percent-encode it")]
    [InlineData("jdbc:postgresql://127.0.0.1:1/db?password=MARK", "must begin with postgresql://")]
    [InlineData("Host=postgres://app:MARK@127.0.0.1", "Host")]
    [InlineData("Host=app:MARK@127.0.0.1", "Host must have")]
    [InlineData("host=127.0.0.1 port=1 password=MARK", "semicolon is missing after the value of Host")]
    [InlineData("Host=127.0.0.1;Port=1;Username=app,Pwd=MARK", "semicolon is missing after the value of Username")]
    [InlineData("Host=127.0.0.1;Port=1 Password=MARK", "the value of 'port' is invalid")]
    [InlineData("Host=127.0.0.1;Password=a;MARK;Port=1", "not a list of known settings")]
    [InlineData("Host=127.0.0.1;Password=a;MARK=", "not a list of known settings")]
    [InlineData("Host=127.0.0.1;Password='MARK", "not a list of known settings")]
    [InlineData("Host=127.0.0.1;Pasword=MARK", "'pasword' is unknown")]
    public void Malformed_connection_string_is_not_quoted(string text, string cause) =>
        Rejected_option_is_not_quoted($"--database|{text}", "", cause);

    [Fact]
    public void Damaged_connection_string_is_rejected_or_keeps_its_password()
    {
        string[] pieces = [";", "=", "'", "\"", " ", "\n", "\0", ",", "://", "@", "Port=", "Timeout=99999999999;", "Ssl Mode="];
        var random = new Random(1);
        for (int i = 0; i < 1000; i++)
        {
            List<string> parts = ["Host=h", ";", "Username=u", ";", "Password=", "a", Mark, ";", "Port=1"];
            parts[random.Next(2) * 2 + 1] = pieces[random.Next(pieces.Length)];
            parts.Insert(random.Next(parts.Count), pieces[random.Next(pieces.Length)]);
            try
            {
                var settings = new Npgsql.NpgsqlConnectionStringBuilder(ConnectionStringCheck.ExpectValid(string.Concat(parts)));
                ExpectNoMark($"{settings.Host} {settings.Username} {settings.Database}");
            }
            catch (DatabaseException failure)
            {
                ExpectNoMark(failure.ToString());
            }
        }
    }

    [Theory]
    [InlineData("--database|Password=a|MARK", "", "Put a value with spaces in quotes")]
    [InlineData("--database postgres://app:MARK@127.0.0.1", "", "unknown option --database...")]
    [InlineData("--super-digest|super:MARK", "", "must be super:HASH")]
    [InlineData("--super-digest|super:|MARK", "", "is no option")]
    [InlineData("--sasl-users-file|FILE", "ann MARK", "line 1")]
    [InlineData("--sasl-users-file|FILE", "Server { a required user_ann \"MARK\"; };", "line 1: expected =")]
    [InlineData("--console-users-file|FILE", "ann: MARK", "line 1")]
    [InlineData("--ensemble|1=127.0.0.1:1|--server-id|1|--ensemble-secret-file|FILE", "MARK", "at least 16")]
    [InlineData(Secure + "|--tls-key-store|STORE|--tls-password-file|FILE", "MARK ", "password is wrong")]
    [InlineData(Secure + "|--tls-key-store=-----BEGIN PRIVATE KEY-----MARK", "", "needs its path")]
    [InlineData(Secure + "|--tls-key-store|STORE|--zoo-cfg|FILE", "ssl.keyStore.password=MARK!", "password is wrong")]
    [InlineData(Secure + "|--tls-key-store|PEM|--tls-trust|STORE|--tls-trust-password-file|FILE", "MARK!", "password is wrong")]
    [InlineData("--http-tls|true|--http-tls-key-store|STORE|--http-tls-password-file|FILE", "MARK!", "password is wrong")]
    [InlineData("--http-tls|true|--tls-key-store|PEM|--http-tls-trust|STORE|--http-tls-trust-password-file|FILE", "MARK!", "wrong")]
    public void Rejected_option_is_not_quoted(string arguments, string file, string cause)
    {
        Write("file", file);
        var failure = Assert.ThrowsAny<Exception>(() =>
        {
            var options = SiloOptionsReader.Read(Read(Expand(arguments).Split('|')).Configuration);
            using var mode = SiloMode.Select(new SiloSetup(options));
            if ((options.Tls ?? options.Console.Tls) is { } tls)
                ZooKeeperFrontend.Tls.TlsFiles.Read(tls);
            EnsembleOptionsReader.Read(options);
        });
        Assert.Contains(cause, failure.Message);
        ExpectNoMark(failure.ToString());
    }

    [Fact]
    public void Invalid_settings_file_is_not_quoted()
    {
        Write("appsettings.json", """{ "console": tru, "database": "Password=MARK" }""");
        ExpectNoMark(Assert.Throws<OptionException>(() => Read([])).ToString());
    }

    [Theory]
    [InlineData("ssl.keyStore.password=\nMARK")]
    [InlineData("ssl.keyStore.password-MARK=a")]
    [InlineData("secureClientPort=2281\nssl.clientAuth=none\nssl.keyStore.location=a.jks ssl.keyStore.password=MARK")]
    [InlineData("secureClientPort=2281\nssl.clientAuth=need\\\nssl.keyStore.password=MARK")]
    [InlineData("ssl.keystore.pasword=MARK")]
    [InlineData("DigestAuthenticationProvider.superDigest=super:\nMARK==")]
    [InlineData("admin.forceHttps=true\nssl.quorum.keyStore.location=STORE\nssl.quorum.keyStore.password=MARK!")]
    public void Findings_of_a_zoo_cfg_quote_no_password(string text)
    {
        string file = Write("zoo.cfg", text);
        ExpectNoMark(string.Join('\n', ZooCfgCheck.Find(ZooCfg.Read(file))) + string.Join('\n', ZooCfgOptions.Read(file).Warnings));
    }

    [Theory]
    [Trait("Length", "long")]
    [InlineData("ls|--digets|ann:MARK")]
    [InlineData("ls|--digets=ann:MARK")]
    [InlineData("set|/a|--digets=ann:MARK")]
    [InlineData("ls|/|--sasl|ann|MARK")]
    [InlineData("ls|--digest|MARK")]
    [InlineData("ls|--servers|ann:MARK@127.0.0.1:1")]
    [InlineData("ls|--tls-cert|PEM|--tls-key=-----BEGIN PRIVATE KEY-----MARK")]
    [InlineData("txn|create /a --acl digest:ann:MARK:rw")]
    [InlineData("acl|/a|digest:ann:MARK")]
    [InlineData("backup|FILE|--database|postgres://app:MARK@127.0.0.1:1/db?sslmode=require")]
    public async Task Tool_quotes_no_password(string arguments)
    {
        var run = await ToolRun.RunAsync($"127.0.0.1:{FreePort.Take()}", Expand(arguments).Split('|'));
        Assert.InRange(run.ExitCode, 1, 2);
        ExpectNoMark(run.Text + run.Error);
    }

    [Theory]
    [Trait("Length", "long")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Running_silo_shows_no_secret(bool hasDatabase)
    {
        await using var database = hasDatabase ? await PostgresServer.StartAsync() : null;
        string hash = Convert.ToBase64String(SHA1.HashData(Encoding.UTF8.GetBytes($"super:{Mark}")));
        string store = database is not null
            ? $"--database|postgresql://coordination:MARK@127.0.0.1:{database.Port}/postgres"
                + "?sslpassword=MARK&load_balance_hosts=random"
            : $"--ensemble|1=127.0.0.1:{FreePort.Take()}|--server-id|1|--no-founding|false"
                + $"|--ensemble-secret-file|{Write("secret", "MARK MARK")}";
        int port = FreePort.Take();
        Write("file", "MARK");
        await using var silo = await SiloProcess.StartAsync(new()
        {
            Environment = new Dictionary<string, string>
            {
                ["Logging__LogLevel__Default"] = "Debug",
                ["Logging__LogLevel__Orleans"] = "Information",
                ["COORDINATION_SUPER_DIGEST"] = $"super:{hash}",
            },
            Arguments = Expand(
                $"{store}|--silo-port|{FreePort.Take()}|--gateway-port|0|--four-letter-words|*|--audit-enable|true"
                + $"|--sasl-users-file|{Write("users", "ann:MARK")}|--console-users-file|{Write("visitors", "bob:MARK")}"
                + $"|--secure-client-port|{FreePort.Take()}|--tls-key-store|STORE|--tls-password-file|FILE|--tls-trust|STORE"
                + $"|--tls-trust-password-file|FILE|--http-port|{port}|--http-tls|true|--http-tls-key-store|STORE"
                + "|--http-tls-password-file|FILE|--http-tls-trust|STORE|--http-tls-trust-password-file|FILE").Split('|'),
        });
        await silo.ExpectOutputAsync("Started version");
        if (hasDatabase)
            await silo.ExpectOutputAsync("warning: ignoring Load Balance Hosts in the database's connection string");
        var output = new StringBuilder();
        await RunAsync(0, "create|/a|--sasl|ann:MARK|--digest|super:MARK");
        await RunAsync(5, "ls|--sasl|ann:MARK!");
        await RunAsync(0, "backup|FILE.backup|--digest|super:MARK");
        await RunAsync(1, "restore|FILE.backup|--data-dir|FILE.data|--log|postgres://app:MARK@127.0.0.1:1/db");
        foreach (string word in (string[])["conf", "envi", "cons", "dump", "dirs", "stat", "mntr", "diag"])
            output.Append(await FourLetterWord.AskAsync(silo.ClientEndPoint, word, Wait.Timeout));
        using var http = new HttpClient(new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions = { RemoteCertificateValidationCallback = static (_, _, _, _) => true },
        });
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"super:{Mark}")));
        foreach (string page in (string[])["", "sessions", "history", "metrics", "commands/configuration", "commands/environment"])
            output.Append(await http.GetStringAsync($"https://127.0.0.1:{port}/{page}"));
        ExpectNoMark(output + silo.Output);
        Assert.DoesNotContain(hash, Uri.UnescapeDataString(output + silo.Output));

        async Task RunAsync(int exitCode, string arguments)
        {
            var run = await ToolRun.RunAsync(silo.HostAndPort, Expand(arguments).Split('|'));
            Assert.True(run.ExitCode == exitCode, $"{run.ExitCode}: {run.Error}");
            output.Append(run.Text).Append(run.Error);
        }
    }

    private static void ExpectNoMark(string output)
    {
        Assert.NotEmpty(output);
        Assert.DoesNotContain(Mark, Uri.UnescapeDataString(output), StringComparison.OrdinalIgnoreCase);
    }

    private OptionSources Read(string[] arguments) =>
        OptionSources.Read(arguments, new Dictionary<string, string>(), [_folder.Path]);

    private string Write(string name, string text)
    {
        File.WriteAllText(_folder.Combine(name), Expand(text));
        return _folder.Combine(name);
    }

    private string Expand(string text)
    {
        if (text.Contains("STORE") || text.Contains("PEM"))
        {
            var own = TestCertificate.Leaf(null);
            File.WriteAllBytes(PathOf("store"), own.Certificate.CopyWithPrivateKey(own.Key).Export(X509ContentType.Pkcs12, Mark));
            File.WriteAllText(PathOf("pem"), own.KeyStore);
        }
        return Regex.Replace(text, @"\b(FILE|STORE|PEM)\b", word => PathOf(word.Value.ToLowerInvariant())).Replace("MARK", Mark);

        string PathOf(string name) => _folder.Combine(name).Replace('\\', '/');
    }
}

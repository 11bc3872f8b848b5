using System.Diagnostics;
using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Coordination.Storage.Addresses;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

/// <summary>Compares the TLS settings of an address with psql. The server demands TLS from most of its roles.</summary>
/// <remarks>A case has a login, parameters, and a list of variables (<c>NAME=VALUE</c>) and of default files
/// (<c>NAME&lt;SOURCE</c>). <c>~</c> is the folder of the files.</remarks>
[Trait("Needs", "PostgreSQL")]
[UnsupportedOSPlatform("windows")]
public sealed class PostgresTlsTests(PostgresTlsTests.Server server) : IClassFixture<PostgresTlsTests.Server>
{
    private const string Anyone = "anyone@127.0.0.1";
    private const string Certified = "certified@127.0.0.1";
    private const string Scram = "scram:secret@127.0.0.1";
    // The server's certificate does not have this address.
    private const string OtherHost = "anyone@127.0.0.2";
    private const string NotTrusted = "is not valid for the root certificates of";

    [Theory]
    [InlineData(Anyone, "", "")]
    [InlineData(Anyone, "sslmode=require", "")]
    [InlineData(Anyone, "sslmode=allow", "root.crt<right.crt")]
    [InlineData(Anyone, "sslmode=prefer", "root.crt<right.crt")]
    [InlineData(Anyone, "sslmode=verify-full", "root.crt<right.crt")]
    [InlineData(Anyone, "sslmode=verify-full", "PGSSLROOTCERT=~/right.crt root.crt<wrong.crt")]
    [InlineData(Anyone, "sslmode=verify-full&sslrootcert=~/both.crt", "PGSSLROOTCERT=~/wrong.crt")]
    [InlineData(Anyone, "sslmode=require", "PGSSLMODE=verify-full root.crl<right.crt")]
    [InlineData(OtherHost, "sslmode=require&sslrootcert=~/right.crt", "")]
    [InlineData(OtherHost, "sslmode=verify-ca&sslrootcert=~/right.crt", "")]
    [InlineData(Certified, "sslcert=~/client.crt&sslkey=~/client.key", "")]
    [InlineData(Certified, "sslpassword=unneeded", "PGSSLCERT=~/client.crt PGSSLKEY=~/client.key")]
    [InlineData(Certified, "sslpassword=secret", "postgresql.crt<client.crt postgresql.key<encrypted.key")]
    [InlineData(Scram, "channel_binding=require&sslmode=verify-full&sslrootcert=~/right.crt", "")]
    [InlineData(Scram, "sslmode=prefer&sslrootcert=~/right.crt", "")]
    [InlineData("coordination@%2Ftmp", "host=SOCKETS&sslmode=verify-full", "")]
    public async Task Both_connect(string login, string parameters, string environment) =>
        Assert.Equal((true, null), await ConnectAsync(login, parameters, environment));

    [Theory]
    [InlineData(Anyone, "sslmode=disable", "", "no encryption")]
    [InlineData(Anyone, "sslmode=", "", "'sslmode' must be one of")]
    [InlineData(Anyone, "", "PGSSLMODE=", "it comes from PGSSLMODE")]
    [InlineData(Anyone, "sslmode=require&sslrootcert=~/wrong.crt", "", NotTrusted)]
    [InlineData(Anyone, "sslmode=require", "PGSSLROOTCERT=~/wrong.crt", NotTrusted)]
    [InlineData(Anyone, "sslmode=require", "root.crt<wrong.crt", NotTrusted)]
    [InlineData(Anyone, "sslmode=allow", "root.crt<wrong.crt", NotTrusted)]
    [InlineData(Anyone, "", "root.crt<wrong.crt", NotTrusted)]
    [InlineData(Anyone, "sslmode=verify-full", "PGSSLROOTCERT=system root.crt<right.crt", $"{NotTrusted} the system")]
    [InlineData(Anyone, "sslmode=verify-ca", "", "needs a root certificate")]
    [InlineData(Anyone, "sslmode=verify-full", "", "sslrootcert=system")]
    [InlineData(Anyone, "sslmode=verify-full&sslrootcert=~/missing.crt", "", "missing.crt")]
    [InlineData(Anyone, "sslmode=require", "root.crt<der.key", "root.crt contains no root certificate")]
    [InlineData(Anyone, "sslmode=require", "root.crt<right.crt root.crl<revoked.crl", "root.crl")]
    [InlineData(Anyone, "sslmode=require", "root.crt<right.crt PGSSLCRL=~/revoked.crl", "PGSSLCRL")]
    [InlineData(Anyone, "", "PGSSLMINPROTOCOLVERSION=TLSv1.3", "PGSSLMINPROTOCOLVERSION")]
    [InlineData(Anyone, "", "PGSERVICE=missing", "PGSERVICE")]
    [InlineData(Anyone, "", "PGGSSENCMODE=require", "GSS")]
    [InlineData(Anyone, "channel_binding=require", "", "authentication method is not allowed")]
    [InlineData("plain@127.0.0.1", "", "PGREQUIRESSL=1", "SSL encryption")]
    [InlineData(OtherHost, "sslmode=verify-full&sslrootcert=~/right.crt", "", "is for another host")]
    [InlineData(Certified, "sslmode=require", "", "requires a valid client certificate")]
    [InlineData(Certified, "sslcert=~/client.crt", "", "postgresql.key")]
    [InlineData(Certified, "sslcert=~/client.crt&sslkey=~/public.key", "", "other users have access to the key")]
    [InlineData(Certified, "sslcert=~/client.crt&sslkey=~/encrypted.key&sslpassword=wrong", "", "encrypted.key has no usable key")]
    [InlineData(Certified, "sslcert=~/right.crt&sslkey=~/client.key", "", "client.key has no usable key")]
    public Task Both_reject(string login, string parameters, string environment, string cause) =>
        ExpectFailureAsync(login, parameters, environment, doesPsqlConnect: false, cause);

    [Theory]
    [InlineData(Certified, "sslcert=~/client.crt&sslkey=~/der.key", "", "der.key has no usable key")]
    [InlineData(Anyone, "sslcert=~/missing.crt", "", "missing.crt")]
    [InlineData(Anyone, "sslmode=require&sslrootcert=~/missing.crt", "", "missing.crt")]
    // psql connects again without TLS.
    [InlineData("coordination@127.0.0.1", "sslmode=prefer&sslrootcert=~/wrong.crt", "", NotTrusted)]
    [InlineData("either:secret@127.0.0.1", "sslmode=prefer&sslrootcert=~/wrong.crt", "", NotTrusted)]
    public Task Error_names_the_cause_if_only_psql_connects(string login, string parameters, string environment, string cause) =>
        ExpectFailureAsync(login, parameters, environment, doesPsqlConnect: true, cause);

    [Theory]
    [InlineData("right.crt", true)]
    [InlineData("wrong.crt", false)]
    public async Task Server_gets_no_password_after_its_certificate_was_rejected(string roots, bool isAccepted)
    {
        string address = $"postgresql://either:wrong@127.0.0.1:{server.Database.Port}/?sslrootcert={server.Files.Combine(roots)}";
        var settings = LibpqParameters.Translate(DatabaseUrl.Split(address), static _ => null);
        await using var source = PostgresTls.Build(new NpgsqlDataSourceBuilder(settings.ConnectionString), initialize: null);

        var failure = await Assert.ThrowsAnyAsync<NpgsqlException>(() => source.OpenConnectionAsync().AsTask());

        // Only a server that has received the password can find it wrong.
        Assert.Equal(isAccepted, $"{failure}".Contains(PostgresErrorCodes.InvalidPassword, StringComparison.Ordinal));
    }

    private async Task ExpectFailureAsync(string login, string parameters, string environment, bool doesPsqlConnect, string cause)
    {
        var (hasPsqlConnected, failure) = await ConnectAsync(login, parameters, environment);
        Assert.Equal(doesPsqlConnect, hasPsqlConnected);
        Assert.True(failure?.Contains(cause, StringComparison.Ordinal), failure ?? "it has connected");
    }

    private async Task<(bool HasPsqlConnected, string? Failure)> ConnectAsync(string login, string parameters, string environment)
    {
        using var home = new TemporaryDirectory();
        var variables = new Dictionary<string, string> { ["HOME"] = home.Path };
        string defaults = Directory.CreateDirectory(home.Combine(".postgresql")).FullName;
        foreach (string item in environment.Replace("~", server.Files.Path).Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            if (item.Split('<') is [var name, var source])
                File.Copy(server.Files.Combine(source), Path.Combine(defaults, name));
            else
                variables[item.Split('=')[0]] = item.Split('=')[1];
        }
        string query = parameters.Replace("~", server.Files.Path).Replace("SOCKETS", server.Sockets);
        string address = $"postgresql://{login}:{server.Database.Port}/postgres?{query}";
        return (await RunPsqlAsync(address, variables), await FindFailureAsync(address, variables));
    }

    private static async Task<bool> RunPsqlAsync(string address, Dictionary<string, string> variables)
    {
        var start = new ProcessStartInfo("psql", ["-XAtqw", address, "-c", ""]);
        foreach (var (name, value) in variables)
            start.Environment[name] = value;
        return (await ChildProcess.RunAsync(start)).ExitCode == 0;
    }

    private static async Task<string?> FindFailureAsync(string address, Dictionary<string, string> variables)
    {
        var failure = await Record.ExceptionAsync(() => PostgresDatabase.ExistsAsync(
            LibpqParameters.Translate(DatabaseUrl.Split(address), variables.GetValueOrDefault).ConnectionString, "tls", default));
        Assert.True(failure is null or DatabaseException or FormatException or LogUnavailableException, $"{failure}");
        return failure?.Message;
    }

    public sealed class Server : SkippableFixture
    {
        private PostgresServer? _database;

        public PostgresServer Database => Started(_database);

        public TemporaryDirectory Files { get; } = new();

        public string Sockets { get; private set; } = "";

        public override async ValueTask DisposeAsync()
        {
            await (_database?.DisposeAsync() ?? ValueTask.CompletedTask);
            Files.Dispose();
        }

        protected override async Task StartAsync()
        {
            using var right = new TestAuthority("right");
            using var certificate = right.Sign("CN=localhost");
            WriteFilesOfClients(right, certificate);
            _database = await PostgresServer.StartForAsync("127.0.0.0/8");
            Sockets = await Database.QueryAsync("SHOW unix_socket_directories");
            await Database.QueryAsync(
                "CREATE ROLE anyone LOGIN", "CREATE ROLE plain LOGIN", "CREATE ROLE certified LOGIN",
                "CREATE ROLE scram LOGIN PASSWORD 'secret'", "CREATE ROLE either LOGIN PASSWORD 'secret'");
            await WriteOnServerAsync("server.crt", certificate.ExportCertificatePem());
            await WriteOnServerAsync("server.key", certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
            await WriteOnServerAsync("clients.crt", right.Pem);
            await Database.SetAsync("ssl_ca_file", "clients.crt");
            await Database.SetAsync("ssl", "on");
            await WriteOnServerAsync("pg_hba.conf", """
                local all coordination trust
                host all coordination all trust
                hostnossl all plain all trust
                hostssl all anyone all trust
                hostssl all certified all cert
                hostssl all scram all scram-sha-256
                host all either all password
                """);
            await Database.SetAsync("ssl_max_protocol_version", "TLSv1.2");
        }

        private void WriteFilesOfClients(TestAuthority right, X509Certificate2 ofServer)
        {
            using var wrong = new TestAuthority("wrong");
            using var client = right.Sign("CN=certified");
            using var key = client.GetECDsaPrivateKey()!;
            var encryption = new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1000);
            File.WriteAllText(Files.Combine("right.crt"), right.Pem);
            File.WriteAllText(Files.Combine("wrong.crt"), wrong.Pem);
            File.WriteAllLines(Files.Combine("both.crt"), [wrong.Pem, right.Pem]);
            File.WriteAllText(Files.Combine("revoked.crl"), right.Revoke(ofServer));
            File.WriteAllText(Files.Combine("client.crt"), client.ExportCertificatePem());
            File.WriteAllText(Files.Combine("client.key"), key.ExportPkcs8PrivateKeyPem());
            File.WriteAllText(Files.Combine("encrypted.key"), key.ExportEncryptedPkcs8PrivateKeyPem("secret", encryption));
            File.WriteAllBytes(Files.Combine("der.key"), key.ExportPkcs8PrivateKey());
            foreach (string file in Directory.GetFiles(Files.Path))
                File.SetUnixFileMode(file, UnixFileMode.UserRead);
            File.Copy(Files.Combine("client.key"), Files.Combine("public.key"));
            File.SetUnixFileMode(Files.Combine("public.key"), UnixFileMode.UserRead | UnixFileMode.OtherRead);
        }

        // The server accepts only a key that its own user owns.
        private Task<string> WriteOnServerAsync(string name, string text) => Database.QueryAsync(
            $"COPY (SELECT unnest(string_to_array('{text}', E'\\n'))) TO PROGRAM 'umask 077; cat >{name}'");
    }
}

using Coordination.Storage.Addresses;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests;

public sealed class DatabaseUrlTests
{
    private const string Mark = "TigerLily";
    private const int Seed = 1;

    private static readonly string[] s_pieces =
    [
        "@", ":", "/", "?", "&", "=", "#", "%", "%2", "%00", "%ff", "%40", ",", "[", "]", ";", "'", "\"", " ", "\n", "\\", "+", "ä",
        "\U0001f600", "123", "a", "://", "sslmode=", "host=", "password=",
    ];

    [Theory]
    [InlineData("postgresql://app:secret@db:6432/data", "Host=db;Port=6432;Username=app;Password=secret;Database=data")]
    [InlineData(" POSTGRES://db\r\n", "Host=db;Port=5432")]
    [InlineData("postgres://@db:/?", "Host=db;Port=5432")]
    [InlineData("postgres://a%40b:%2F%3B%C3%A4+@%64b/my%20data", "Host=db;Port=5432;Username=a@b;Password='/;ä+';Database=my data")]
    [InlineData("postgres://a@b:c@d:e?f#g@db", "Host=db;Port=5432;Username=a@b;Password=c@d:e?f#g")]
    [InlineData("postgres://a,b:1,[::1]:2/data", "Host=a:5432,b:1,[::1]:2;Database=data")]
    [InlineData("postgres://[2001:db8::1]", "Host=2001:db8::1;Port=5432")]
    [InlineData("postgres://%2Frun%2Fpostgresql:1/data", "Host=/run/postgresql;Port=1;Database=data")]
    [InlineData("postgres:///data?host=/run/postgresql", "Host=/run/postgresql;Port=5432;Database=data")]
    [InlineData("postgres://x:y@z:2/?host=a,b&port=1&user=c@d&password=e&dbname=f",
        "Host=a,b;Port=1;Username=c@d;Password=e;Database=f")]
    [InlineData("postgres://?hostaddr=127.0.0.1", "Host=127.0.0.1;Port=5432")]
    public void Address_is_translated(string address, string expected) => ExpectSettings(expected, address);

    [Theory]
    [InlineData("sslmode=require&channel_binding=require", "SSL Mode=Require;Channel Binding=Require")]
    [InlineData("ssl=true", "SSL Mode=Require")]
    [InlineData("sslmode=disable&sslmode=require&passfile=d", "SSL Mode=Require;Passfile=d")]
    [InlineData("sslrootcert=system&sslnegotiation=direct", "SSL Mode=VerifyFull;Root Certificate=system;SSL Negotiation=Direct")]
    [InlineData("connect_timeout=30&options=-c%20jit%3Don", "Timeout=30;Options=-c jit=on")]
    [InlineData("application_name=a&fallback_application_name=b&client_encoding=utf8", "Application Name=a")]
    [InlineData("keepalives=1&keepalives_idle=7&keepalives_interval=8",
        "TCP Keepalive=true;TCP Keepalive Time=7;TCP Keepalive Interval=8")]
    [InlineData("target_session_attrs=read-write&load_balance_hosts=random",
        "Target Session Attributes=read-write;Load Balance Hosts=true")]
    [InlineData("gssencmode=prefer&krbsrvname=a", "GSS Encryption Mode=Prefer;Kerberos Service Name=a")]
    [InlineData("require_auth=scram-sha-256,md5", "Require Auth=ScramSHA256,MD5")]
    [InlineData("require_auth=!password,!none,!gss,!sspi", "Require Auth=!Password,!None,!GSS,!SSPI")]
    public void Parameter_is_translated(string query, string expected) =>
        ExpectSettings($"Host=db;Port=5432;{expected}", $"postgresql://db?{query}");

    [Fact]
    public void Variables_of_libpq_supply_what_the_address_omits()
    {
        var variables = new Dictionary<string, string> { ["PGHOST"] = "db", ["PGDATABASE"] = "a", ["PGSSLMODE"] = "require" };

        var settings = LibpqParameters.Translate(DatabaseUrl.Split("postgres:///data"), variables.GetValueOrDefault);

        Assert.Equal(("db", "data", SslMode.Require), (settings.Host, settings.Database, settings.SslMode));
    }

    [Theory]
    [InlineData("postgres://app:MARK@db?pgbouncer=true", "the parameter 'pgbouncer' is unknown")]
    [InlineData("postgres://app:MARK@db?sslcrl=a", "the parameter 'sslcrl' is not supported")]
    [InlineData("postgres://app:MARK@db?sslmode=MARK", "'sslmode' must be one of disable,")]
    [InlineData("postgres://app:MARK@db?connect_timeout=MARK", "the value of 'connect_timeout' is invalid")]
    [InlineData("postgres://app:MARK@db?sslrootcert=system&sslmode=require", "needs sslmode=verify-full")]
    [InlineData("postgres://app:MARK@db?hostaddr=127.0.0.1", "not supported together with a host")]
    [InlineData("postgres://app:MARK@a,b,c?port=1,2", "one port for each host")]
    [InlineData("postgres://app:MARK@db:65536", "a port is not a number")]
    [InlineData("postgres://app:MARK@a,/data", "a host is missing")]
    [InlineData("postgres://app:MARK@[::1/data", "an IPv6 address must")]
    [InlineData("postgres://app:MARK/data", "the @ after the password is missing")]
    [InlineData("postgres://app:1/MARK@db/data", "Percent-encode")]
    [InlineData("postgres://app:1/?MARK=a@db/data", "Percent-encode")]
    [InlineData("postgres://app:a@MARK/b@db/data", "Percent-encode")]
    [InlineData("postgres://db:1?password=a@MARK", "Percent-encode")]
    [InlineData("postgres://db/data&password=MARK", "Percent-encode")]
    [InlineData("postgres://db/data?user=app;password=MARK", "NAME=VALUE")]
    [InlineData("postgres://db/data?user=app%26password%3DMARK", "contains a password")]
    [InlineData("postgres://db/data?password=a&MARK=b", "a parameter is unknown")]
    [InlineData("postgres://app%3AMARK@db", "must not be percent-encoded")]
    [InlineData("postgres://app%3AMARK%40db", "a host is neither")]
    [InlineData("postgres://app:MARK%@db", "two hexadecimal digits")]
    [InlineData("postgres://app:MARK%ff@db", "not UTF-8")]
    [InlineData("postgres://app:MARK%00@db", "%00")]
    [InlineData("postgres://app:MARK%0A@db", "ends with the line break")]
    [InlineData("postgres:/app:MARK@db", "must begin with")]
    [InlineData("\"postgres://app:MARK@db\"", "must begin with")]
    [InlineData("mysql://app:MARK@db", "must begin with")]
    public void Malformed_address_is_explained_but_not_quoted(string address, string cause)
    {
        var failure = Assert.Throws<DatabaseException>(() => ConnectionStringCheck.ExpectValid(address.Replace("MARK", Mark)));

        Assert.Contains(cause, failure.Message);
        Assert.DoesNotContain(Mark, failure.ToString(), StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void Any_encoded_password_is_kept()
    {
        var random = new Random(Seed);
        for (int i = 0; i < 2000; i++)
        {
            string password = (RandomText(random) + RandomText(random)).Trim('\n').PadRight(1);

            string translated = ConnectionStringCheck.ExpectValid($"postgres://app:{Uri.EscapeDataString(password)}@db/data");

            Assert.Equal(password, ConnectionSettings.Complete(translated).Password);
        }
    }

    [Theory]
    [InlineData("postgres://app:PASSWORD@db:1/data?sslmode=require")]
    [InlineData("postgres://app:PASSWORD@db")]
    [InlineData("postgres://db/data?user=app&password=PASSWORD")]
    public void Unencoded_password_reaches_no_message(string form)
    {
        var random = new Random(Seed);
        int accepted = 0;
        for (int i = 0; i < 10_000; i++)
        {
            string password = RandomText(random) + Mark + RandomText(random);
            // That is a correct address with one more parameter.
            if (password.Contains("&host=", StringComparison.Ordinal))
                continue;
            string address = form.Replace("PASSWORD", password);
            string output = OutputOf(address, ref accepted);
            Assert.False(output.Contains(Mark, StringComparison.OrdinalIgnoreCase), $"{address} gives {output}");
        }
        Assert.InRange(accepted, 100, 9_900);
    }

    [Fact]
    public void Damaged_address_is_translated_or_rejected()
    {
        var random = new Random(Seed);
        int accepted = 0;
        for (int i = 0; i < 10_000; i++)
        {
            string address = "postgres://app:secret@a:1,[::1]:2/data?sslmode=require&connect_timeout=9&require_auth=!md5";
            int position = random.Next(address.Length - 2);
            OutputOf(address.Remove(position, random.Next(3)).Insert(position, RandomText(random)), ref accepted);
        }
        Assert.InRange(accepted, 100, 9_900);
    }

    // The error, or all settings that a later message can quote.
    private static string OutputOf(string address, ref int accepted)
    {
        try
        {
            var settings = ConnectionSettings.Complete(ConnectionStringCheck.ExpectValid(address));
            accepted++;
            settings.Password = null;
            return settings.ConnectionString;
        }
        catch (DatabaseException failure)
        {
            return failure.Message + failure.InnerException;
        }
    }

    // The user's own folder can have libpq's default files.
    private static string? WithoutFiles(string variable) => variable is "HOME" or "APPDATA" ? "/missing" : null;

    private static string RandomText(Random random) => string.Concat(random.GetItems(s_pieces, random.Next(1, 4)));

    private static void ExpectSettings(string expected, string address)
    {
        string translated = LibpqParameters.Translate(DatabaseUrl.Split(address), WithoutFiles).ConnectionString;
        Assert.Equal(Sorted(expected), Sorted(translated));

        static string[] Sorted(string text)
        {
            var settings = new NpgsqlConnectionStringBuilder(text);
            return [.. settings.Keys.Select(name => $"{name}={settings[name]}").Order(StringComparer.Ordinal)];
        }
    }
}

using System.Collections;
using System.Security.Authentication;
using Coordination.Hosting.Options;
using Coordination.Migration.Checking;
using Coordination.Migration.Files;
using Coordination.ZooKeeperFrontend.Tests.Tls;

namespace Coordination.ZooKeeperFrontend.Tests.Options;

/// <summary>The settings of a zoo.cfg that a silo applies, reports or rejects, and that <c>migrate check</c> agrees.</summary>
public sealed class ZooCfgSettingsTests : IDisposable
{
    private const string Secure =
        "clientPort=2181\nsecureClientPort=2281\nssl.keyStore.location=FILE\nssl.trustStore.location=FILE\n";
    private const string Unified = Secure + "secureClientPort=0\nclient.portUnification=true\n";
    private const string Servers = "server.1=127.0.0.1:2888:3888\nserver.2=127.0.0.1:2889:3889\n";
    private const string Prometheus =
        "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider\n";

    private readonly TemporaryDirectory _folder = new();

    public ZooCfgSettingsTests()
    {
        using var authority = new TestAuthority("servers");
        using var certificate = authority.Sign("CN=localhost");
        File.WriteAllText(_folder.Combine("store.pem"), PemFile.Of(certificate));
    }

    private string Path => _folder.Combine("zoo.cfg");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(Secure + "ssl.crl=true", "ssl.crl")]
    [InlineData(Secure + "ssl.ocsp=TRUE", "ssl.ocsp")]
    [InlineData(Secure + "ssl.clientHostnameVerification=true", "ssl.clientHostnameVerification")]
    [InlineData(Secure + "ssl.authProvider=own", "ssl.authProvider")]
    [InlineData(Secure + "ssl.context.supplier.class=a.B", "ssl.context.supplier.class")]
    [InlineData(Secure + "clientPort=0", "secureClientPort")]
    [InlineData(Secure + "clientPort=\nsecureClientPort=\nserver.1=a:1:2;;2281", "server.1")]
    [InlineData(Secure + "secureClientPort=\nserver.1=a:1:2;2181\nserver.2=b:1:2;2181;2281", "server.2")]
    [InlineData("admin.forceHttps=true", "admin.forceHttps")]
    [InlineData(Secure + "admin.forceHttps=true\nadmin.needClientAuth=true", "admin.needClientAuth")]
    [InlineData(Servers + "sslQuorum=true", "sslQuorum")]
    [InlineData(Servers + "quorum.auth.enableSasl=true\nquorum.auth.learnerRequireSasl=true", "quorum.auth.learnerRequireSasl")]
    [InlineData(Servers + "sslQuorum=true\nssl.quorum.crl=true", "ssl.quorum.crl")]
    [InlineData("authProvider.1=a.B", "authProvider.1")]
    [InlineData("DigestAuthenticationProvider.enabled=false", "DigestAuthenticationProvider.enabled")]
    [InlineData("sasl.serverconfig=Other\njava.security.auth.login.config=FILE", "sasl.serverconfig")]
    [InlineData("audit.enable=true\naudit.impl.class=a.B", "audit.impl.class")]
    public void Protective_setting_without_effect_stops_the_start(string text, string setting)
    {
        Assert.Contains($" {setting}: ", Assert.Throws<OptionException>(() => Read(text)).Message);
        Assert.Contains(Check(text), finding => finding.Subject == setting && IsFatal(finding));
    }

    [Theory]
    [InlineData("ssl.crl=true")]
    [InlineData(Secure + "ssl.crl=true\nssl.clientAuth=none")]
    [InlineData(Secure + "ssl.clientHostnameVerification=true\nssl.hostnameVerification=false\nssl.authProvider=x509")]
    [InlineData(Secure + "clientPort=0", "--client-port", "2181")]
    [InlineData("admin.forceHttps=true\nadmin.enableServer=false")]
    [InlineData("admin.forceHttps=true\nadmin.needClientAuth=true", "--http-tls", "false")]
    [InlineData("sslQuorum=true\nssl.quorum.enabledProtocols=TLSv1.3")]
    [InlineData(Servers + "quorum.auth.enableSasl=true")]
    [InlineData(Servers + "sslQuorum=true\nssl.quorum.crl=true", "--silo-tls", "false")]
    public void Setting_that_protects_nothing_or_is_overridden_allows_the_start(string text, params string[] arguments) =>
        Assert.Null(Record.Exception(() => SiloOptionsReader.Read(Read(text, arguments).Configuration)));

    [Theory]
    [InlineData("ssl.protocol=TLSv1.3", SslProtocols.Tls13)]
    [InlineData("ssl.protocol=TLSv1.3\nssl.enabledProtocols=TLSv1.2,TLSv1.1", SslProtocols.Tls12)]
    [InlineData("ssl.protocol=TLS", SslProtocols.Tls12 | SslProtocols.Tls13)]
    public void Protocols_apply_to_their_own_ports(string lines, SslProtocols expected)
    {
        const SslProtocols all = SslProtocols.Tls12 | SslProtocols.Tls13;
        string[] arguments = ["--silo-tls", "true", "--silo-tls-trust", _folder.Combine("store.pem")];
        var clients = SiloOptionsReader.Read(Read(Secure + lines, arguments).Configuration);
        Assert.Equal((expected, all), (clients.Tls!.Protocols, clients.SiloTls!.Protocols));
        var quorum = SiloOptionsReader.Read(Read(Secure + lines.Replace("ssl.", "ssl.quorum."), arguments).Configuration);
        Assert.Equal((all, expected), (quorum.Tls!.Protocols, quorum.SiloTls!.Protocols));
    }

    [Fact]
    public void Required_SASL_login_excludes_other_schemes()
    {
        File.WriteAllText(_folder.Combine("users"), "anna:secret");
        var sources = Read(
            "sessionRequireClientSASLAuth=true\nenforce.auth.enabled=true\nenforce.auth.schemes=digest",
            "--sasl-users-file", _folder.Combine("users"));
        Assert.Equal(["sasl"], SiloOptionsReader.Read(sources.Configuration).EnforcedAuthSchemes);
    }

    [Theory]
    [InlineData("maxClientCnxns=-1", "max-client-connections", "-1", null)]
    [InlineData("tickTime=0100000", "tick-time", "100000", null)]
    [InlineData("globalOutstandingLimit=5000000", "global-outstanding-limit", "5000000", null)]
    [InlineData("maxCnxns=010", "max-connections", "8", null)]
    [InlineData("maxCnxns=#1F", "max-connections", "31", null)]
    [InlineData("maxCnxns=09", "max-connections", null, "no number for ZooKeeper")]
    [InlineData("tickTime=5", "tick-time", "10", "so silos use 10")]
    [InlineData("clientPortAddress=010.0.0.01", "client-address", "10.0.0.1", null)]
    [InlineData("enforceQuota=true # hard", "enforce-quota", "false", "means false")]
    [InlineData("enforceQuota=yes", "enforce-quota", "true", "not for ZooKeeper")]
    [InlineData("jute.maxbuffer=1073741824", "jute-max-buffer", "1073741824", "but silos apply it")]
    [InlineData("jute.maxbuffer=50M", "jute-max-buffer", null, "no number for ZooKeeper")]
    [InlineData("readonlymode.enabled=true", "read-only-mode", "true", "but silos apply it")]
    [InlineData("zookeeper.enforceQuota=true", "enforce-quota", "true", "but silos apply it")]
    [InlineData("tickTime=500\nticktime=700", "tick-time", "500", "and so do silos")]
    [InlineData("zookeeper.DigestAuthenticationProvider.superDigest=super:x", "super-digest", null, "and so do silos")]
    [InlineData("zookeeper.ssl.clientAuth=none", "tls-client-auth", null, "and so do silos")]
    [InlineData("requireClientAuthScheme=sasl", "session-require-client-sasl-auth", null, "set sessionRequireClientSASLAuth")]
    [InlineData("kerberos.removeHostFromPrincipal=true", "kerberos-remove-host", "true", null)]
    [InlineData("kerberos.removeRealmFromPrincipal=TRUE", "kerberos-remove-realm", "false", "means false")]
    [InlineData("zookeeper.kerberos.removeRealmFromPrincipal=true", "kerberos-remove-realm", null, "and so do silos")]
    [InlineData("security.auth_to_local=RULE:[1:$1] DEFAULT", "kerberos-auth-to-local", "RULE:[1:$1] DEFAULT", null)]
    [InlineData(Unified, "client-port-unification", "true", null)]
    [InlineData("client.portUnification=true", "client-port-unification", null, "needs --tls-certificate")]
    [InlineData("client.portUnification=true\nssl.keyStore.location=FILE", "client-port-unification", null, "requires --tls-trust")]
    [InlineData(Unified + "ssl.keyStore.location=missing.jks", "client-port-unification", null, "missing.jks does not exist")]
    [InlineData(Prometheus, "metrics-port", "7000", null)]
    [InlineData(Prometheus + "metricsProvider.httpPort=7001", "metrics-port", "7001", null)]
    [InlineData("metricsProvider.httpPort=7001", "metrics-port", null, null)]
    [InlineData("clientPort=1\n# not\fskipACL=yes\n# nor\u0085skipACL=yes", "skip-acl", "false", null)]
    public void Line_is_read_as_by_ZooKeeper_or_reported(string text, string option, string? value, string? report)
    {
        var sources = Read(text);
        SiloOptionsReader.Read(sources.Configuration);
        Assert.Equal(value, sources.Configuration[option]);
        if (report is null)
        {
            Assert.Empty(sources.Warnings);
            Assert.Empty(Check(text));
            return;
        }
        Assert.Contains(report, Assert.Single(sources.Warnings));
        Assert.Contains(report, Assert.Single(Check(text)).Problem);
    }

    [Fact]
    public void Metrics_port_stays_closed_if_it_has_TLS_or_is_the_HTTP_port()
    {
        var encrypted = Read(Prometheus + "metricsProvider.ssl.keyStore.location=FILE");
        Assert.Null(SiloOptionsReader.Read(encrypted.Configuration).MetricsEndPoint);
        Assert.Contains("--metrics-port has no TLS", encrypted.Warnings[0]);
        Assert.Null(SiloOptionsReader.Read(Read(Prometheus, "--http-port", "7000").Configuration).MetricsEndPoint);
    }

    [Fact]
    public void Port_unification_by_option_must_be_usable()
    {
        var failure = Assert.Throws<OptionException>(() => Read(Unified + "ssl.crl=true", "--client-port-unification", "true"));
        Assert.Contains(" ssl.crl: ", failure.Message);
    }

    [Fact]
    public void Empty_file_fails_the_check() => Assert.Contains("has no settings", Assert.Single(Check("# nothing\n")).Problem);

    [Theory]
    [InlineData(true, "--ensemble-secret-file", "secret")]
    [InlineData(false, "--ensemble-secret-file", "secret", "--ensemble-address", "127.0.0.2")]
    [InlineData(false)]
    public void Listening_on_all_addresses_needs_a_secret(bool applies, params string[] arguments) => Assert.Equal(
        applies, Read(Servers + "quorumListenOnAllIPs=true", arguments).Configuration["ensemble-address"] is "::" or "0.0.0.0");

    [Fact]
    public void Overridden_line_is_reported() => Assert.Equal(
        [
            $"{Path}: tickTime: overridden by command line: --tick-time",
            $"{Path}: admin.enableServer: overridden by command line: --http-port",
        ],
        Read("clientPort=1\ntickTime=500\nadmin.enableServer=false", "--client-port=1", "--tick-time=700", "--http-port=9")
            .Warnings);

    [Fact]
    public void Numbered_superusers_are_added()
    {
        var sources = Read("superUser=a\nsuperUser.1=b\nsuperUser.other=c");
        Assert.Equal(["a", "b", "c"], KnownOptions.SuperUser.Read(sources.Configuration).Order());
        Assert.Empty(sources.Warnings);
    }

    [Theory]
    [InlineData("02\n# the second", "2")]
    [InlineData("2", "002")]
    [InlineData("2\r# the second", "2")]
    public void Server_id_can_have_leading_zeros(string myId, string lineId)
    {
        File.WriteAllText(_folder.Combine("myid"), myId);
        var sources = Read($"dataDir={_folder.Path.Replace('\\', '/')}\nserver.1=a:1:2;2181\nserver.{lineId}=b:1:2;02182");
        Assert.Equal("2182", sources.Configuration["client-port"]);
    }

    [Theory]
    [InlineData(";2182;2282", "", "2182 * 2282 *")]
    [InlineData(";127.0.0.2:2182 ; [::1]:02282", "", "2182 127.0.0.2 2282 ::1")]
    [InlineData(";2182;2282\nclientPort=0\nsecureClientPort=0", "", "2182 * 2282 *")]
    [InlineData(";;2282\nclientPort=2183", "", "2183 * 2282 *")]
    [InlineData(";;2282", "--client-port=2183", "2183  2282 *")]
    [InlineData(";2182;", "", "2182 *  *")]
    [InlineData(";2182;2282", "--server-id=1", "2181 * 2281 *")]
    public void Own_line_sets_both_client_ports(string ports, string argument, string expected)
    {
        File.WriteAllText(_folder.Combine("myid"), "2");
        var sources = Read(
            $"{Secure}clientPort=\nsecureClientPort=\ndataDir=FOLDER\nserver.1=a:1:2;2181;2281\nserver.2=b:1:2:participant{ports}",
            argument.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        string[] options = ["client-port", "client-address", "secure-client-port", "secure-client-address"];
        string actual = string.Join(' ', options.Select(name => sources.Configuration[name]));
        Assert.Equal(expected.Replace("*", ZooCfgOptions.AllAddresses), actual);
        Assert.Equal(2, Ensemble.Servers.ServerList.Parse(string.Join(',', sources.ZooCfg!.File.ServerLines)).Count);
    }

    [Fact]
    public void Check_names_a_myid_with_invalid_bytes()
    {
        File.WriteAllBytes(_folder.Combine("myid"), [(byte)'1', 0xa0]);
        Assert.Contains("myid must begin with", Assert.Single(Check(Servers + "dataDir=FOLDER"), IsFatal).Problem);
    }

    [Theory]
    [InlineData("minSessionTimeout=9000\nmaxSessionTimeout=10", "is greater than")]
    [InlineData("security.auth_to_local=RULE:[1:$2]", "must have a number from 0 to 1")]
    [InlineData("clientPort=many", "must be a number")]
    [InlineData("sessionRequireClientSASLAuth=true", "--sasl-users-file is not set")]
    [InlineData(Secure + "ssl.enabledProtocols=TLSv1.1", "must be TLSv1.2")]
    [InlineData(Secure + "ssl.keyStore.location=missing.jks", "missing.jks does not exist")]
    [InlineData(Secure + "ssl.trustStore.location=FOLDER/zoo.cfg", "contains no certificate")]
    [InlineData(Servers + "server.5000=127.0.0.1:1:2\ndataDir=FOLDER", "is not a server id")]
    public void Check_reports_the_error_of_the_silo(string text, string error)
    {
        File.WriteAllText(_folder.Combine("myid"), "1");
        Assert.Contains(error, Assert.Single(Check(text), IsFatal).Problem);
    }

    [Fact]
    public void Check_of_a_running_server_finds_only_protective_settings()
    {
        var settings = PropertiesFile.Parse("clientPort=2181\nsecureClientPort=-1\npeerType=0\nserverId=1\nadmin.forceHttps=true");
        Assert.Equal("admin.forceHttps", Assert.Single(ZooCfgCheck.FindInReported(new ZooCfg("server", settings))).Subject);
    }

    [Fact]
    public void Options_accept_the_values_of_ZooKeeper()
    {
        Assert.Equal(0x9fffff, Options("--jute-max-buffer", "0x9fffff").JuteMaxBuffer);
        // A larger write would not fit into a row of the log.
        Assert.Equal(63 << 20, Options("--jute-max-buffer", "1073741824").JuteMaxBuffer);
        Assert.Equal(0, Options("--maxClientCnxns", "-1")[KnownOptions.MaxClientConnections]);
        Assert.Equal(TimeSpan.FromSeconds(4), Options("--min-session-timeout", "-1")[KnownOptions.MinSessionTimeout]);
        Assert.Equal(2181, Options("--client-port", "02181")[KnownOptions.ClientPort]);
        Assert.Contains("must be a number", RejectedOptions.MessageFor(["--max-connections", "0xffffffff"]));

        static Hosting.Options.SiloOptions Options(params string[] arguments) =>
            SiloOptionsReader.Read(OptionSources.Read(arguments, new Hashtable(), []).Configuration);
    }

    private static bool IsFatal(Finding finding) => finding.Problem.StartsWith("a silo does not start: ", StringComparison.Ordinal);

    private void Write(string text) =>
        File.WriteAllText(Path, text.Replace("FILE", "FOLDER/store.pem").Replace("FOLDER", _folder.Path.Replace('\\', '/')));

    private OptionSources Read(string text, params string[] arguments)
    {
        Write(text);
        return OptionSources.Read(["--zoo-cfg", Path, .. arguments], new Hashtable(), []);
    }

    private IEnumerable<Finding> Check(string text)
    {
        Write(text);
        return ZooCfgCheck.Find(ZooCfg.Read(Path));
    }
}

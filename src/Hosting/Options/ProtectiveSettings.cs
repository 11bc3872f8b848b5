using Coordination.Migration.Checking;
using Coordination.Migration.Files;
using Coordination.Spelling;

namespace Coordination.Hosting.Options;

/// <summary>Finds the settings of a zoo.cfg that protect ZooKeeper, but would not protect the silo.</summary>
/// <param name="file">The file.</param>
/// <param name="values">The options from all sources, since other sources can replace a setting.</param>
internal sealed class ProtectiveSettings(ZooCfg file, IConfiguration values)
{
    private const string Remove = "Remove the line to start without it";
    private const int MaxMistakes = 2;

    /// <summary>Whether the servers of the file are an ensemble that the silo follows, and not other silos.</summary>
    private bool IsFollower { get; init; }

    /// <exception cref="OptionException">There is such a setting.</exception>
    public static void ExpectApplied(ZooCfg file, IConfiguration values, bool isFollower)
    {
        var problems = new ProtectiveSettings(file, values) { IsFollower = isFollower }.Find()
            .Select(static finding => $"{finding.Subject}: {finding.Problem}");
        if (string.Join(". ", problems) is { Length: > 0 } text)
            throw new OptionException($"{file.Path}: {text}");
    }

    public IEnumerable<Finding> Find() =>
        [.. OfSecurePort(), .. OfAdminServer(), .. OfQuorum(), .. OfLogins(), .. OfMisspellings(), .. OfFlags(), .. OfServers()];

    private bool IsSet(Option option) => option.Text(values) is not null;

    public IEnumerable<Finding> OfSecurePort()
    {
        string? line = file.SecurePortLine;
        if (line is not (null or "secureClientPort") && file.FindClientAddress(isSecure: true) is null
            && !IsSet(KnownOptions.SecureClientPort))
        {
            yield return new Finding(
                line, "the line has a TLS port, but no myid says which line is this server's. Set --secure-client-port");
        }
        if (!TlsOptionsReader.AcceptsTlsClients(values))
            yield break;
        if (line is not null && !IsSet(KnownOptions.ClientPort))
        {
            yield return new Finding(
                line,
                "without clientPort ZooKeeper accepts only TLS, but a silo always has a port without it. Set --client-port to open "
                + "that port on 127.0.0.1, and --gateway-port 0 to close the one for Orleans clients");
        }
        if (file["ssl.context.supplier.class"] is { } supplier)
            yield return new Finding("ssl.context.supplier.class", $"silos cannot use the class {supplier}. {Remove}");
        // The other settings concern the certificates of clients.
        if ("none".Equals(KnownOptions.TlsClientAuth.Text(values), StringComparison.OrdinalIgnoreCase))
            yield break;
        foreach (var finding in OfRevocation("ssl"))
            yield return finding;
        if (file.IsTrue("ssl.clientHostnameVerification")
            && (file["ssl.hostnameVerification"] is null || file.IsTrue("ssl.hostnameVerification")))
        {
            yield return new Finding(
                "ssl.clientHostnameVerification", $"silos do not compare the certificate of a client with its host. {Remove}");
        }
        if (file["ssl.authProvider"] is { } scheme and not "x509")
            yield return new Finding("ssl.authProvider", $"silos cannot check certificates with the provider {scheme}. {Remove}");
    }

    private IEnumerable<Finding> OfAdminServer()
    {
        if (file.IsTrue("admin.forceHttps") && KnownOptions.HttpTls.Read(values) && KnownOptions.HttpPort.Read(values) != 0
            && !IsSet(KnownOptions.HttpTlsKeyStore) && !IsSet(KnownOptions.TlsKeyStore) && !IsSet(KnownOptions.TlsCertificate))
        {
            yield return new Finding(
                "admin.forceHttps",
                "the HTTP port has no certificate. Set ssl.quorum.keyStore.location or --http-tls-key-store, or --http-port 0");
        }
        // The certificates of the client port would open it otherwise.
        if (file.IsTrue("admin.needClientAuth") && KnownOptions.HttpTls.Read(values) && KnownOptions.HttpPort.Read(values) != 0
            && KnownOptions.HttpTlsClientAuth.Text(values) is "need" && !IsSet(KnownOptions.HttpTlsTrust))
        {
            yield return new Finding(
                "admin.needClientAuth",
                "the HTTP port trusts no authority. Set ssl.quorum.trustStore.location or --http-tls-trust");
        }
    }

    private IEnumerable<Finding> OfQuorum()
    {
        if (file.ServerCount <= 1 && !KnownOptions.IsCluster(values))
            yield break;
        // A secret protects only the port of the ensemble, not the one for Orleans.
        string[] demands = ["sslQuorum", "quorum.auth.serverRequireSasl", "quorum.auth.learnerRequireSasl"];
        if (!IsFollower && !IsSet(KnownOptions.SiloTls) && demands.FirstOrDefault(file.IsTrue) is { } demand)
        {
            yield return new Finding(
                demand,
                "silos authenticate each other with their own certificates. Set --silo-tls true (see docs/operate/security.md), or "
                + "--silo-tls false to leave the silo port unprotected");
        }
        if (!file.IsTrue("sslQuorum") || (!IsFollower && IsSet(KnownOptions.SiloTls) && !KnownOptions.SiloTls.Read(values)))
            yield break;
        foreach (var finding in OfRevocation("ssl.quorum"))
            yield return finding;
        if (file["ssl.quorum.context.supplier.class"] is { } supplier)
            yield return new Finding("ssl.quorum.context.supplier.class", $"silos cannot use the class {supplier}. {Remove}");
    }

    private IEnumerable<Finding> OfMisspellings() =>
        from name in new SettingsCheck(file.Settings, static name => OptionNames.Find(name) is not null).FindUnknown()
        let meant = OptionNames.Nearest(name)
        where meant is not null && EssentialOptions.IsProtective(meant)
        select new Finding(name, $"this line has no effect, but resembles --{meant}. Correct its name, or remove it");

    // ZooKeeper reads any other text as false.
    private IEnumerable<Finding> OfFlags() =>
        from setting in file.Settings
        let name = OptionNames.Find(setting.Key)
        where name is not null && EssentialOptions.IsProtective(name) && file[setting.Key] is not null
        where KnownOptions.All.Any(option => option is FlagOption && option.Name == name)
        where FlagOption.Parse(OptionValues.Clean(setting.Value)) is null
        select new Finding(setting.Key, "the value is neither true nor false. Write one of them, with nothing after it");

    // Without its servers, each silo would serve alone.
    private IEnumerable<Finding> OfServers() =>
        from name in file.Settings.Keys
        where name.Split('.') is [not "server" and var word, var id] && id.Length > 0 && id.All(char.IsAsciiDigit)
            && EditDistance.Between(word.ToLowerInvariant(), "server") <= MaxMistakes
        select new Finding(name, "this line has no effect, but resembles server.ID. Correct its name, or remove it");

    private IEnumerable<Finding> OfRevocation(string prefix) =>
        from name in (string[])[$"{prefix}.crl", $"{prefix}.ocsp"]
        where file.IsTrue(name)
        select new Finding(name, $"silos do not check whether a certificate is revoked. {Remove}");

    private IEnumerable<Finding> OfLogins()
    {
        // Such a class can replace a scheme, or reject connections.
        var providers = file.Settings.Where(static setting => SettingsCheck.IsCustomProvider(setting.Key, setting.Value));
        foreach (var (name, type) in providers)
            yield return new Finding(name, $"silos cannot use the provider {type}, so its clients lose their identities. {Remove}");
        const string digest = "DigestAuthenticationProvider.enabled";
        if (file.Settings.ContainsKey(digest) && !file.IsTrue(digest))
            yield return new Finding(digest, $"silos always accept the scheme digest. {Remove}");
        if (file["sasl.serverconfig"] is { } section and not "Server" && IsSet(KnownOptions.SaslUsersFile))
        {
            yield return new Finding(
                "sasl.serverconfig",
                $"silos read the section Server of a JAAS file. Rename the section {section}, and remove the line");
        }
        if (file["audit.impl.class"] is { } logger && !logger.StartsWith("org.apache.zookeeper.audit.", StringComparison.Ordinal)
            && KnownOptions.AuditEnable.Read(values) && !IsSet(KnownOptions.AuditFile))
        {
            yield return new Finding(
                "audit.impl.class",
                $"silos cannot use the class {logger}. Set --audit-file, or remove the line to use the silo's log");
        }
    }
}

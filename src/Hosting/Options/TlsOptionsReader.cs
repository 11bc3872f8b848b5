using System.Net;
using Coordination.Client.Connecting;
using Coordination.Migration.Files;
using Coordination.ZooKeeperFrontend.Tls;

namespace Coordination.Hosting.Options;

/// <summary>Reads the TLS options. The secure client port and the ports for Orleans share the silo's certificate, but trust
/// different root certificates.</summary>
internal static class TlsOptionsReader
{
    public static bool AcceptsTlsClients(IConfiguration values) =>
        KnownOptions.SecureClientPort.Read(values) != 0 || KnownOptions.ClientPortUnification.Read(values);

    public static TlsOptions? Read(IConfiguration values)
    {
        if (!AcceptsTlsClients(values))
            return null;
        var options = ReadForClients(values) with
        {
            ClientAuthentication = ReadClientAuthentication(KnownOptions.TlsClientAuth, values) ?? ClientAuthentication.Need,
        };
        CheckCertificate(
            options, KnownOptions.SecureClientPort.Read(values) == 0 ? "--client-port-unification" : "--secure-client-port");
        if (options.ClientAuthentication != ClientAuthentication.None && options.Trust is null)
            throw new OptionException("--tls-client-auth want or need requires --tls-trust, the root certificates of clients");
        CheckFiles(options);
        return options;
    }

    /// <summary>Whether clients of other machines need a certificate, which a gateway on the network would not ask for.</summary>
    public static bool GatewayWouldBypassCertificates(IConfiguration values)
    {
        bool isPlainPortOpen = !IPAddress.IsLoopback(KnownOptions.ClientAddress.Read(values));
        bool isSecurePortOpen =
            KnownOptions.SecureClientPort.Read(values) != 0 && !IPAddress.IsLoopback(KnownOptions.SecureClientAddress.Read(values));
        bool needsCertificate = ReadClientAuthentication(KnownOptions.TlsClientAuth, values) is null or ClientAuthentication.Need;
        return isSecurePortOpen && needsCertificate && !isPlainPortOpen && !KnownOptions.SiloTls.Read(values);
    }

    public static TlsOptions? ReadForHttp(IConfiguration values)
    {
        var authentication = ReadClientAuthentication(KnownOptions.HttpTlsClientAuth, values);
        if (!KnownOptions.HttpTls.Read(values))
        {
            RejectUnused(
                KnownOptions.HttpTls, values, KnownOptions.HttpTlsKeyStore, KnownOptions.HttpTlsTrust,
                KnownOptions.HttpTlsClientAuth);
            return null;
        }
        // The files of a disabled AdminServer need not exist.
        if (KnownOptions.HttpPort.Read(values) == 0 && KnownOptions.ZooCfg.Text(values) is not null)
            return null;
        var options = WithFilesForHttp(ReadForClients(values), values);
        options = options with
        {
            Ports = "the HTTP port",
            // Monitoring and users with passwords have no certificates.
            ClientAuthentication =
                authentication ?? (options.Trust is null ? ClientAuthentication.None : ClientAuthentication.Want),
        };
        CheckCertificate(options, "--http-tls");
        if (options.ClientAuthentication != ClientAuthentication.None && options.Trust is null)
        {
            throw new OptionException(
                "--http-tls-client-auth want or need requires --http-tls-trust or --tls-trust, the root certificates of clients");
        }
        CheckFiles(options);
        return options;
    }

    public static TlsOptions? ReadForSilos(IConfiguration values)
    {
        string? trust = KnownOptions.SiloTlsTrust.Text(values);
        if (!KnownOptions.SiloTls.Read(values))
        {
            RejectUnused(KnownOptions.SiloTls, values, KnownOptions.SiloTlsProtocols, KnownOptions.SiloTlsCipherSuites);
            return trust is null
                ? null
                : throw new OptionException("--silo-tls-trust needs --silo-tls true");
        }
        var options = ReadCommon(values, KnownOptions.SiloTlsProtocols, KnownOptions.SiloTlsCipherSuites) with
        {
            Ports = "the silo ports",
            Trust = trust,
            SiloName = $"silo.{KnownOptions.Cluster.Text(values) ?? SiloOptions.DefaultCluster}",
            // These ports give full access, so an entry beside a root must not grant it by accident.
            PrefersRoots = true,
        };
        CheckCertificate(options, "--silo-tls");
        if (trust is null)
            throw new OptionException("--silo-tls needs --silo-tls-trust, the root certificates of silos and Orleans clients");
        if (KnownOptions.Cluster.Text(values) is { } cluster && Uri.CheckHostName(cluster) != UriHostNameType.Dns)
            throw KnownOptions.Cluster.Invalid(cluster, "a DNS name with --silo-tls, as certificates contain it");
        CheckFiles(options);
        return options;
    }

    /// <summary>Reads the settings with which a ZooKeeper server connects to its leader.</summary>
    public static TlsOptions ReadForQuorum(ZooCfg file, IConfiguration values)
    {
        var (versions, suites) = TlsAlgorithmsReader.Read(values, KnownOptions.SiloTlsProtocols, KnownOptions.SiloTlsCipherSuites);
        // Since ZooKeeper 3.10, outgoing connections can have their own certificate.
        string keys = file["ssl.quorum.client.keyStore.location"] is null ? "ssl.quorum.keyStore" : "ssl.quorum.client.keyStore";
        var options = new TlsOptions
        {
            Ports = "sslQuorum",
            KeyStore = Store($"{keys}.location"),
            PasswordFile = file[$"{keys}.passwordPath"],
            Password = file[$"{keys}.password"],
            Trust = Store("ssl.quorum.trustStore.location"),
            TrustPasswordFile = file["ssl.quorum.trustStore.passwordPath"],
            TrustPassword = file[ZooCfgOptions.QuorumTrustStorePassword],
            Protocols = versions,
            CipherSuites = suites,
        };
        CheckFiles(options);
        return options;

        string Store(string name) => file[name] ?? throw new OptionException($"{file.Path}: following with sslQuorum needs {name}");
    }

    private static TlsOptions ReadForClients(IConfiguration values) =>
        ReadCommon(values, KnownOptions.TlsProtocols, KnownOptions.TlsCipherSuites) with
        {
            Trust = KnownOptions.TlsTrust.Text(values),
            TrustPasswordFile = KnownOptions.TlsTrustPasswordFile.Text(values),
            TrustPassword = values[ZooCfgOptions.TrustStorePassword],
            SuperUser = KnownOptions.X509SuperUser.Text(values),
            MaxHandshakes = KnownOptions.TlsOutstandingHandshakes.Read(values),
        };

    private static TlsOptions ReadCommon(IConfiguration values, ListOption protocols, ListOption cipherSuites)
    {
        var (versions, suites) = TlsAlgorithmsReader.Read(values, protocols, cipherSuites);
        return new TlsOptions
        {
            Certificate = KnownOptions.TlsCertificate.Text(values),
            Key = KnownOptions.TlsKey.Text(values),
            KeyStore = KnownOptions.TlsKeyStore.Text(values),
            PasswordFile = KnownOptions.TlsPasswordFile.Text(values),
            Password = values[ZooCfgOptions.KeyStorePassword],
            HandshakeTimeout = TimeSpan.FromMilliseconds(KnownOptions.TlsHandshakeTimeout.Read(values)),
            Protocols = versions,
            CipherSuites = suites,
        };
    }

    private static TlsOptions WithFilesForHttp(TlsOptions options, IConfiguration values)
    {
        if (KnownOptions.HttpTlsKeyStore.Text(values) is { } keyStore)
        {
            options = options with
            {
                Certificate = null,
                Key = null,
                KeyStore = keyStore,
                PasswordFile = KnownOptions.HttpTlsPasswordFile.Text(values),
                Password = values[ZooCfgOptions.QuorumKeyStorePassword],
            };
        }
        return KnownOptions.HttpTlsTrust.Text(values) is not { } trust ? options : options with
        {
            Trust = trust,
            TrustPasswordFile = KnownOptions.HttpTlsTrustPasswordFile.Text(values),
            TrustPassword = values[ZooCfgOptions.QuorumTrustStorePassword],
        };
    }

    private static ClientAuthentication? ReadClientAuthentication(Option option, IConfiguration values) =>
        option.Text(values)?.ToLowerInvariant() switch
        {
            null => null,
            "need" => ClientAuthentication.Need,
            "want" => ClientAuthentication.Want,
            "none" => ClientAuthentication.None,
            var text => throw option.Invalid(text, "none, want or need"),
        };

    // A zoo.cfg can have settings for a port that the silo does not encrypt: ProtectiveSettings decides about those.
    private static void RejectUnused(FlagOption flag, IConfiguration values, params Option[] dependent)
    {
        if (KnownOptions.ZooCfg.Text(values) is null
            && dependent.FirstOrDefault(option => option.Text(values) is not null) is { } set)
            throw new OptionException($"{set} needs {flag} true");
    }

    private static void CheckCertificate(TlsOptions options, string user)
    {
        if ((options.Certificate is null) == (options.KeyStore is null))
            throw new OptionException($"{user} needs --tls-certificate with --tls-key, or --tls-key-store");
        if ((options.Certificate is null) != (options.Key is null))
            throw new OptionException("--tls-certificate and --tls-key must be set together");
    }

    private static void CheckFiles(TlsOptions options)
    {
        if (options.Files.Any(KeyStoreFile.IsContent))
            throw new OptionException($"a TLS option of {options.Ports} has the content of a PEM file, but needs its path");
        if (options.Files.FirstOrDefault(static file => !File.Exists(file)) is { } missing)
            throw new OptionException($"the TLS file {missing} does not exist");
    }
}

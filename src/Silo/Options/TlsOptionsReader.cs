using Coordination.Gateway.Tls;

namespace Coordination.Silo.Options;

/// <summary>Reads the TLS options. The secure client port and the ports for Orleans share the silo's certificate, but trust
/// different root certificates.</summary>
internal static class TlsOptionsReader
{
    public static TlsOptions? Read(IConfiguration values)
    {
        if (KnownOptions.SecureClientPort.Read(values) == 0)
            return null;
        var options = ReadForClients(values) with
        {
            ClientAuthentication = KnownOptions.TlsClientAuth.Text(values)?.ToLowerInvariant() switch
            {
                null or "need" => ClientAuthentication.Need,
                "want" => ClientAuthentication.Want,
                "none" => ClientAuthentication.None,
                var text => throw KnownOptions.TlsClientAuth.Invalid(text, "none, want or need"),
            },
        };
        CheckCertificate(options, "--secure-client-port");
        if (options.ClientAuthentication != ClientAuthentication.None && options.Trust is null)
            throw new OptionException("--tls-client-auth want or need requires --tls-trust, the root certificates of clients");
        CheckFiles(options);
        return options;
    }

    // Monitoring and users with passwords have no certificates.
    public static TlsOptions? ReadForHttp(IConfiguration values)
    {
        if (!KnownOptions.HttpTls.Read(values))
            return null;
        var options = ReadForClients(values) with
        {
            Ports = "the HTTP port",
            ClientAuthentication = KnownOptions.TlsTrust.Text(values) is null
                ? ClientAuthentication.None
                : ClientAuthentication.Want,
        };
        CheckCertificate(options, "--http-tls");
        CheckFiles(options);
        return options;
    }

    public static TlsOptions? ReadForSilos(IConfiguration values)
    {
        string? trust = KnownOptions.SiloTlsTrust.Text(values);
        if (!KnownOptions.SiloTls.Read(values))
        {
            return trust is null
                ? null
                : throw new OptionException("--silo-tls-trust needs --silo-tls true");
        }
        var options = ReadCertificate(values) with { Ports = "the silo ports", Trust = trust };
        CheckCertificate(options, "--silo-tls");
        if (trust is null)
            throw new OptionException("--silo-tls needs --silo-tls-trust, the root certificates of silos and Orleans clients");
        if (KnownOptions.Cluster.Text(values) is { } cluster && Uri.CheckHostName(cluster) != UriHostNameType.Dns)
            throw KnownOptions.Cluster.Invalid(cluster, "a DNS name with --silo-tls, as certificates contain it");
        CheckFiles(options);
        return options;
    }

    private static TlsOptions ReadForClients(IConfiguration values) => ReadCertificate(values) with
    {
        Trust = KnownOptions.TlsTrust.Text(values),
        TrustPasswordFile = KnownOptions.TlsTrustPasswordFile.Text(values),
        TrustPassword = values[ZooCfgOptions.TrustStorePassword],
        SuperUser = KnownOptions.X509SuperUser.Text(values),
        MaxHandshakes = KnownOptions.TlsOutstandingHandshakes.Read(values),
    };

    private static TlsOptions ReadCertificate(IConfiguration values) => new()
    {
        Certificate = KnownOptions.TlsCertificate.Text(values),
        Key = KnownOptions.TlsKey.Text(values),
        KeyStore = KnownOptions.TlsKeyStore.Text(values),
        PasswordFile = KnownOptions.TlsPasswordFile.Text(values),
        Password = values[ZooCfgOptions.KeyStorePassword],
        HandshakeTimeout = KnownOptions.TlsHandshakeTimeout.ReadMilliseconds(values),
    };

    private static void CheckCertificate(TlsOptions options, string user)
    {
        if ((options.Certificate is null) == (options.KeyStore is null))
            throw new OptionException($"{user} needs --tls-certificate with --tls-key, or --tls-key-store");
        if ((options.Certificate is null) != (options.Key is null))
            throw new OptionException("--tls-certificate and --tls-key must be set together");
    }

    private static void CheckFiles(TlsOptions options)
    {
        if (options.Files.FirstOrDefault(static file => !File.Exists(file)) is { } missing)
            throw new OptionException($"the TLS file {missing} does not exist");
    }
}

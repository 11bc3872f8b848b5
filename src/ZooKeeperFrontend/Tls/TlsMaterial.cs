using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Coordination.Client.Connecting;

namespace Coordination.ZooKeeperFrontend.Tls;

/// <summary>The contents of the files of <see cref="TlsOptions"/>.</summary>
/// <remarks>No handshake resumes a session: that would lack the intermediate certificates, so it could not be checked.</remarks>
/// <param name="Server">The server's certificate, its key, and the intermediate certificates.</param>
/// <param name="Trust">The certificates that the other side may present.</param>
internal sealed record TlsMaterial(SslStreamCertificateContext Server, TrustStore Trust, TlsOptions Options)
{
    private const string ServerAuth = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuth = "1.3.6.1.5.5.7.3.2";

    /// <summary>Reads the files.</summary>
    /// <exception cref="CryptographicException">A file contains no certificate, or the key does not match the
    /// certificate.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    /// <exception cref="NotSupportedException">No handshake can succeed with the key.</exception>
    public static TlsMaterial Read(TlsOptions options)
    {
        var (certificate, intermediates) = ReadCertificate(options, ReadPassword(options.PasswordFile) ?? options.Password);
        var trusted = options.Trust is null
            ? []
            : KeyStores.AllFormats.ReadTrusted(options.Trust, ReadPassword(options.TrustPasswordFile) ?? options.TrustPassword);
        var own = OwnCertificate.Prepare(
            options.KeyStore ?? options.Certificate!, certificate, intermediates, options.Protocols, options.CipherSuites);
        return new TlsMaterial(own, new TrustStore(trusted, options.PrefersRoots), options);
    }

    /// <summary>Describes why peers will be rejected, or will reject this side. That is no error, because some clients check
    /// nothing, and a single silo has no peers.</summary>
    public IEnumerable<string> FindMistakes()
    {
        var own = Server.TargetCertificate;
        string subject = $"the certificate {own.Subject}";
        if (!TrustStore.IsValidNow(own))
            yield return $"{subject} is valid only from {own.NotBefore.ToUniversalTime():u} to {own.NotAfter.ToUniversalTime():u}";
        if (!Allows(own, ServerAuth))
            yield return $"{subject} lacks the usage serverAuth";
        if (Options.SiloName is not null && !Allows(own, ClientAuth))
            yield return $"{subject} lacks the usage clientAuth, with which a silo connects to the others";
        if (Options.SiloName is { } name && !own.MatchesHostname(name, allowWildcards: false, allowCommonName: false))
            yield return $"{subject} lacks the subject alternative name DNS:{name}";
        if (Options.ClientAuthentication == ClientAuthentication.None)
            yield break;
        if (Trust.Entries.Count > 0 && !Trust.Entries.Any(TrustStore.IsValidNow))
            yield return $"no entry of {Options.Trust} is valid now";
        foreach (var entry in Trust.Ignored)
            yield return $"{entry.Subject} is not trusted: {Options.Trust} has a root, so each entry needs a valid chain to one";
    }

    /// <summary>Sets all but the callback, which asks <see cref="Trust"/>, and checks the names that its port accepts.</summary>
    public void Configure(SslServerAuthenticationOptions handshake)
    {
        handshake.ServerCertificateSelectionCallback = null;
        handshake.ServerCertificateContext = Server;
        handshake.ClientCertificateRequired = Options.ClientAuthentication != ClientAuthentication.None;
        handshake.CertificateChainPolicy = Trust.CreateChainPolicy();
        handshake.EnabledSslProtocols = Options.Protocols;
        handshake.CipherSuitesPolicy = Options.CipherSuites;
        handshake.AllowRenegotiation = false;
        handshake.AllowTlsResume = false;
    }

    /// <inheritdoc cref="Configure(SslServerAuthenticationOptions)"/>
    public void Configure(SslClientAuthenticationOptions handshake)
    {
        handshake.ClientCertificateContext = Server;
        handshake.CertificateChainPolicy = Trust.CreateChainPolicy();
        handshake.EnabledSslProtocols = Options.Protocols;
        handshake.CipherSuitesPolicy = Options.CipherSuites;
        handshake.AllowTlsResume = false;
    }

    private static bool Allows(X509Certificate2 certificate, string usage) => certificate.Extensions
        .OfType<X509EnhancedKeyUsageExtension>().All(limit => limit.EnhancedKeyUsages[usage] is not null);

    private static string? ReadPassword(string? file) => file is null ? null : File.ReadLines(file).FirstOrDefault() ?? "";

    private static (X509Certificate2, X509Certificate2Collection) ReadCertificate(TlsOptions options, string? password)
    {
        try
        {
            return options.KeyStore is null
                ? KeyStoreFile.ReadPem(options.Certificate!, options.Key!, password)
                : KeyStores.AllFormats.ReadOwn(options.KeyStore, password);
        }
        catch (CryptographicException failure) when (options.PasswordFile is not null && MistakeIn(password!) is { } mistake)
        {
            throw new CryptographicException(
                $"{failure.Message} The password in line 1 of {options.PasswordFile} {mistake}.", failure);
        }
    }

    // Mistakes that are invisible in an editor.
    private static string? MistakeIn(string password) =>
        password.Length == 0 ? "is empty"
        : password.Contains('\uFFFD') ? "has a character that is not UTF-8: save the file as UTF-8"
        : password != password.Trim() ? "begins or ends with a space"
        : null;
}

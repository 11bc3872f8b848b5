using System.CommandLine;
using System.Net.Security;
using System.Security.Cryptography;
using Coordination.Client.Connecting;
using Coordination.Tool.Commands;
using Coordination.ZooKeeperFrontend.Tls;

namespace Coordination.Tool.Connecting;

/// <summary>The options for TLS. A certificate or an authority turns it on.</summary>
internal static class TlsOptions
{
    private const string TlsVariable = "COORDINATION_CLIENT_TLS";
    private const string AuthorityVariable = "COORDINATION_CLIENT_TLS_CA";
    private const string CertificateVariable = "COORDINATION_CLIENT_TLS_CERT";
    private const string KeyVariable = "COORDINATION_CLIENT_TLS_KEY";

    private static readonly Option<bool> s_tls = new("--tls")
    {
        Description = $"connect by TLS ({TlsVariable}=true)",
        Recursive = true,
    };

    private static readonly Option<string> s_authority = FileOption.Create(
        "--tls-ca", $"trust the certificates in this PEM file instead of the system's ({AuthorityVariable})");

    private static readonly Option<string> s_certificate = FileOption.Create(
        "--tls-cert", $"the client certificate and its chain, a PEM file ({CertificateVariable})");

    private static readonly Option<string> s_key = FileOption.Create(
        "--tls-key", $"its private key, if that is in another PEM file ({KeyVariable})");

    public static void AddTo(RootCommand root)
    {
        root.Options.Add(s_tls);
        foreach (var file in (Option<string>[])[s_authority, s_certificate, s_key])
        {
            file.Recursive = true;
            root.Options.Add(file);
        }
    }

    /// <summary>Reads the options; null for a connection without TLS.</summary>
    public static SslClientAuthenticationOptions? Read(ParseResult arguments)
    {
        string? authority = arguments.GetValue(s_authority) ?? ConnectionOptions.Variable(AuthorityVariable);
        string? certificate = arguments.GetValue(s_certificate) ?? ConnectionOptions.Variable(CertificateVariable);
        string? key = arguments.GetValue(s_key) ?? ConnectionOptions.Variable(KeyVariable);
        bool isWanted = arguments.GetValue(s_tls) || ConnectionOptions.Flag(TlsVariable);
        if (key is not null && certificate is null)
            throw new ToolException(ExitCode.Usage, "--tls-key needs --tls-cert");
        if (!isWanted && authority is null && certificate is null)
            return null;
        var options = new SslClientAuthenticationOptions { AllowTlsResume = false };
        if (authority is not null)
            Use([authority], () => Trust(options, authority));
        if (certificate is not null)
            Use([certificate, key ?? certificate], () => Present(options, certificate, key ?? certificate));
        return options;
    }

    private static void Trust(SslClientAuthenticationOptions options, string file)
    {
        var trust = new TrustStore(KeyStores.AllFormats.ReadTrusted(file, password: null));
        options.CertificateChainPolicy = trust.CreateChainPolicy();
        // As with the system's roots, a server may leave out an intermediate certificate that can be downloaded.
        options.CertificateChainPolicy.DisableCertificateDownloads = !trust.HasRoot;
        options.RemoteCertificateValidationCallback = (_, _, chain, errors) =>
            !errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch) && trust.FindProblem(chain, errors) is null;
    }

    private static void Present(SslClientAuthenticationOptions options, string file, string key)
    {
        var (certificate, intermediates) = KeyStoreFile.ReadPem(file, key, password: null);
        options.ClientCertificateContext = OwnCertificate.Prepare(file, certificate, intermediates);
    }

    private static void Use(string[] files, Action read)
    {
        if (files.Any(KeyStoreFile.IsContent))
            throw new ToolException(ExitCode.Usage, "a TLS option has the content of a PEM file, but needs its path");
        try
        {
            read();
        }
        catch (Exception exception) when (exception is CryptographicException or ArgumentException or NotSupportedException)
        {
            bool namesFile = files.Any(file => exception.Message.Contains(file, StringComparison.Ordinal));
            throw new ToolException(ExitCode.Usage, (namesFile ? "" : $"{files[0]} cannot be used: ") + exception.Message);
        }
    }
}

using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Coordination.Client.Connecting;
using Microsoft.AspNetCore.Connections;
using Orleans;
using Orleans.Connections.Security;

namespace Coordination.Client.Gateways;

/// <summary>Mutual TLS with gateways. Each connection reads the files, so that a renewed certificate needs no restart.</summary>
internal sealed class GatewayTls(string cluster, string certificate, string? key, string? password, string? trust)
{
    // Orleans does not pass the connection to the validation.
    private static readonly AsyncLocal<GatewayLink?> s_link = new();

    // What the file had at the last connection; null for the roots of the system.
    private volatile TrustStore? _trusted;

    private string SiloName => $"silo.{cluster}";

    /// <exception cref="InvalidOperationException">A file cannot be used.</exception>
    public void CheckFiles() => Apply(new SslClientAuthenticationOptions());

    public void Install(IConnectionBuilder connections) => connections.UseClientTls(new TlsOptions
    {
        RemoteCertificateMode = RemoteCertificateMode.RequireCertificate,
        RemoteCertificateValidation = IsValid,
        OnAuthenticateAsClient = (connection, authentication) =>
        {
            s_link.Value = connection.Features.Get<GatewayLink>();
            Apply((SslClientAuthenticationOptions)authentication.SslClientAuthenticationOptions);
        },
    });

    private static T Load<T>(string what, Func<T> load)
    {
        try
        {
            return load();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CryptographicException
            or ArgumentException)
        {
            throw new InvalidOperationException($"cannot use the {what} of the connection string: {failure.Message}", failure);
        }
    }

    private static X509Certificate2Collection ReadPem(string file)
    {
        var all = new X509Certificate2Collection();
        all.ImportFromPemFile(file);
        return all.Count > 0 ? all : throw new CryptographicException("it contains no certificate in the PEM format");
    }

    private void Apply(SslClientAuthenticationOptions options)
    {
        options.TargetHost = SiloName;
        options.ClientCertificateContext = Load($"Certificate {certificate}", ReadCertificate);
        options.AllowTlsResume = false;
        _trusted = trust is null ? null : Load($"Trust {trust}", () => new TrustStore(ReadPem(trust)));
        options.CertificateChainPolicy =
            _trusted?.CreateChainPolicy() ?? new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck };
    }

    private SslStreamCertificateContext ReadCertificate()
    {
        if (Path.GetExtension(certificate).ToLowerInvariant() is ".pfx" or ".p12")
        {
            var all = X509CertificateLoader.LoadPkcs12CollectionFromFile(certificate, password);
            var first = all.FirstOrDefault(static one => one.HasPrivateKey) ?? throw new CryptographicException("it has no key");
            return SslStreamCertificateContext.Create(first, all, offline: true);
        }
        var own = password is null
            ? X509Certificate2.CreateFromPemFile(certificate, key)
            : X509Certificate2.CreateFromEncryptedPemFile(certificate, password, key);
        // Windows cannot use a key for TLS that exists only in memory.
        if (OperatingSystem.IsWindows())
            own = X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), null);
        return SslStreamCertificateContext.Create(own, ReadPem(certificate), offline: true);
    }

    private bool IsValid(X509Certificate2 presented, X509Chain? chain, SslPolicyErrors errors)
    {
        bool isNamed = presented.MatchesHostname(SiloName, allowWildcards: false, allowCommonName: false);
        bool isTrusted = _trusted is { } trusted ? trusted.FindProblem(chain, errors) is null : errors == SslPolicyErrors.None;
        if (isNamed && isTrusted)
            return true;
        s_link.Value?.Problem = isNamed
            ? $"the silo's certificate is invalid ({chain?.ChainStatus.FirstOrDefault().Status}); check Trust"
            : $"the silo's certificate is not for {SiloName}; check the port, and Cluster in the connection string";
        return false;
    }
}

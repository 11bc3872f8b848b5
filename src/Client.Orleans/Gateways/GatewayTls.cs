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
    private static readonly KeyStoreFile s_files = new();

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
            or ArgumentException or NotSupportedException)
        {
            throw new InvalidOperationException($"cannot use the {what} of the connection string: {failure.Message}", failure);
        }
    }

    private void Apply(SslClientAuthenticationOptions options)
    {
        options.TargetHost = SiloName;
        options.ClientCertificateContext = Load($"Certificate {certificate}", ReadCertificate);
        options.AllowTlsResume = false;
        _trusted = trust is null ? null : Load($"Trust {trust}", () => new TrustStore(s_files.ReadTrusted(trust, password: null)));
        options.CertificateChainPolicy =
            _trusted?.CreateChainPolicy() ?? new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck };
    }

    private SslStreamCertificateContext ReadCertificate()
    {
        var (own, intermediates) = key is null
            ? s_files.ReadOwn(certificate, password)
            : KeyStoreFile.ReadPem(certificate, key, password);
        return OwnCertificate.Prepare(certificate, own, intermediates);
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

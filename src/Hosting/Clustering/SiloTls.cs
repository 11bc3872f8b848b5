using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Coordination.Server;
using Coordination.Server.Background;
using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.Tls;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Connections.Security;
using Orleans.Hosting;
using TlsOptions = Coordination.ZooKeeperFrontend.Tls.TlsOptions;

namespace Coordination.Hosting.Clustering;

/// <summary>TLS with mutual authentication on the silo port and the gateway port.</summary>
/// <remarks>Silos present a certificate for the DNS name <c>silo.CLUSTER</c>, Orleans clients one for <c>client.CLUSTER</c>, so
/// that the certificate of a client gives no access to the silo port.</remarks>
internal sealed partial class SiloTls(TlsFiles files, string cluster, ILogger<SiloTls> logger)
{
    private readonly string _silo = $"silo.{cluster}";
    private readonly string _client = $"client.{cluster}";

    public static void Install(ISiloBuilder silo, TlsOptions options, string cluster)
    {
        silo.Services.AddSingleton(provider => new SiloTls(
            new TlsFiles(options, provider.GetRequiredService<FrontendLog>(), provider.GetRequiredService<BackgroundTasks>()),
            cluster, provider.GetRequiredService<ILogger<SiloTls>>()));
        // TLS must be the first connection middleware. Orleans reads these options while it starts, so the start fails if the
        // certificates are invalid.
        silo.Services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<SiloConnectionOptions>>(
            static provider => new ConfigureOptions<SiloConnectionOptions>(provider.GetRequiredService<SiloTls>().Encrypt)));
    }

    private void Encrypt(SiloConnectionOptions connections)
    {
        var siloPort = ForServer(_silo);
        var gatewayPort = ForServer(_client, _silo);
        var otherSilos = ForClient();
        connections.ConfigureSiloInboundConnection(connection => connection.UseServerTls(siloPort));
        connections.ConfigureGatewayInboundConnection(connection => connection.UseServerTls(gatewayPort));
        connections.ConfigureSiloOutboundConnection(connection => connection.UseClientTls(otherSilos));
    }

    private Orleans.Connections.Security.TlsOptions ForServer(params string[] names) => new()
    {
        HandshakeTimeout = files.Options.HandshakeTimeout,
        RemoteCertificateMode = RemoteCertificateMode.RequireCertificate,
        RemoteCertificateValidation = (certificate, chain, errors) => IsValid(certificate, chain, errors, names),
        // Orleans requires a certificate here. The one in use is set below, together with its intermediate certificates.
        LocalServerCertificateSelector = (_, _) => files.Current.Server.TargetCertificate,
        OnAuthenticateAsServer = (_, authentication) =>
            files.Current.Configure((SslServerAuthenticationOptions)authentication.SslServerAuthenticationOptions),
    };

    private Orleans.Connections.Security.TlsOptions ForClient() => new()
    {
        HandshakeTimeout = files.Options.HandshakeTimeout,
        RemoteCertificateMode = RemoteCertificateMode.RequireCertificate,
        RemoteCertificateValidation = (certificate, chain, errors) => IsValid(certificate, chain, errors, _silo),
        OnAuthenticateAsClient = (_, authentication) =>
        {
            var options = (SslClientAuthenticationOptions)authentication.SslClientAuthenticationOptions;
            options.TargetHost = _silo;
            files.Current.Configure(options);
        },
    };

    // A wildcard would match both the name of silos and that of clients.
    private bool IsValid(X509Certificate2 certificate, X509Chain? chain, SslPolicyErrors errors, params string[] names)
    {
        bool isNamed = names.Any(name => certificate.MatchesHostname(name, allowWildcards: false, allowCommonName: false));
        string? problem = isNamed
            ? files.Current.Trust.FindProblem(chain, errors)
            : $"it has no subject alternative name {string.Join(" or ", names)}";
        if (problem is not null)
            LogRejected(LogText.Of(certificate.Subject), problem);
        return problem is null;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Closing an Orleans connection: invalid certificate {Subject}: {Reason}")]
    private partial void LogRejected(string subject, string reason);
}

using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Coordination.Ensemble.Transport;
using Coordination.Server.Background;
using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.Tls;

namespace Coordination.Hosting.Ensembles;

/// <summary>TLS between members with the certificates of <c>--silo-tls</c>.</summary>
internal sealed class CertificateTls(TlsOptions options, string cluster, ILoggerFactory logging) : PeerTls
{
    private readonly TlsFiles _files = new(
        options with { Ports = "the port for servers" }, new FrontendLog(logging),
        new BackgroundTasks(TimeProvider.System));

    public override string Name { get; } = $"silo.{cluster}";

    public override void Configure(SslServerAuthenticationOptions handshake) => _files.Current.Configure(handshake);

    public override void Configure(SslClientAuthenticationOptions handshake) => _files.Current.Configure(handshake);

    // A wildcard would match the name of Orleans clients, too.
    public override bool IsMember(X509Certificate2 certificate, X509Chain? chain, SslPolicyErrors errors) =>
        _files.Current.Trust.FindProblem(chain, errors) is null
        && certificate.MatchesHostname(Name, allowWildcards: false, allowCommonName: false);
}

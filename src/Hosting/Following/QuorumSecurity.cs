using System.Net.Security;
using System.Security.Authentication;
using Coordination.Hosting.Options;
using Coordination.Migration.Files;
using Coordination.Migration.Following;
using Coordination.ZooKeeperFrontend.Tls;

namespace Coordination.Hosting.Following;

/// <summary>Secures the connection to a ZooKeeper leader as its servers do: with TLS, then with a SASL login.</summary>
internal sealed class QuorumSecurity : IQuorumSecurity
{
    private readonly TlsOptions? _tls;
    private readonly bool _verifiesHost;
    private readonly QuorumLogin? _login;

    /// <param name="file">The zoo.cfg of a server; null for an ensemble without TLS and logins between its servers.</param>
    /// <param name="options">The options, with the JAAS file.</param>
    /// <param name="report">Receives lines for the operator.</param>
    /// <exception cref="InvalidDataException">A store is invalid.</exception>
    /// <exception cref="OptionException">The file demands a certificate or a login that the silo does not have.</exception>
    public QuorumSecurity(ZooCfg? file, SiloOptions options, Action<string> report)
    {
        if (file is null)
            return;
        _tls = file.IsTrue("sslQuorum") ? TlsOptionsReader.ReadForQuorum(file, options.Values) : null;
        foreach (string anchor in _tls is null ? [] : TlsFiles.Read(_tls).Trust.DescribeAnchorsWithoutRoot())
            report($"trusting {anchor} for sslQuorum: {_tls!.Trust} contains it without its root");
        _verifiesHost = !"false".Equals(file["ssl.quorum.hostnameVerification"], StringComparison.OrdinalIgnoreCase);
        _login = file.IsTrue("quorum.auth.learnerRequireSasl") ? QuorumLogin.Read(file, options) : null;
    }

    public Stream Secure(QuorumServer server, Stream connection, CancellationToken cancellationToken)
    {
        var stream = _tls is null ? connection : new SslStream(connection);
        try
        {
            if (stream is SslStream encrypted)
                Encrypt(encrypted, server.Host, _tls!);
            _login?.LogIn(stream, server.Host, cancellationToken);
            return stream;
        }
        catch
        {
            stream.Dispose();
            throw;
        }
    }

    private void Encrypt(SslStream stream, string host, TlsOptions tls)
    {
        string? rejection = null;
        try
        {
            // For each connection, since a certificate can be renewed while the silo follows.
            var material = TlsFiles.Read(tls);
            var handshake = new SslClientAuthenticationOptions
            {
                TargetHost = host,
                RemoteCertificateValidationCallback = (_, _, chain, errors) =>
                    (rejection = FindProblem(host, material.Trust.FindProblem(chain, errors), errors)) is null,
            };
            material.Configure(handshake);
            stream.AuthenticateAsClient(handshake);
        }
        catch (Exception e) when (e is AuthenticationException or InvalidDataException or IOException)
        {
            throw new IOException($"the TLS handshake has failed: {rejection ?? e.GetBaseException().Message}", e);
        }
    }

    private string? FindProblem(string host, string? distrust, SslPolicyErrors errors) =>
        distrust is not null ? $"its certificate is not trusted ({distrust})"
        : errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch) && _verifiesHost
            ? $"its certificate is not for {host} (ssl.quorum.hostnameVerification)"
        : null;
}

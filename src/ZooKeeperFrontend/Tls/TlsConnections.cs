using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Coordination.Engine.Security;
using Coordination.Protocol;
using Microsoft.AspNetCore.Connections;

namespace Coordination.ZooKeeperFrontend.Tls;

/// <summary>Performs the TLS handshake of connections on the secure client port.</summary>
internal sealed class TlsConnections(TlsFiles files, ServerStatistics statistics, FrontendLog log)
{
    private static readonly TimeSpan _shutdownTimeout = TimeSpan.FromSeconds(5);

    private readonly TlsOptions _options = files.Options;

    /// <summary>Connection middleware: performs the handshake, then passes on the connection with a decrypted transport.</summary>
    public async Task OnConnectedAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var transport = connection.Transport;
        var stream = new TransportStream(transport);
        await using var encrypted = new SslStream(stream, leaveInnerStreamOpen: false);
        if (!await TryHandshakeAsync(connection, encrypted))
            return;
        stream.LeavesSocketThread = false;
        connection.Features.Set(new TlsIdentities(IdentitiesOf(encrypted.RemoteCertificate as X509Certificate2)));
        connection.Features.Set(new RecordWriter(encrypted, stream));
        connection.Transport = new EncryptedTransport(encrypted);
        try
        {
            await next(connection);
            await encrypted.ShutdownAsync().WaitAsync(_shutdownTimeout);
        }
        catch (Exception e) when (
            e is IOException or TimeoutException or OperationCanceledException or InvalidOperationException)
        {
            // The client has closed the connection without a TLS shutdown.
        }
        finally
        {
            connection.Transport = transport;
        }
    }

    private async Task<bool> TryHandshakeAsync(ConnectionContext connection, SslStream encrypted)
    {
        if (statistics.HandshakesInProgress >= _options.MaxHandshakes && _options.MaxHandshakes > 0)
        {
            statistics.RejectedHandshakes.Count();
            log.HandshakeFailed(
                connection.RemoteEndPoint, $"the maximum of {_options.MaxHandshakes} concurrent handshakes is reached");
            return false;
        }
        statistics.BeginHandshake();
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed);
        timeout.CancelAfter(_options.HandshakeTimeout);
        string? rejection = null;
        bool hasBytes = false;
        try
        {
            var first = await connection.Transport.Input.ReadAsync(timeout.Token);
            hasBytes = !first.Buffer.IsEmpty;
            connection.Transport.Input.AdvanceTo(first.Buffer.Start);
            await encrypted.AuthenticateAsServerAsync(CreateOptions(reason => rejection = reason), timeout.Token);
            return true;
        }
        catch (Exception e) when (e is AuthenticationException or IOException or OperationCanceledException
            or ConnectionResetException or ConnectionAbortedException or InvalidOperationException)
        {
            bool isTimeout = e is OperationCanceledException && !connection.ConnectionClosed.IsCancellationRequested;
            // The probes of load balancers close their connections without a byte.
            if (!hasBytes && !isTimeout)
                return false;
            statistics.FailedHandshakes.Count();
            string cause = isTimeout
                ? $"timeout after {_options.HandshakeTimeout.TotalSeconds} s"
                : (e.InnerException ?? e).Message;
            log.HandshakeFailed(connection.RemoteEndPoint, rejection ?? cause);
            return false;
        }
        finally
        {
            statistics.EndHandshake();
        }
    }

    private SslServerAuthenticationOptions CreateOptions(Action<string> reject)
    {
        var material = files.Current;
        var options = new SslServerAuthenticationOptions
        {
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                IsTrusted(certificate, material.Trust.FindProblem(chain, errors), reject),
        };
        material.Configure(options);
        return options;
    }

    private bool IsTrusted(X509Certificate? certificate, string? problem, Action<string> reject)
    {
        if (_options.ClientAuthentication == ClientAuthentication.None)
            return true;
        if (certificate is null)
        {
            if (_options.ClientAuthentication == ClientAuthentication.Want)
                return true;
            reject("the client sent no certificate");
            return false;
        }
        if (problem is null)
            return true;
        reject($"invalid client certificate {certificate.Subject}: {problem}");
        return false;
    }

    private Identity[] IdentitiesOf(X509Certificate2? certificate)
    {
        if (certificate is null)
            return [];
        var identity = new Identity(AuthenticationScheme.X509, SubjectName.Of(certificate));
        return identity.Id == _options.SuperUser ? [identity, new Identity(AuthenticationScheme.Super, identity.Id)] : [identity];
    }
}

/// <summary>The identities that a client's certificate proves: a feature of encrypted connections.</summary>
internal sealed record TlsIdentities(Identity[] Identities);

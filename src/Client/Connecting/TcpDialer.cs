using System.Net;
using System.Net.Security;
using System.Net.Sockets;

namespace Coordination.Client.Connecting;

/// <summary>Establishes TCP connections, optionally with TLS.</summary>
internal static class TcpDialer
{
    /// <summary>Connects on a new thread, which then receives for the connection.</summary>
    /// <param name="server">A resolved server.</param>
    /// <param name="tls">The TLS settings; null for none.</param>
    /// <param name="limit">When the caller cancels. An address that is not the server's last one gets half of it.</param>
    /// <param name="cancellationToken">Cancels the attempt.</param>
    internal static Task<ITransportConnection> OpenAsync(
        ServerAddress server, SslClientAuthenticationOptions? tls, TimeSpan limit, CancellationToken cancellationToken)
    {
        var opened = new TaskCompletionSource<ITransportConnection>(TaskCreationOptions.RunContinuationsAsynchronously);
        ClientThreads.Start("Coordination receiver", () => TryOpen()?.Receive());
        return opened.Task;

        TcpConnection? TryOpen()
        {
            // The validation of a certificate cannot be cancelled, so the caller does not wait for this thread.
            using var cancelling = cancellationToken.UnsafeRegister(_ => opened.TrySetCanceled(cancellationToken), null);
            try
            {
                var connection = Open(server, tls, limit, cancellationToken);
                if (!opened.TrySetResult(connection))
                    connection.Release();
                return connection;
            }
            catch (Exception exception)
            {
                _ = cancellationToken.IsCancellationRequested
                    ? opened.TrySetCanceled(cancellationToken) : opened.TrySetException(exception);
                return null;
            }
        }
    }

    private static TcpConnection Open(
        ServerAddress server, SslClientAuthenticationOptions? tls, TimeSpan limit, CancellationToken cancellationToken)
    {
        var socket = new SocketStream(Connect(server, limit, cancellationToken));
        if (tls is null)
            return new TcpConnection(socket, socket);
        var secure = new SslStream(socket, leaveInnerStreamOpen: false);
        try
        {
            using (cancellationToken.UnsafeRegister(_ => socket.Dispose(), null))
                secure.AuthenticateAsClient(WithTarget(tls, server.Host));
            cancellationToken.ThrowIfCancellationRequested();
            return new TcpConnection(socket, secure);
        }
        catch
        {
            secure.Dispose();
            throw;
        }
    }

    private static Socket Connect(ServerAddress server, TimeSpan limit, CancellationToken cancellationToken)
    {
        var error = SocketError.HostNotFound;
        foreach (var (index, address) in server.Addresses.Index())
        {
            using var attempt = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            if (index < server.Addresses.Length - 1)
                attempt.CancelAfter(limit / 2);
            try
            {
                return Connect(address, server.Port, attempt.Token);
            }
            catch (Exception) when (attempt.IsCancellationRequested)
            {
                cancellationToken.ThrowIfCancellationRequested();
            }
            catch (SocketException failure)
            {
                // ConnectionRefused says more than the error of an address family that this machine lacks.
                if (error != SocketError.ConnectionRefused)
                    error = failure.SocketErrorCode;
            }
        }
        // A new exception, because the message of the original one repeats the address.
        throw new SocketException((int)error);
    }

    private static Socket Connect(IPAddress address, int port, CancellationToken cancellationToken)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.NoDelay = true;
            if (address.IsIPv4MappedToIPv6)
                socket.DualMode = true;
            using (cancellationToken.UnsafeRegister(static socket => ((Socket)socket!).Dispose(), socket))
                socket.Connect(address, port);
            cancellationToken.ThrowIfCancellationRequested();
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Copies the caller's options, because the target host depends on the connection.</summary>
    internal static SslClientAuthenticationOptions WithTarget(SslClientAuthenticationOptions tls, string? host)
    {
        var copy = CopyPortable(tls, host);
        if (OperatingSystem.IsLinux() || OperatingSystem.IsWindows())
        {
            copy.AllowRsaPkcs1Padding = tls.AllowRsaPkcs1Padding;
            copy.AllowRsaPssPadding = tls.AllowRsaPssPadding;
        }
        return copy;
    }

    private static SslClientAuthenticationOptions CopyPortable(SslClientAuthenticationOptions tls, string? host) => new()
    {
        TargetHost = tls.TargetHost ?? host,
        AllowRenegotiation = tls.AllowRenegotiation,
        AllowTlsResume = tls.AllowTlsResume,
        ApplicationProtocols = tls.ApplicationProtocols,
        CertificateChainPolicy = tls.CertificateChainPolicy,
        CertificateRevocationCheckMode = tls.CertificateRevocationCheckMode,
        CipherSuitesPolicy = tls.CipherSuitesPolicy,
        ClientCertificateContext = tls.ClientCertificateContext,
        ClientCertificates = tls.ClientCertificates,
        EnabledSslProtocols = tls.EnabledSslProtocols,
        EncryptionPolicy = tls.EncryptionPolicy,
        LocalCertificateSelectionCallback = tls.LocalCertificateSelectionCallback,
        RemoteCertificateValidationCallback = tls.RemoteCertificateValidationCallback,
    };
}

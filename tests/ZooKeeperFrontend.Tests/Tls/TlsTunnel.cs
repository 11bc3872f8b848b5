using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace Coordination.ZooKeeperFrontend.Tests.Tls;

/// <summary>Accepts plain connections and forwards them over TLS.</summary>
public sealed class TlsTunnel : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly IPEndPoint _server;
    private readonly X509Certificate2? _certificate;

    public TlsTunnel(IPEndPoint server, X509Certificate2? certificate)
    {
        (_server, _certificate) = (server, certificate);
        _listener.Start();
        _ = AcceptAsync();
    }

    public IPEndPoint EndPoint => (IPEndPoint)_listener.LocalEndpoint;

    /// <summary>Opens a TLS connection, and accepts any server certificate.</summary>
    public static async Task<SslStream> OpenAsync(IPEndPoint server, X509Certificate2? certificate)
    {
        var socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            return await OpenAsync(socket, server, certificate);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Opens a TLS connection on a given socket.</summary>
    public static async Task<SslStream> OpenAsync(Socket socket, IPEndPoint server, X509Certificate2? certificate)
    {
        using var timeout = new CancellationTokenSource(RunningSilo.Soon);
        await socket.ConnectAsync(server, timeout.Token);
        var encrypted = new SslStream(new NetworkStream(socket, ownsSocket: true));
        try
        {
            await encrypted.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = "localhost",
                    RemoteCertificateValidationCallback = static (_, _, _, _) => true,
                    ClientCertificateContext = certificate is null
                        ? null : SslStreamCertificateContext.Create(certificate, null, offline: true),
                },
                timeout.Token);
            return encrypted;
        }
        catch
        {
            await encrypted.DisposeAsync();
            throw;
        }
    }

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
                _ = PassAsync(await _listener.AcceptSocketAsync());
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The tunnel was disposed.
        }
    }

    private async Task PassAsync(Socket client)
    {
        using var server = new Socket(_server.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        client.NoDelay = true;
        await using var plain = new NetworkStream(client, ownsSocket: true);
        try
        {
            await using var encrypted = await OpenAsync(server, _server, _certificate);
            var down = encrypted.CopyToAsync(plain);
            var up = PassUpAsync(plain, encrypted, server);
            await Task.WhenAny(down, up);
            // The server may still respond after the client has ended sending.
            await Task.WhenAny(down, Task.Delay(RunningSilo.Soon));
            // Streams must not be disposed while they are in use, so only the sockets are closed.
            server.Close();
            client.Close();
            await Task.WhenAll(down, up);
        }
        catch (Exception e) when (
            e is IOException or SocketException or ObjectDisposedException or System.Security.Authentication.AuthenticationException)
        {
            // The client notices that its connection is closed.
        }
    }

    // Without a TLS shutdown, which OpenSSL does not allow while another thread reads.
    private static async Task PassUpAsync(NetworkStream plain, SslStream encrypted, Socket server)
    {
        await plain.CopyToAsync(encrypted);
        server.Shutdown(SocketShutdown.Send);
    }
}

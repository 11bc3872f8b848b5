using System.Net;
using System.Net.Sockets;

namespace Coordination.Hosting.Ports;

/// <summary>A socket for listening, whose port is free as soon as it is disposed.</summary>
/// <remarks>A program that contains a silo may start child processes. A child has copies of all sockets until it has loaded its
/// program, and a copy continues to listen unless the socket was shut down.</remarks>
internal sealed class ServerSocket : Socket
{
    private ServerSocket(AddressFamily family)
        : base(family, SocketType.Stream, ProtocolType.Tcp)
    {
    }

    /// <summary>Creates a socket that is bound, and does not listen yet.</summary>
    /// <param name="endPoint">The end point.</param>
    /// <param name="prepare">Sets options that must precede the binding.</param>
    /// <exception cref="SocketException">It cannot be bound to the end point.</exception>
    public static Socket BoundTo(IPEndPoint endPoint, Action<Socket>? prepare = null)
    {
        var socket = new ServerSocket(endPoint.AddressFamily);
        try
        {
            if (endPoint.Address.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;
            prepare?.Invoke(socket);
            socket.Bind(endPoint);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    protected override void Dispose(bool disposing)
    {
        try
        {
            if (disposing && OperatingSystem.IsLinux() && !SafeHandle.IsClosed)
                Shutdown(SocketShutdown.Receive);
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            // It does not listen.
        }
        base.Dispose(disposing);
    }
}

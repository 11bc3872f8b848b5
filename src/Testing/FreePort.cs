using System.Net;
using System.Net.Sockets;

namespace Coordination.Testing;

/// <summary>Finds ports for silos.</summary>
internal static class FreePort
{
    // Below the ephemeral range: a client that keeps connecting to a port of that range while its silo is stopped can connect to
    // itself, and the silo could not use its port again.
    private const int Min = 21_000;
    private const int Max = 30_000;
    private const int MaxAttempts = 1000;

    /// <summary>Returns a free port of 127.0.0.1. Another program may take it before the caller does.</summary>
    public static int Find(int except = 0)
    {
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            int port = Random.Shared.Next(Min, Max);
            if (port != except && IsFree(port))
                return port;
        }
        throw new InvalidOperationException($"found no free port of 127.0.0.1 between {Min} and {Max}");
    }

    public static bool IsFree(int port)
    {
        try
        {
            // It must not listen: a child process that is just starting would keep a copy of it, and block the port.
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}

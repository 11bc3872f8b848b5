using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Coordination.Testing;

public static class FreePort
{
    // Below the ephemeral range: a client that keeps connecting to a port of that range while its server is down can connect to
    // itself, and the server could not use its port again.
    private const int Min = 12_000;
    // TestSilo takes the ports from here on.
    private const int Max = 21_000;

    // A locked file for each port, because test processes that run at the same time must not take the port of a stopped server. The
    // locks end with the process. The folder does not depend on TMPDIR, which can differ between them.
    private static readonly string s_folder = Directory.CreateDirectory(
        Path.Combine(OperatingSystem.IsWindows() ? Path.GetTempPath() : "/tmp", $"coordination-ports-{Environment.UserName}")).FullName;

    private static readonly ConcurrentBag<FileStream> s_locks = [];

    /// <summary>Returns a free port of 127.0.0.1 that no other call has returned, in this or another running process.</summary>
    public static int Take()
    {
        for (int attempt = 0; attempt < 1000; attempt++)
        {
            int port = Random.Shared.Next(Min, Max);
            if (TryLock(port) && IsFree(port))
                return port;
        }

        throw new InvalidOperationException($"found no free port between {Min} and {Max}");
    }

    private static bool TryLock(int port)
    {
        try
        {
            s_locks.Add(new FileStream(Path.Combine(s_folder, $"{port}"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None));
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static bool IsFree(int port)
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

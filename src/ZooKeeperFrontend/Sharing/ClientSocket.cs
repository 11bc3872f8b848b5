using System.Net.Sockets;

namespace Coordination.ZooKeeperFrontend.Sharing;

/// <summary>What Linux offers for the socket of a client, beyond .NET.</summary>
internal static class ClientSocket
{
    // Linux's TCP_INFO, and the offset of tcpi_last_data_recv in it.
    private const int TcpInfo = 11;
    private const int LastDataReceived = 52;
    // TCP_NOTSENT_LOWAT.
    private const int NotSentLowWater = 25;
    private const int MaxUnsentBytes = 256 << 10;

    /// <summary>Keeps the backlog of a client that does not read in the silo, whose budget counts it. The kernel would take 4 MB
    /// for each. Bytes in transit do not count, so a long link stays full.</summary>
    public static void LimitUnsent(Socket? socket)
    {
        if (socket is null || !OperatingSystem.IsLinux())
            return;
        try
        {
            socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, NotSentLowWater, BitConverter.GetBytes(MaxUnsentBytes));
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection is lost, which the next read reports, or the kernel lacks the option.
        }
    }

    /// <summary>Returns the time since data last arrived, whether or not the silo has read it; null if that is unknown.</summary>
    public static TimeSpan? MeasureSilence(Socket? socket)
    {
        if (socket is null || !OperatingSystem.IsLinux())
            return null;
        Span<byte> info = stackalloc byte[LastDataReceived + sizeof(uint)];
        try
        {
            return socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfo, info) == info.Length
                ? TimeSpan.FromMilliseconds(BitConverter.ToUInt32(info[LastDataReceived..]))
                : null;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return null;
        }
    }
}

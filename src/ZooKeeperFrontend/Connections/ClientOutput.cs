using System.IO.Pipelines;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Coordination.ZooKeeperFrontend.Tls;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>Passes bytes to a client. One thread at a time uses it.</summary>
/// <remarks>The bytes go to the socket directly if possible. The pipe would copy them, and the detour through it is a third of the
/// time in which an event reaches a thousand watchers.</remarks>
/// <param name="transport">Used if there is neither a socket nor encryption.</param>
/// <param name="socket">The connection's socket, in non-blocking mode; null if the bytes must pass through the transport, as for
/// encryption.</param>
/// <param name="records">Encrypts the bytes; null without TLS.</param>
internal sealed class ClientOutput(PipeWriter transport, Socket? socket, RecordWriter? records = null)
{
    /// <summary>What the transport has copied when it makes the sender wait.</summary>
    public int BytesWhileWaiting => socket is null ? 64 * 1024 : 0;

    /// <summary>The client has announced that it reads all frames of a TLS record.</summary>
    public void ShareRecords() => records?.SharesRecords = true;

    /// <summary>Passes as much of several pieces to the socket as it accepts at once.</summary>
    /// <returns>The number of accepted bytes; 0 also without a socket, or if the connection is lost.</returns>
    public int TrySend(List<ReadOnlyMemory<byte>> pieces)
    {
        if (socket is null)
            return 0;
        var segments = new List<ArraySegment<byte>>(pieces.Count);
        foreach (var piece in pieces)
        {
            if (!MemoryMarshal.TryGetArray(piece, out var segment))
                return 0;
            if (segment.Count > 0)
                segments.Add(segment);
        }
        try
        {
            return segments.Count == 0 ? 0 : socket.Send(segments, SocketFlags.None, out _);
        }
        catch (ObjectDisposedException)
        {
            return 0;
        }
    }

    /// <summary>Completes when the operating system or the transport has accepted all bytes.</summary>
    /// <returns>False if the connection is lost or closed. The task that reads its requests finds out why.</returns>
    public async ValueTask<bool> SendAsync(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            if (records is not null)
                return await records.WriteAsync(bytes);
            if (socket is null)
                return await transport.WriteAsync(bytes) is { IsCompleted: false, IsCanceled: false };
            int sent = socket.Send(bytes.Span, SocketFlags.None, out var error);
            if (error is not (SocketError.Success or SocketError.WouldBlock))
                return false;
            while (sent < bytes.Length)
                sent += await socket.SendAsync(bytes[sent..]);
            return true;
        }
        catch (Exception e) when (e is SocketException or InvalidOperationException or IOException or OperationCanceledException)
        {
            return false;
        }
    }
}

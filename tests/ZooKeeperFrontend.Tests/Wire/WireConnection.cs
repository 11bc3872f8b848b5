using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Coordination.ZooKeeperFrontend.Tests.Wire;

/// <summary>A connection that sends any bytes, and receives frames without checking them.</summary>
public sealed class WireConnection : IDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    private readonly Socket _socket;

    private WireConnection(Socket socket) => _socket = socket;

    public static async Task<WireConnection> OpenAsync(IPEndPoint server, Action<Socket>? configure = null)
    {
        var socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        configure?.Invoke(socket);
        using var timeout = new CancellationTokenSource(s_timeout);
        await socket.ConnectAsync(server, timeout.Token);
        return new WireConnection(socket);
    }

    /// <summary>Sends frames together.</summary>
    public async Task SendAsync(params byte[][] frames)
    {
        byte[] together = frames.SelectMany(static frame => frame).ToArray();
        using var timeout = new CancellationTokenSource(s_timeout);
        for (int sent = 0; sent < together.Length;)
            sent += await _socket.SendAsync(together.AsMemory(sent), timeout.Token);
    }

    /// <summary>Sends the same bytes repeatedly, until the time is over or the server stops reading.</summary>
    /// <returns>The number of bytes sent.</returns>
    public async Task<long> SendRepeatedlyAsync(byte[] again, long most, TimeSpan within)
    {
        long total = 0;
        using var timeout = new CancellationTokenSource(within);
        try
        {
            while (total < most)
                total += await _socket.SendAsync(again.AsMemory((int)(total % again.Length)), timeout.Token);
        }
        catch (Exception exception) when (exception is OperationCanceledException or SocketException)
        {
            // The server does not read, or has closed the connection.
        }

        return total;
    }

    /// <summary>Sends each byte in its own packet.</summary>
    public async Task SendByteByByteAsync(byte[] bytes)
    {
        foreach (byte one in bytes)
        {
            await SendAsync([one]);
            await Task.Yield();
        }
    }

    /// <summary>Closes the sending direction.</summary>
    public void EndSending() => _socket.Shutdown(SocketShutdown.Send);

    /// <summary>Resets the connection, as when a process is killed with unread responses.</summary>
    public void Reset()
    {
        _socket.LingerState = new LingerOption(true, 0);
        _socket.Close();
    }

    /// <summary>Reads the next frame, without its length.</summary>
    /// <exception cref="EndOfStreamException">The connection was closed instead.</exception>
    public async Task<byte[]> ReadFrameAsync()
    {
        int length = BinaryPrimitives.ReadInt32BigEndian(await ReadAsync(sizeof(int)));
        Assert.InRange(length, 0, 64 << 20);
        return await ReadAsync(length);
    }

    /// <summary>Reads the next frame as a response.</summary>
    public async Task<WireReply> ReadReplyAsync() => WireReply.Read(await ReadFrameAsync());

    /// <summary>Reads until the server closes the connection.</summary>
    public async Task<byte[]> ReadToEndAsync()
    {
        var all = new MemoryStream();
        byte[] buffer = new byte[64 * 1024];
        while (await ReceiveAsync(buffer) is > 0 and int received)
            all.Write(buffer, 0, received);
        return all.ToArray();
    }

    /// <summary>Waits until the server closes the connection, without further responses.</summary>
    public async Task ExpectCloseAsync() => Assert.Empty(await ReadToEndAsync());

    public void Dispose() => _socket.Dispose();

    private async Task<byte[]> ReadAsync(int length)
    {
        byte[] bytes = new byte[length];
        for (int read = 0; read < length;)
        {
            int received = await ReceiveAsync(bytes.AsMemory(read));
            if (received == 0)
                throw new EndOfStreamException($"the connection ended {length - read} bytes too early");
            read += received;
        }

        return bytes;
    }

    private async Task<int> ReceiveAsync(Memory<byte> buffer)
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        try
        {
            return await _socket.ReceiveAsync(buffer, timeout.Token);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"neither bytes nor an end within {s_timeout.TotalSeconds} s");
        }
        catch (SocketException reset) when (reset.SocketErrorCode == SocketError.ConnectionReset)
        {
            // The server has closed the connection with unread requests.
            return 0;
        }
    }
}

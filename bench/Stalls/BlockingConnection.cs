using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Coordination.Stalls.Benchmark;

/// <summary>A synchronous connection that sends prepared frames, and checks only the errors of responses.</summary>
internal sealed class BlockingConnection : IDisposable
{
    /// <summary>In milliseconds. It sends no pings.</summary>
    public const int SessionTimeout = 600_000;

    private const int NotificationXid = -1;
    private const int ErrorPosition = 12;

    private readonly Socket _socket;
    private readonly byte[] _length = new byte[sizeof(int)];
    private byte[] _frame = new byte[64 * 1024];

    public BlockingConnection(IPEndPoint server)
    {
        _socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        _socket.ReceiveTimeout = 180_000;
        _socket.Connect(server);
        Send(Frames.Connect(SessionTimeout));
        ReadFrame();
    }

    /// <summary>Sends a request and reads its response, skipping events.</summary>
    public void Call(byte[] frame)
    {
        Send(frame);
        do
            ReadFrame();
        while (BinaryPrimitives.ReadInt32BigEndian(_frame) == NotificationXid);
        if (BinaryPrimitives.ReadInt32BigEndian(_frame.AsSpan(ErrorPosition)) is not 0 and var error)
            throw new IOException($"a request failed with {(ErrorCode)error}");
    }

    /// <summary>Closes the connection, but not the session.</summary>
    public void Dispose() => _socket.Dispose();

    private void Send(byte[] frame)
    {
        for (int sent = 0; sent < frame.Length;)
            sent += _socket.Send(frame.AsSpan(sent));
    }

    private void ReadFrame()
    {
        Read(_length);
        int length = BinaryPrimitives.ReadInt32BigEndian(_length);
        if (length > _frame.Length)
            _frame = new byte[length * 2];
        Read(_frame.AsSpan(0, length));
    }

    private void Read(Span<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            int received = _socket.Receive(bytes);
            if (received == 0)
                throw new EndOfStreamException("the server has closed the connection");
            bytes = bytes[received..];
        }
    }
}

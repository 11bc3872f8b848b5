using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Coordination.Cluster.Tests.Sharing;

/// <summary>Sessions that send as fast as the server takes it, and need not read. The raw client keeps every request until its
/// response, and always reads.</summary>
/// <param name="server">The server.</param>
/// <param name="source">The address of the sessions, and so their application; null for the default.</param>
internal sealed class Flood(IPEndPoint server, IPAddress? source = null) : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Socket> _sockets = [];
    private readonly List<Task> _tasks = [];
    private long _sentBytes;
    private long _receivedBytes;

    public long SentBytes => Volatile.Read(ref _sentBytes);

    /// <summary>The bytes that all sessions have read after their connect responses.</summary>
    public long ReceivedBytes => Volatile.Read(ref _receivedBytes);

    public static byte[] Get(string path) => Frame(4, [.. Text(path), 0]);

    public static byte[] List(string path) => Frame(8, [.. Text(path), 0]);

    public static byte[] Sync() => Frame(9, Text("/"));

    public static byte[] WatchMissing(string path) => Frame(3, [.. Text(path), 1]);

    public static byte[] WatchTree(string path) => Frame(106, [.. Text(path), .. Int(1)]);

    public static byte[] Set(string path, int length) => Frame(5, [.. Text(path), .. Int(length), .. new byte[length], .. Int(-1)]);

    public static byte[] Repeat(byte[] bytes, int count) => [.. Enumerable.Repeat(bytes, count).SelectMany(static one => one)];

    /// <param name="sessions">The number of sessions.</param>
    /// <param name="chunk">Returns the requests that a session sends next, by their number; null after the last.</param>
    /// <param name="reads">Whether the sessions read their responses and events.</param>
    /// <param name="timeout">The session timeout in milliseconds.</param>
    public async Task StartAsync(int sessions, Func<int, byte[]?> chunk, bool reads = true, int timeout = 30_000)
    {
        for (int i = 0; i < sessions; i++)
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = reads ? 1 << 20 : 4096 };
            _sockets.Add(socket);
            if (source is not null)
                socket.Bind(new IPEndPoint(source, 0));
            await socket.ConnectAsync(server);
            byte[] connect = [.. Int(45), .. new byte[12], .. Int(timeout), .. new byte[8], .. Int(16), .. new byte[17]];
            await socket.SendAsync(connect);
            Assert.True(await socket.ReceiveAsync(new byte[100]) > 0);
            _tasks.Add(Task.Run(() => SendAsync(socket, chunk)));
            if (reads)
                _tasks.Add(Task.Run(() => DiscardAsync(socket)));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        // The server closes some of the connections.
        await Task.WhenAll(_tasks)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        _sockets.ForEach(static socket => socket.Close(timeout: 0));
        _stopping.Dispose();
    }

    private static byte[] Frame(int operation, byte[] record) =>
        [.. Int(8 + record.Length), .. Int(1), .. Int(operation), .. record];

    private static byte[] Text(string text) => [.. Int(text.Length), .. Encoding.ASCII.GetBytes(text)];

    private static byte[] Int(int value)
    {
        byte[] bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, value);
        return bytes;
    }

    private async Task SendAsync(Socket socket, Func<int, byte[]?> chunk)
    {
        for (int number = 0; chunk(number) is { } bytes; number++)
        {
            Interlocked.Add(ref _sentBytes, await socket.SendAsync(bytes, _stopping.Token));
            await Task.Yield();
        }
    }

    private async Task DiscardAsync(Socket socket)
    {
        byte[] buffer = new byte[1 << 20];
        while (await socket.ReceiveAsync(buffer, _stopping.Token) is > 0 and var received)
        {
            Interlocked.Add(ref _receivedBytes, received);
            await Task.Yield();
        }
    }
}

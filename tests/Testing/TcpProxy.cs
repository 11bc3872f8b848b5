using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Coordination.Testing;

/// <summary>A proxy that simulates network failures: it can delay all data, or reset connections.</summary>
public sealed class TcpProxy : IAsyncDisposable
{
    private const int MaxDelayedChunks = 256;

    private volatile IPEndPoint _target;
    private readonly TcpListener _listener;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new();
    private readonly HashSet<Socket> _sockets = [];
    private readonly Task _accepting;
    private TaskCompletionSource _openForRequests = Opened();
    private TaskCompletionSource _openForAnswers = Opened();
    private bool _refuses;
    private volatile Func<byte[], int>? _findSilence;

    public TcpProxy(IPEndPoint target)
        : this(target, IPAddress.Loopback)
    {
    }

    /// <param name="target">The server.</param>
    /// <param name="address">The address to listen on.</param>
    public TcpProxy(IPEndPoint target, IPAddress address)
        : this(target, new IPEndPoint(address, FreePort.Take()))
    {
    }

    /// <param name="target">The server.</param>
    /// <param name="endPoint">The address and the port to listen on.</param>
    public TcpProxy(IPEndPoint target, IPEndPoint endPoint)
    {
        _target = target;
        _listener = new TcpListener(endPoint);
        _listener.Start();
        EndPoint = (IPEndPoint)_listener.LocalEndpoint;
        _accepting = Task.Run(AcceptAsync);
    }

    public IPEndPoint EndPoint { get; }

    /// <summary>The least time that data takes in each direction.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>How long each new connection waits before it is forwarded.</summary>
    public TimeSpan ConnectDelay { get; set; }

    /// <summary>The bandwidth of each connection in each direction; 0 for no limit.</summary>
    public int BytesPerSecond { get; init; }

    /// <summary>Forwards new connections to another server.</summary>
    public void Redirect(IPEndPoint target) => _target = target;

    /// <summary>Chooses the server of each new connection, instead of the fixed one.</summary>
    public Func<IPEndPoint>? Balance { get; init; }

    /// <summary>Holds back all data until <see cref="Restore"/>, without closing connections.</summary>
    public void Silence()
    {
        lock (_gate)
        {
            SilenceRequests();
            SilenceAnswers();
        }
    }

    /// <summary>Holds back only the data from the clients, and their new connections.</summary>
    public void SilenceRequests()
    {
        lock (_gate)
        {
            if (_openForRequests.Task.IsCompleted)
                _openForRequests = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Begins a <see cref="Silence"/> in the middle of what a client sends.</summary>
    /// <param name="findPosition">Receives each chunk of a client. Returns where in it the silence begins, or -1.</param>
    public void SilenceWithin(Func<byte[], int> findPosition) => _findSilence = findPosition;

    /// <summary>Holds back only the data from the server.</summary>
    public void SilenceAnswers()
    {
        lock (_gate)
        {
            if (_openForAnswers.Task.IsCompleted)
                _openForAnswers = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Resets all connections, and also new ones.</summary>
    public void Refuse()
    {
        lock (_gate)
        {
            _refuses = true;
            CutAll();
        }
    }

    /// <summary>Resets all connections. New ones are forwarded.</summary>
    public void Cut()
    {
        lock (_gate)
            CutAll();
    }

    /// <summary>Ends the simulated failure.</summary>
    public void Restore()
    {
        lock (_gate)
        {
            _refuses = false;
            _openForRequests.TrySetResult();
            _openForAnswers.TrySetResult();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        _listener.Stop();
        lock (_gate)
            CutAll();
        await _accepting;
        _stopping.Dispose();
    }

    private static TaskCompletionSource Opened()
    {
        var open = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        open.SetResult();
        return open;
    }

    private async Task AcceptAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                _ = ServeAsync(await _listener.AcceptSocketAsync(_stopping.Token));
            }
            catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException)
            {
                // The proxy is disposed, or the client has disconnected.
            }
        }
    }

    private async Task ServeAsync(Socket client)
    {
        var target = Balance?.Invoke() ?? _target;
        var server = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            if (!TryEnter(client, server))
                return;
            client.NoDelay = true;
            await Task.Delay(ConnectDelay, _stopping.Token);
            await WaitUntilOpenForRequestsAsync();
            await server.ConnectAsync(target, _stopping.Token);
            var there = ForwardAsync(client, server, WaitUntilOpenForRequestsAsync, isFromClient: true);
            var back = ForwardAsync(server, client, WaitUntilOpenForAnswersAsync, isFromClient: false);
            await Task.WhenAny(there, back);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // One side has disconnected; the other is closed below.
        }
        finally
        {
            Leave(client, server);
        }
    }

    private async Task ForwardAsync(Socket from, Socket to, Func<Task> waitUntilOpen, bool isFromClient)
    {
        // A link with a delay carries many chunks at a time.
        var chunks = Channel.CreateBounded<Chunk>(Delay > TimeSpan.Zero ? MaxDelayedChunks : 1);
        _ = ReceiveAsync(from, chunks.Writer);
        try
        {
            await foreach (var (data, receivedAt) in chunks.Reader.ReadAllAsync(_stopping.Token))
            {
                while (Delay - Stopwatch.GetElapsedTime(receivedAt) is var left && left > TimeSpan.Zero)
                    await Task.Delay((int)Math.Ceiling(left.TotalMilliseconds), _stopping.Token);
                if (BytesPerSecond > 0)
                    await Task.Delay(TimeSpan.FromSeconds((double)data.Length / BytesPerSecond), _stopping.Token);
                await waitUntilOpen();
                int sent = 0;
                if (isFromClient && _findSilence?.Invoke(data) is >= 0 and var position)
                {
                    _findSilence = null;
                    while (sent < position)
                        sent += await to.SendAsync(data.AsMemory(sent..position), _stopping.Token);
                    Silence();
                    await waitUntilOpen();
                }
                while (sent < data.Length)
                    sent += await to.SendAsync(data.AsMemory(sent), _stopping.Token);
            }
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // One side has disconnected.
        }
        chunks.Writer.TryComplete();
    }

    // The end of the stream is an empty chunk, so that it is delayed and held back like data.
    private async Task ReceiveAsync(Socket from, ChannelWriter<Chunk> chunks)
    {
        byte[] buffer = new byte[64 * 1024];
        try
        {
            for (int received = -1; received != 0;)
            {
                received = await from.ReceiveAsync(buffer, _stopping.Token);
                await chunks.WriteAsync(new Chunk(buffer[..received], Stopwatch.GetTimestamp()), _stopping.Token);
            }
        }
        catch (Exception e) when (
            e is SocketException or OperationCanceledException or ObjectDisposedException or ChannelClosedException)
        {
            // One side has disconnected.
        }
        chunks.TryComplete();
    }

    private Task WaitUntilOpenForRequestsAsync()
    {
        lock (_gate)
            return _openForRequests.Task.WaitAsync(_stopping.Token);
    }

    private Task WaitUntilOpenForAnswersAsync()
    {
        lock (_gate)
            return _openForAnswers.Task.WaitAsync(_stopping.Token);
    }

    private bool TryEnter(Socket client, Socket server)
    {
        lock (_gate)
        {
            _sockets.Add(client);
            _sockets.Add(server);
            return !_refuses && !_stopping.IsCancellationRequested;
        }
    }

    private void Leave(Socket client, Socket server)
    {
        lock (_gate)
        {
            _sockets.Remove(client);
            _sockets.Remove(server);
        }
        client.Dispose();
        server.Dispose();
    }

    // A linger time of zero sends a reset.
    private void CutAll()
    {
        foreach (var socket in _sockets)
        {
            socket.LingerState = new LingerOption(true, 0);
            socket.Dispose();
        }
        _sockets.Clear();
    }

    private readonly record struct Chunk(byte[] Data, long ReceivedAt);
}

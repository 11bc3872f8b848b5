using System.Buffers;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Orleans;
using Orleans.Runtime;

namespace Coordination.Client;

/// <summary>A connection that sends its bytes as calls to a grain. One more call is always pending, and returns what the server
/// sends later. During a large response, there are several.</summary>
internal sealed class GrainConnection : ITransportConnection
{
    // Several calls hide the latency. With more, each would contain fewer requests.
    private const int MaxConcurrentCalls = 4;

    // On a narrow link, further calls would only wait behind each other until their timeout.
    private static readonly TimeSpan s_maxRoundTrip = TimeSpan.FromMilliseconds(500);
    // The response to a send may never come if its silo has died.
    private static readonly TimeSpan s_maxWaitForLastBytes = TimeSpan.FromSeconds(1);

    private readonly IConnectionGrain _grain;
    private readonly CancellationTokenSource _closing = new();
    private readonly ChunkOrder _order = new();
    private readonly SemaphoreSlim _calls = new(MaxConcurrentCalls);
    private readonly Pipe _input = new(new PipeOptions(
        readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.ThreadPool, useSynchronizationContext: false));
    private Exception? _failure;
    private long _lastNumber;
    private long _lastReceive;
    // The sends whose responses have not been delivered.
    private int _pendingSends;
    // Changed under the lock of _order.
    private int _receivers = 1;
    private bool _isDelivering;
    private bool _isClosed;
    private bool _isReceiving;
    private bool _isClosedByServer;
    private bool _hasSentClose;

    internal GrainConnection(IConnectionGrain grain) => _grain = grain;

    /// <inheritdoc/>
    public PipeReader Input => _input.Reader;

    /// <inheritdoc/>
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        while (bytes.Length > 0)
        {
            await _calls.WaitAsync(cancellationToken).ConfigureAwait(false);
            if (Volatile.Read(ref _isClosed))
                throw new IOException("the connection is closed", _failure);
            int length = Math.Min(bytes.Length, ConnectionChunk.MostBytes);
            _ = SendAsync(new ConnectionChunk(++_lastNumber, bytes[..length].ToArray()));
            bytes = bytes[length..];
        }
    }

    /// <inheritdoc/>
    public void Close()
    {
        TryClose(null);
        // A server that does not receive this call notices that no call is pending any more.
        if (_lastNumber > 0 && !_isClosedByServer && !Interlocked.Exchange(ref _hasSentClose, true))
            _ = CloseGrainAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Close();
        await _input.Reader.CompleteAsync().ConfigureAwait(false);
    }

    private async Task SendAsync(ConnectionChunk chunk)
    {
        Interlocked.Increment(ref _pendingSends);
        try
        {
            var response = await _grain.SendAsync(chunk).ConfigureAwait(false);
            _calls.Release();
            // The grain accepts this call only after the first chunk.
            if (!Interlocked.Exchange(ref _isReceiving, true))
                _ = ReceiveAllAsync();
            await DeliverAsync(response).ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            TryClose(exception);
        }
        finally
        {
            Interlocked.Decrement(ref _pendingSends);
        }
    }

    private async Task ReceiveAllAsync()
    {
        try
        {
            while (!Volatile.Read(ref _isClosed))
            {
                long began = Stopwatch.GetTimestamp();
                var chunk = await _grain.ReceiveAsync(Interlocked.Increment(ref _lastReceive)).ConfigureAwait(false);
                // This can overtake the last bytes, which another call then brings.
                if (chunk == ConnectionChunk.Gone && AdjustReceivers(isBulk: false) < 0)
                    return;
                // A send can bring them, too, as with a rejected login. It then closes the connection during this wait.
                if (chunk == ConnectionChunk.Gone && Volatile.Read(ref _pendingSends) > 0)
                    await Task.Delay(s_maxWaitForLastBytes, _closing.Token).ConfigureAwait(false);
                bool isBulk =
                    chunk.Bytes?.Length >= ConnectionChunk.MostBytes / 4 && Stopwatch.GetElapsedTime(began) < s_maxRoundTrip;
                await DeliverAsync(chunk).ConfigureAwait(false);
                int change = AdjustReceivers(isBulk);
                if (change < 0)
                    return;
                if (change > 0)
                    _ = ReceiveAllAsync();
            }
        }
        catch (Exception exception)
        {
            TryClose(exception);
        }
    }

    // Returns 1 for another receiver, and -1 to end the caller. Receivers also end while chunks wait for an earlier one or for the
    // reader, so that none gets too far ahead.
    private int AdjustReceivers(bool isBulk)
    {
        lock (_order)
        {
            int wanted = _receivers + (isBulk && _order.Count < ChunkOrder.MaxReceivers / 2 ? 1 : -1);
            int change = Math.Clamp(wanted, 1, ChunkOrder.MaxReceivers) - _receivers;
            _receivers += change;
            return change;
        }
    }

    private async Task CloseGrainAsync()
    {
        try
        {
            await _grain.CloseAsync().ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The silo has stopped, and the connection with it.
        }
    }

    // Responses arrive on several threads. One of them at a time writes to the pipe.
    private async ValueTask DeliverAsync(ConnectionChunk chunk)
    {
        if (chunk is { Number: 0, IsLast: false } || !TryBeginDelivery(chunk))
            return;
        while (TryTakeNext(out var next))
        {
            if (next.Bytes is { } bytes)
                _input.Writer.Write(bytes);
            if (next.IsLast)
                CloseByServer();
            else
                await _input.Writer.FlushAsync().ConfigureAwait(false);
        }
    }

    private void CloseByServer()
    {
        _isClosedByServer = true;
        TryClose(null);
    }

    private bool TryBeginDelivery(ConnectionChunk chunk)
    {
        if (chunk.Number == 0)
            throw new IOException("the grain does not know the connection: its silo stopped, or the connection timed out");
        lock (_order)
        {
            if (!_order.TryAdd(chunk))
                throw new IOException($"chunk {chunk.Number} arrived, but earlier ones are missing");
            if (_isDelivering || _isClosed || !_order.HasNext)
                return false;
            return _isDelivering = true;
        }
    }

    private bool TryTakeNext([NotNullWhen(true)] out ConnectionChunk? chunk)
    {
        lock (_order)
        {
            chunk = null;
            if (!_isClosed && _order.TryTake(out chunk))
                return true;
            _isDelivering = false;
            if (!_isClosed)
                return false;
        }
        _input.Writer.Complete(_failure);
        return false;
    }

    private void TryClose(Exception? failure)
    {
        bool isDelivering;
        lock (_order)
        {
            if (_isClosed)
                return;
            _failure = failure;
            Volatile.Write(ref _isClosed, true);
            isDelivering = _isDelivering;
        }
        _closing.Cancel();
        // The thread that writes to the pipe completes it.
        if (!isDelivering)
            _input.Writer.Complete(failure);
    }
}

/// <summary>Connects through grains. Each connection has a grain of its own, on any silo.</summary>
internal sealed class GrainTransport(Func<Guid, IConnectionGrain> grains) : IClusterTransport
{
    public string Name => "grains";

    /// <summary>The Orleans client or silo that the connections depend on.</summary>
    public IGrainFactory? Factory { get; init; }

    // An attachment that is sent to a frozen silo would use up the rest of the session's timeout. Only one is sent, because a late
    // one would take the session away again.
    public async Task<ITransportConnection> ConnectAsync(CancellationToken cancellationToken) =>
        new GrainConnection(await Hedging.FirstAsync(ProbeAsync, cancellationToken).ConfigureAwait(false));

    public bool IsTransient(Exception failure) => failure is OrleansException or TimeoutException;

    private async Task<IConnectionGrain> ProbeAsync()
    {
        var grain = grains(Guid.NewGuid());
        await grain.ReceiveAsync(0).ConfigureAwait(false);
        return grain;
    }
}

using Coordination.Server.Cluster;
using Coordination.Server.Memory;
using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Terms;

/// <summary>Delivers a message to <see cref="GrainEndpoint.AnswerAsync"/> on the silo of the log grain.</summary>
/// <remarks>A call can fail with any exception, get lost, arrive twice, or overtake others.</remarks>
internal delegate Task<byte[]?> LogGrainCall(byte[] message);

/// <summary>A silo's calls of the log grain: it sends requests, and polls for committed rows.</summary>
internal sealed partial class GrainCaller(
    LogGrainCall call, MessageSealer sealer, ClusterView cluster, MemoryLimits limits, TimeProvider time,
    ILogger<GrainCaller> logger)
{
    // So that a poll waits at the grain while the replies to others are on their way.
    private const int Polls = 3;

    private static readonly TimeSpan _callTimeout = RowFeeds.MaxWait + TimeSpan.FromSeconds(2);
    private static readonly TimeSpan _retryDelay = TimeSpan.FromMilliseconds(500);
    // Calls also fail for a few seconds whenever the grain moves, or Orleans starts.
    private static readonly TimeSpan _warnAfter = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly PriorityQueue<LogRow, long> _received = new();
    private long _receivedBytes;
    // The incarnation of the silo that has last answered a poll; empty if a poll of it has failed since.
    private Guid _host;
    private Guid _refusedTerm;
    private long _acceptedAt;
    private volatile string _lastFailure = "no call has been answered yet";
    // When the first poll after the last answered one has failed, and whether that was logged.
    private long? _failingSince;
    private bool _hasWarned;

    /// <summary>Raised with the last zxid of received rows, or with 0 after a failed call. A handler must not block.</summary>
    public event Action<long>? Changed;

    public bool IsConnected
    {
        get
        {
            lock (_lock)
                return _host != Guid.Empty;
        }
    }

    /// <summary>The time since a writer last accepted requests or a probe.</summary>
    public TimeSpan WriterSilence => time.GetElapsedTime(Volatile.Read(ref _acceptedAt));

    /// <summary>Why the last failed call has failed.</summary>
    public string LastFailure => _lastFailure;

    /// <summary>Whether the cluster has a silo on which the grain stays.</summary>
    public bool HasParticipant => cluster.Silos.Any(static silo => silo.Entry.Role == SiloRole.Participant);

    /// <summary>Returns the silo of the grain; null while none answers.</summary>
    public SiloRecord? FindHost()
    {
        lock (_lock)
            return cluster.Silos.FirstOrDefault(silo => silo.Identity == _host);
    }

    /// <summary>Whether a call with requests of a term has failed, or has reached an activation that does not write it.</summary>
    public bool IsRefused(Guid term)
    {
        lock (_lock)
            return _refusedTerm == term;
    }

    /// <summary>Polls until it is cancelled. That also activates the grain.</summary>
    public Task RunAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(Enumerable.Range(0, Polls).Select(_ => KeepPollingAsync(cancellationToken)));

    /// <param name="requests">A <see cref="Forwarding.ForwardMessage"/>, or nothing to find out whether it would be
    /// refused.</param>
    public void Send(Guid term, byte[] requests) => _ = SendAsync(term, requests);

    /// <summary>Takes the received row after a position, and drops earlier ones. The caller checks it against the chain.</summary>
    public LogRow? TakeAfter(long position)
    {
        lock (_lock)
        {
            while (_received.TryPeek(out var row, out _) && row.Position <= position + 1)
            {
                _received.Dequeue();
                _receivedBytes -= row.Body.Length;
                if (row.Position > position)
                    return row;
            }
            return null;
        }
    }

    private async Task SendAsync(Guid term, byte[] requests)
    {
        // The timeout ends the wait.
        var (reply, _) = await CallAsync(MessageKind.Requests, [.. term.ToByteArray(), .. requests], CancellationToken.None);
        if (reply is { IsAccepted: true })
        {
            Volatile.Write(ref _acceptedAt, time.GetTimestamp());
            return;
        }
        lock (_lock)
            _refusedTerm = term;
        Changed?.Invoke(0);
    }

    private async Task KeepPollingAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (!cancellationToken.IsCancellationRequested)
            {
                if (cluster.Silos.Count < 2 || !HasParticipant || !await TryPollAsync(cancellationToken))
                    await Task.Delay(_retryDelay, time, cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The silo stops.
        }
    }

    // Returns whether the next poll follows at once.
    private async Task<bool> TryPollAsync(CancellationToken cancellationToken)
    {
        Guid asked;
        lock (_lock)
            asked = _host;
        var (reply, sender) = await CallAsync(MessageKind.Poll, asked.ToByteArray(), cancellationToken);
        lock (_lock)
        {
            // A poll of a dead silo can fail long after another one has answered.
            if (_host == asked || _host == Guid.Empty)
                _host = sender;
            foreach (var row in reply?.Rows ?? [])
                Keep(row);
            if (!cancellationToken.IsCancellationRequested)
                WarnOfLastingFailure();
        }
        if (reply is null or { Rows.Count: > 0 })
            Changed?.Invoke(reply?.Rows[^1].LastZxid ?? 0);
        return reply is not null && (reply.IsAccepted || asked == Guid.Empty);
    }

    private void WarnOfLastingFailure()
    {
        if (_host != Guid.Empty)
        {
            _failingSince = null;
            _hasWarned = false;
            return;
        }
        _failingSince ??= time.GetTimestamp();
        if (_hasWarned || time.GetElapsedTime(_failingSince.Value) < _warnAfter)
            return;
        _hasWarned = true;
        LogUnreachable(_lastFailure);
    }

    private void Keep(LogRow row)
    {
        // The silo does not take rows now. It reads them from the database.
        if (_receivedBytes >= limits.Log / 2)
        {
            _received.Clear();
            _receivedBytes = 0;
        }
        _received.Enqueue(row, row.Position);
        _receivedBytes += row.Body.Length;
    }

    /// <returns>The default value if the call has failed, or its reply is not authentic.</returns>
    private async Task<(GrainReply? Reply, Guid Sender)> CallAsync(
        MessageKind kind, byte[] content, CancellationToken cancellationToken)
    {
        try
        {
            byte[] message = sealer.Seal(kind, content, out var sent);
            byte[]? response = await call(message).WaitAsync(_callTimeout, time, cancellationToken);
            if (response is null)
                return Fail("the grain's silo lacks --forward-writes, or has the key of another database");
            if (sealer.Open(response, out var id) is not { } opened)
                return Fail("its reply is not authentic");
            var reply = id.Kind == MessageKind.Reply ? GrainReply.Decode(opened) : null;
            return reply is not null && reply.Call == sent ? (reply, id.Sender) : Fail("its reply belongs to another call");
        }
        catch (TimeoutException)
        {
            return Fail($"it has not answered within {_callTimeout.TotalSeconds:0.#} s");
        }
        catch (Exception e)
        {
            // Whatever the cause is, the silo then takes turns with the others.
            return Fail($"{e.GetType().Name}: {LogText.Of(e.Message)}");
        }
    }

    private (GrainReply? Reply, Guid Sender) Fail(string cause)
    {
        _lastFailure = cause;
        return default;
    }

    [LoggerMessage(
        Level = LogLevel.Warning, Message = "Cannot reach the log grain, so this silo takes turns with the others: {Cause}")]
    private partial void LogUnreachable(string cause);
}

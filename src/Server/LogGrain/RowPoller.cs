using Coordination.Server.Cluster;
using Coordination.Server.Memory;
using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.LogGrain;

/// <summary>Keeps polls waiting at the log grain, which answers them with rows.</summary>
internal sealed partial class RowPoller(
    GrainCaller caller, ICommitWait commits, ClusterView cluster, MemoryLimits limits, TimeProvider time, ILogger<RowPoller> logger)
{
    /// <summary>Follows the id of the host in a poll that asks for early rows.</summary>
    public const byte EarlyRowsFlag = 1;

    // So that a poll waits at the grain while the replies to others are on their way.
    private const int Polls = 3;

    private static readonly TimeSpan _retryDelay = TimeSpan.FromMilliseconds(500);
    // Calls also fail for a few seconds whenever the grain moves, or Orleans starts.
    private static readonly TimeSpan _warnAfter = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan _earlyRowsPause = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    // The incarnation of the silo that has last answered a poll; empty if a poll of it has failed since.
    private Guid _host;
    // When the first poll after the last answered one has failed, and whether that was logged.
    private long? _failingSince;
    private bool _hasWarned;
    private long? _earlyRowsPausedAt;

    /// <summary>Raised with a committed zxid when rows are received, or with 0 after a failed poll. A handler must not
    /// block.</summary>
    public event Action<long>? Changed;

    public ReceivedRows Received { get; } = new(limits.Log / 2);

    public bool IsConnected
    {
        get
        {
            lock (_lock)
                return _host != Guid.Empty;
        }
    }

    /// <inheritdoc cref="GrainCaller.LastFailure"/>
    public string LastFailure => caller.LastFailure;

    /// <summary>Whether the cluster has a silo on which the grain stays.</summary>
    public bool HasParticipant => cluster.Silos.Any(static silo => silo.Entry.Role == SiloRole.Participant);

    /// <summary>Returns the silo of the grain; null while none answers.</summary>
    public SiloRecord? FindHost()
    {
        lock (_lock)
            return cluster.Silos.FirstOrDefault(silo => silo.Identity == _host);
    }

    /// <summary>Polls until it is cancelled. That also activates the grain.</summary>
    public Task RunAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(Enumerable.Range(0, Polls).Select(_ => KeepPollingAsync(cancellationToken)));

    /// <summary>Asks only for committed rows for a while.</summary>
    public void PauseEarlyRows()
    {
        lock (_lock)
            _earlyRowsPausedAt = time.GetTimestamp();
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
        bool acceptsEarlyRows;
        lock (_lock)
        {
            asked = _host;
            acceptsEarlyRows = _earlyRowsPausedAt is not { } paused || time.GetElapsedTime(paused) >= _earlyRowsPause;
        }
        acceptsEarlyRows &= commits.IsFasterThanWriter;
        byte[] flags = acceptsEarlyRows ? [EarlyRowsFlag] : [];
        var (reply, sender) = await caller.CallAsync(MessageKind.Poll, asked, flags, cancellationToken);
        lock (_lock)
        {
            // A poll of a dead silo can fail long after another one has answered.
            if (_host == asked || _host == Guid.Empty)
                _host = sender;
            if (!cancellationToken.IsCancellationRequested)
                WarnOfLastingFailure();
        }
        if (reply is null)
        {
            Changed?.Invoke(0);
            return false;
        }
        if (reply.Rows.Count > 0)
            Receive(reply);
        return reply.IsAccepted || asked == Guid.Empty;
    }

    private void Receive(GrainReply reply)
    {
        bool areEarly = reply.Kind == ReplyKind.Early;
        foreach (var row in reply.Rows)
            Received.Add(row, areEarly);
        // The writer begins an append only after the commit of the previous one.
        Changed?.Invoke(areEarly ? reply.Rows[0].FirstZxid - 1 : reply.Rows[^1].LastZxid);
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
        LogUnreachable(LastFailure);
    }

    [LoggerMessage(
        Level = LogLevel.Warning, Message = "Cannot reach the log grain, so this silo takes turns with the others: {Cause}")]
    private partial void LogUnreachable(string cause);
}

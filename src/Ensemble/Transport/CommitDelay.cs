using Coordination.Consensus.Messages;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Turns;

namespace Coordination.Ensemble.Transport;

/// <summary>Decides whether the leader's notice of a commit can wait for its next message to the same member.</summary>
/// <remarks>That saves a third of the packets while rows follow each other closely. A member whose silo writes needs each notice at
/// once. All connections to a member share one instance: servers that dial each other at the same time keep two connections, and
/// the member's requests can arrive on another one than that on which this server sends. Thread-safe.</remarks>
internal sealed class CommitDelay(TimeProvider time)
{
    /// <summary>How long a notice waits if no message follows.</summary>
    public static readonly TimeSpan Max = TimeSpan.FromMilliseconds(4);

    private const int MinCloseRows = 16;

    private static readonly TimeSpan _maxInterval = TimeSpan.FromMilliseconds(2);

    private static readonly TimeSpan _maxWriteInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private long _lastRow;
    private long? _lastForward;
    // The messages with rows since the last pause, or since the member's last request to append.
    private int _closeRows;

    public void Received(Message message)
    {
        if (message is not (ForwardRequest or ProposalRequest or TurnRequest))
            return;
        lock (_lock)
        {
            _closeRows = 0;
            if (message is ForwardRequest)
                _lastForward = time.GetTimestamp();
        }
    }

    /// <summary>Whether a message is worth its packet. Only a member whose clients write gains by committing rows itself.</summary>
    public bool IsNeeded(Message? message)
    {
        if (message is not FlushReport)
            return true;
        lock (_lock)
            return _lastForward is { } last && time.GetElapsedTime(last) < _maxWriteInterval;
    }

    /// <summary>Records a message to the member.</summary>
    public bool CanWait(Message? message)
    {
        if (message is not AppendRequest request)
            return false;
        lock (_lock)
        {
            if (request.Entries.Count == 0)
                return _closeRows == MinCloseRows;
            long now = time.GetTimestamp();
            _closeRows = time.GetElapsedTime(_lastRow, now) <= _maxInterval ? Math.Min(_closeRows + 1, MinCloseRows) : 0;
            _lastRow = now;
            return false;
        }
    }
}

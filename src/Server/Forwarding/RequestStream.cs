using Coordination.Storage;

namespace Coordination.Server.Forwarding;

/// <summary>The undecided requests of this silo. It numbers them, and sends them to the leader without waiting for
/// responses.</summary>
internal sealed class RequestStream(Guid silo, ILeaderLink link, ForwardingRules rules, TimeProvider time)
{
    private const int MaxMessageBytes = 64 << 10;

    // Messages are lost only with their connection. So this is a last resort, and doubles for slow disks and links.
    private static readonly TimeSpan _firstRepeat = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan _lastRepeat = TimeSpan.FromMilliseconds(1600);

    // The requests that have a number in this term, and those after them.
    private readonly Queue<ForwardedWrite> _sent = [];
    private Queue<ForwardedWrite> _unsent = [];
    private long _term;
    private long _firstNumber;
    private long _sentBytes;
    private LeaderRoute? _route;
    private long _quietSince;
    private TimeSpan _repeatAfter = _firstRepeat;
    private bool _hasAdvanced;

    public int Count => _sent.Count + _unsent.Count;

    public IEnumerable<ForwardedWrite> Writes => _sent.Concat(_unsent);

    public void Add(ForwardedWrite write) => _unsent.Enqueue(write);

    /// <summary>Continues in a later term, in which the undecided requests get new numbers.</summary>
    public void Enter(long term)
    {
        if (term <= _term)
            return;
        _unsent = new Queue<ForwardedWrite>(rules.Requeue(_sent, _unsent));
        _sent.Clear();
        (_term, _firstNumber, _sentBytes) = (term, 0, 0);
    }

    /// <summary>Removes the request that a committed row decides.</summary>
    /// <exception cref="InvalidOperationException">It is not the first undecided one.</exception>
    public ForwardedWrite Take(long number)
    {
        if (number != _firstNumber || !_sent.TryDequeue(out var write))
            throw new InvalidOperationException($"it decides request {number} of this silo, which waits for {_firstNumber}");
        _firstNumber++;
        _sentBytes -= write.Encoded.Length;
        _hasAdvanced = true;
        return write;
    }

    /// <summary>Removes the withdrawn requests that have no number.</summary>
    public List<ForwardedWrite> TakeWithdrawn()
    {
        var (withdrawn, kept) = (new List<ForwardedWrite>(), new Queue<ForwardedWrite>());
        foreach (var write in _unsent)
        {
            if (rules.IsWithdrawn(write))
                withdrawn.Add(write);
            else
                kept.Enqueue(write);
        }
        _unsent = kept;
        return withdrawn;
    }

    /// <summary>Sends the requests that may have been lost, and then new ones.</summary>
    /// <param name="now">The time for <see cref="ForwardedWrite.SentAt"/>.</param>
    public void Send(LeaderRoute? route, WriteSettings settings, long now)
    {
        if (route?.Term != _term)
            return;
        if (_hasAdvanced || _sent.Count == 0 || route != _route)
            (_hasAdvanced, _quietSince, _repeatAfter) = (false, time.GetTimestamp(), _firstRepeat);
        bool isOverdue = _sent.Count > 0 && time.GetElapsedTime(_quietSince) >= _repeatAfter;
        if (isOverdue)
            (_quietSince, _repeatAfter) = (time.GetTimestamp(), _repeatAfter < _lastRepeat ? _repeatAfter * 2 : _lastRepeat);
        // Even without requests, so that a new leader knows to which server it can hand over.
        if (isOverdue || route != _route)
            Send(_firstNumber, _sent, settings);
        _route = route;

        long number = _firstNumber + _sent.Count;
        List<ForwardedWrite>? added = null;
        while (rules.CanSend(_sent.Count, _sentBytes) && _unsent.TryDequeue(out var write))
        {
            if (write.SentAt == 0)
                write.SentAt = now;
            _sent.Enqueue(write);
            _sentBytes += write.Encoded.Length;
            (added ??= []).Add(write);
        }
        if (added is not null)
            Send(number, added, settings);
    }

    private void Send(long firstNumber, IEnumerable<ForwardedWrite> writes, WriteSettings settings)
    {
        var message = new ForwardMessage(silo, firstNumber, settings, []);
        long bytes = 0;
        foreach (var write in writes)
        {
            if (bytes >= MaxMessageBytes)
            {
                link.Forward(_term, message.Encode());
                (message, bytes) = (new ForwardMessage(silo, message.FirstNumber + message.Requests.Count, settings, []), 0);
            }
            message.Requests.Add(rules.IsWithdrawn(write) ? default(ReadOnlyMemory<byte>) : write.Encoded);
            bytes += write.Encoded.Length;
        }
        link.Forward(_term, message.Encode());
    }
}

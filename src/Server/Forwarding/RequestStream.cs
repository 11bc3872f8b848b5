using Coordination.Storage;

namespace Coordination.Server.Forwarding;

/// <summary>The undecided requests of this silo. It numbers them, and sends them to the leader without waiting for
/// responses.</summary>
internal sealed class RequestStream(Guid silo, IRequestLink link, ForwardingRules rules)
{
    private const int MaxMessageBytes = 64 << 10;
    // Every later write of the ensemble waits behind the large requests that are sent, and the pings of its client wait behind it.
    // On a narrow link, several megabytes would take longer than clients wait.
    private const int MaxSentLargeBytes = 1 << 20;

    // Messages are lost only with their connection or the leader's silo. So this is a last resort, and doubles for slow disks and
    // links. More than one message takes longer to validate and flush, and costs more to repeat, so it begins with the last value.
    private static readonly TimeSpan _firstRepeat = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan _lastRepeat = TimeSpan.FromMilliseconds(1600);

    // The requests that have a number in _term. Invariant: the numbers are consecutive from _firstNumber on, and a request keeps
    // its number until a row decides it or the term ends. So the leader recognizes a repeated request.
    private readonly Queue<ForwardedWrite> _sent = [];
    // The requests without a number. Invariant: each follows all requests of its session in _sent.
    private Queue<ForwardedWrite> _unsent = [];
    // Invariant: it never decreases, and the silo has applied all rows of earlier terms. So no leader of an earlier term can still
    // decide a request of this stream.
    private long _term;
    // Invariant: the applied rows of _term have decided exactly the requests with lower numbers.
    private long _firstNumber;
    private long _sentBytes;
    private long _sentLargeBytes;
    private LeaderRoute? _route;
    // The time since the last decision or repetition.
    private TimeSpan _quiet;
    private TimeSpan _repeatAfter = _firstRepeat;
    private bool _hasAdvanced;

    public int Count => _sent.Count + _unsent.Count;

    public IEnumerable<ForwardedWrite> Writes => _sent.Concat(_unsent);

    private bool CanSend => rules.CanSend(_sent.Count, _sentBytes);

    public void Add(ForwardedWrite write) => _unsent.Enqueue(write);

    public void Wait(TimeSpan time) => _quiet += time;

    /// <summary>Continues in a later term, in which the undecided requests get new numbers.</summary>
    public void Enter(long term)
    {
        if (term <= _term)
            return;
        _unsent = new Queue<ForwardedWrite>(rules.Requeue(_sent, _unsent));
        _sent.Clear();
        (_term, _firstNumber, _sentBytes, _sentLargeBytes) = (term, 0, 0, 0);
    }

    /// <summary>Removes the request that a committed row decides.</summary>
    /// <exception cref="InvalidOperationException">It is not the first undecided one.</exception>
    public ForwardedWrite Take(long number)
    {
        if (number != _firstNumber || !_sent.TryDequeue(out var write))
            throw new InvalidOperationException($"it decides request {number} of this silo, which waits for {_firstNumber}");
        _firstNumber++;
        _sentBytes -= write.Encoded.Length;
        _sentLargeBytes -= IsLarge(write) ? write.Encoded.Length : 0;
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
            (_hasAdvanced, _quiet, _repeatAfter) = (false, TimeSpan.Zero, _firstRepeat);
        bool isOverdue = _sent.Count > 0 && _quiet >= (_sentBytes > MaxMessageBytes ? _lastRepeat : _repeatAfter);
        if (isOverdue)
            (_quiet, _repeatAfter) = (TimeSpan.Zero, _repeatAfter < _lastRepeat ? _repeatAfter * 2 : _lastRepeat);
        // Even without requests, so that a new leader knows to which server it can hand over.
        if (isOverdue || route != _route)
            Send(_firstNumber, _sent, settings);
        _route = route;

        long number = _firstNumber + _sent.Count;
        List<ForwardedWrite>? added = null;
        while (CanSend && _unsent.TryPeek(out var next) && !(IsLarge(next) && _sentLargeBytes >= MaxSentLargeBytes))
            (added ??= []).Add(Number(_unsent.Dequeue(), now));
        if (CanSend && _unsent.Count > 1)
            Overtake(added ??= [], now);
        if (added is { Count: > 0 })
            Send(number, added, settings);
    }

    private static bool IsLarge(ForwardedWrite write) => write.Encoded.Length > MaxMessageBytes;

    // Small requests of other sessions pass a large one that waits. No order is promised between sessions before a response. A
    // request that is not from a connection can attach or close any session, so it neither passes nor is passed.
    private void Overtake(List<ForwardedWrite> added, long now)
    {
        var waiting = new HashSet<long>();
        bool isBlocked = false;
        for (int left = _unsent.Count; left > 0; left--)
        {
            var write = _unsent.Dequeue();
            long session = write.Request.Caller.SessionId;
            isBlocked |= session == 0 || write.Request.Cxid is null || !CanSend;
            if (isBlocked || IsLarge(write) || waiting.Contains(session))
            {
                waiting.Add(session);
                _unsent.Enqueue(write);
            }
            else
            {
                added.Add(Number(write, now));
            }
        }
    }

    private ForwardedWrite Number(ForwardedWrite write, long now)
    {
        if (write.SentAt == 0)
            write.SentAt = now;
        _sent.Enqueue(write);
        _sentBytes += write.Encoded.Length;
        _sentLargeBytes += IsLarge(write) ? write.Encoded.Length : 0;
        return write;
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
            message.Requests.Add(rules.IsWithdrawn(write) ? default : write.Encoded.Memory);
            bytes += write.Encoded.Length;
        }
        link.Forward(_term, message.Encode());
    }
}

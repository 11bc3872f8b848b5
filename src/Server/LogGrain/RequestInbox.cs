using Coordination.Server.Forwarding;

namespace Coordination.Server.LogGrain;

/// <summary>The forwarded requests of one term that its writer has not taken. Calls can overtake each other, so it restores the
/// order of each silo's messages.</summary>
/// <param name="wake">Called when there are messages to take. It must not block.</param>
/// <param name="maxBytes">Silos limit what they send, but repeat it while the writer waits for the database. They also repeat a
/// message that is dropped.</param>
internal sealed class RequestInbox(Guid term, Action wake, long maxBytes)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<Guid, Sender> _senders = [];
    private List<ReadOnlyMemory<byte>> _ready = [];
    private long _bytes;
    private int _readyRequests;

    public Guid Term => term;

    /// <summary>The number of new requests in the messages that <see cref="Take"/> would return.</summary>
    public int ReadyRequests => Volatile.Read(ref _readyRequests);

    /// <param name="encoded">A <see cref="ForwardMessage"/>.</param>
    /// <exception cref="Protocol.MalformedRecordException">The message is malformed.</exception>
    public void Add(ReadOnlyMemory<byte> encoded)
    {
        var message = ForwardMessage.Decode(encoded);
        lock (_lock)
        {
            if (!_senders.TryGetValue(message.Silo, out var sender))
                _senders[message.Silo] = sender = new Sender();
            // Messages after a gap can fill the inbox. They leave it only after the message that closes the gap.
            bool closesGap = _ready.Count == 0 && message.FirstNumber <= sender.Next;
            if (_bytes >= maxBytes && !closesGap)
                return;
            _bytes += encoded.Length;
            sender.Early.Enqueue((encoded, message.FirstNumber + message.Requests.Count), message.FirstNumber);
            while (sender.Early.TryPeek(out var next, out long first) && first <= sender.Next)
            {
                sender.Early.Dequeue();
                if (next.End > sender.Next)
                    _ready.Add(next.Encoded);
                else
                    _bytes -= next.Encoded.Length;
                _readyRequests += (int)Math.Max(0, next.End - sender.Next);
                sender.Next = Math.Max(sender.Next, next.End);
            }
        }
        wake();
    }

    public IReadOnlyList<ReadOnlyMemory<byte>> Take()
    {
        lock (_lock)
        {
            if (_ready.Count == 0)
                return [];
            (var taken, _ready) = (_ready, []);
            _readyRequests = 0;
            _bytes -= taken.Sum(static message => (long)message.Length);
            return taken;
        }
    }

    private sealed class Sender
    {
        /// <summary>The first number that no message in order has had.</summary>
        public long Next { get; set; }

        /// <summary>The messages after a gap, with the number after their last request, by their first.</summary>
        public PriorityQueue<(ReadOnlyMemory<byte> Encoded, long End), long> Early { get; } = new();
    }
}

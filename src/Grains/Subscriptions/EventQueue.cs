using Coordination.Engine.Watches;

namespace Coordination.Grains.Subscriptions;

/// <summary>Events that wait for a grain or for its observer. It holds only references, so each event counts once in the silo.
/// </summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class EventQueue
{
    private const int MaxBytes = 16 << 20;
    private const int KeptCapacity = 16;

    private readonly Lock _lock = new();
    private Queue<SharedEvent> _events = [];
    private bool _isDropping;

    /// <summary>The memory of the events.</summary>
    public long Bytes { get; private set; }

    /// <summary>The memory of the references.</summary>
    public long OwnBytes => (long)sizeof(long) * _events.Capacity;

    public bool IsFull => Bytes > MaxBytes;

    public void Add(SharedEvent shared)
    {
        lock (_lock)
        {
            if (_isDropping)
                return;
            shared.Hold();
            _events.Enqueue(shared);
            Bytes += shared.Bytes;
        }
    }

    /// <returns>Null if the queue is empty.</returns>
    public SharedEvent? Take()
    {
        lock (_lock)
        {
            if (!_events.TryDequeue(out var shared))
                return null;
            Bytes -= shared.Bytes;
            shared.Release();
            if (_events is { Count: 0, Capacity: > KeptCapacity })
                _events = [];
            return shared;
        }
    }

    /// <summary>Releases the events, and ignores later ones until <see cref="Clear"/>. So none overtakes the report of the gap.
    /// </summary>
    public void Drop()
    {
        lock (_lock)
        {
            Clear();
            _isDropping = true;
        }
    }

    public void Clear()
    {
        lock (_lock)
        {
            foreach (var shared in _events)
                shared.Release();
            _events = [];
            Bytes = 0;
            _isDropping = false;
        }
    }
}

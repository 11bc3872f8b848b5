using Coordination.Server.Memory;
using Orleans.Runtime;

namespace Coordination.Grains.Subscriptions;

/// <summary>Bounds the subscriptions of this silo's grains, and those of each Orleans client among them. Thread-safe.</summary>
/// <remarks>A subscription keeps its grain, so a leak would fill the heap, and the index of all silos. A client may hold as much
/// as remains free. So one client gets half of the room, and still leaves room for the others.
/// <para>A subscription counts as 4 kB, plus 32 bytes for each byte of its path. All subscriptions get two thirds of the clients'
/// memory. The index admits a path of 256 kB, and about 30 MB of paths in total.</para></remarks>
internal sealed class SubscriberShares(MemoryBudget memory) : IDisposable
{
    // An activation with its timer, watch and record. A path is held several times, and is also charged for its room in the index.
    private const int BytesPerSubscription = 4096;
    private const int BytesPerPathByte = 32;
    private const long MaxRoom = 512 << 20;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, long> _held = [];
    // The clients with subscriptions that were reported as unreachable.
    private readonly HashSet<string> _unreachable = [];
    private long _total;
    private bool _isDisposed;

    /// <param name="observer">The observer of the subscription.</param>
    /// <param name="pathLength">The length of its path in bytes.</param>
    /// <param name="isRestored">Whether another activation has accepted it. Rejecting it would end it silently.</param>
    /// <returns>False if its client has no room.</returns>
    public bool TryAdd(GrainId observer, int pathLength, bool isRestored)
    {
        (string client, long cost) = (ClientOf(observer), CostOf(pathLength));
        lock (_lock)
        {
            long held = _held.GetValueOrDefault(client) + cost;
            bool hasRoom = held <= Math.Min(memory.MinLimit, MaxRoom) - _total - cost
                && _total + cost <= memory.Shares.Subscriptions;
            if (!isRestored && !hasRoom)
                return false;
            _held[client] = held;
            Count(cost);
            return true;
        }
    }

    public void Remove(GrainId observer, int pathLength)
    {
        (string client, long cost) = (ClientOf(observer), CostOf(pathLength));
        lock (_lock)
        {
            Count(-cost);
            if ((_held[client] -= cost) > 0)
                return;
            _held.Remove(client);
            _unreachable.Remove(client);
        }
    }

    /// <summary>Notes that the client of an observer does not respond.</summary>
    /// <returns>The client, unless that was known.</returns>
    public string? MarkUnreachable(GrainId observer)
    {
        string client = ClientOf(observer);
        lock (_lock)
            return _held.ContainsKey(client) && _unreachable.Add(client) ? client : null;
    }

    public void MarkReachable(GrainId observer)
    {
        lock (_lock)
            _unreachable.Remove(ClientOf(observer));
    }

    /// <summary>Returns the memory to the budget, which outlives a start of Orleans.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            Count(-_total);
            _isDisposed = true;
        }
    }

    private void Count(long bytes)
    {
        _total += bytes;
        if (!_isDisposed)
            memory.AddUnowned(bytes);
    }

    private static long CostOf(int pathLength) => BytesPerSubscription + ((long)BytesPerPathByte * pathLength);

    // The key of a client's observer is "client+observer". Grains that observe count as one client for each type.
    private static string ClientOf(GrainId observer) =>
        observer.IsClient() ? $"{observer.Key}".Split('+')[0] : $"{observer.Type}";
}

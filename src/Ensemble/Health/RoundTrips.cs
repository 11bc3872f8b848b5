using Coordination.Consensus;

namespace Coordination.Ensemble.Health;

/// <summary>Measures the round trip to each other server with a <see cref="HealthRequest"/>, which waits for no disk.</summary>
/// <remarks>A response does not name its request. So only one is outstanding, and nothing is measured near other
/// requests.</remarks>
internal sealed class RoundTrips(TimeProvider time)
{
    // After this time, a request counts as lost.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(4);

    private readonly Dictionary<MemberId, long> _sent = [];
    private Dictionary<int, TimeSpan> _shortest = [];
    private long? _lastOtherRequest;

    /// <summary>Returns whether to send a request now.</summary>
    public bool TryBegin(MemberId member)
    {
        if (IsRecent(_lastOtherRequest) || (_sent.TryGetValue(member, out long sent) && IsRecent(sent)))
            return false;
        _sent[member] = time.GetTimestamp();
        return true;
    }

    public void End(MemberId member)
    {
        if (!_sent.Remove(member, out long sent))
            return;
        var elapsed = time.GetElapsedTime(sent);
        if (elapsed < _shortest.GetValueOrDefault(member.Server, TimeSpan.MaxValue))
            _shortest[member.Server] = elapsed;
    }

    /// <summary>Reports a request that is not measured.</summary>
    public void Interrupt()
    {
        _lastOtherRequest = time.GetTimestamp();
        _sent.Clear();
    }

    /// <summary>Returns the shortest round trip to each server that has responded since the last call.</summary>
    public Dictionary<int, TimeSpan> Take()
    {
        (var taken, _shortest) = (_shortest, []);
        return taken;
    }

    private bool IsRecent(long? timestamp) => timestamp is { } then && time.GetElapsedTime(then) < _timeout;
}

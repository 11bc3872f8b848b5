using System.Net;

namespace Coordination.WebConsole.Access;

/// <summary>Limits wrong passwords per address and user name. Users behind one proxy do not block each other.</summary>
internal sealed class LoginThrottle
{
    private const int MaxFailures = 10;
    private const int Buckets = 4096;
    private const long WindowMilliseconds = 60_000;

    // A fixed table bounds the memory, and invented names cannot remove the counts of others.
    private readonly (long WindowEnd, int Failures)[] _buckets = new (long, int)[Buckets];

    public bool IsBlocked(IPAddress address, string name)
    {
        lock (_buckets)
            return Current(address, name).Failures >= MaxFailures;
    }

    public void CountFailure(IPAddress address, string name)
    {
        lock (_buckets)
            Current(address, name).Failures++;
    }

    private ref (long WindowEnd, int Failures) Current(IPAddress address, string name)
    {
        ref var bucket = ref _buckets[(uint)HashCode.Combine(address, name) % Buckets];
        long now = Environment.TickCount64;
        if (bucket.Failures == 0 || now >= bucket.WindowEnd)
            bucket = (now + WindowMilliseconds, 0);
        return ref bucket;
    }
}

using System.Net;

namespace Coordination.WebConsole.Access;

/// <summary>Limits wrong passwords per address and user name. Users behind one proxy do not block each other.</summary>
internal sealed class LoginThrottle
{
    private const int MaxFailures = 10;
    private const int Rows = 3;
    private const int Buckets = 4096;
    private const long WindowMilliseconds = 60_000;

    // A fixed table bounds the memory, and invented names cannot remove the counts of others. A login has a bucket in each
    // row, and is blocked only if all are full. With one row, guesses at a name would block one in 4,096 other users, too.
    private readonly (long WindowEnd, int Failures)[] _buckets = new (long, int)[Rows * Buckets];

    public bool IsBlocked(IPAddress address, string name)
    {
        lock (_buckets)
            return Enumerable.Range(0, Rows).All(row => Current(row, address, name).Failures >= MaxFailures);
    }

    public void CountFailure(IPAddress address, string name)
    {
        lock (_buckets)
        {
            for (int row = 0; row < Rows; row++)
                Current(row, address, name).Failures++;
        }
    }

    private ref (long WindowEnd, int Failures) Current(int row, IPAddress address, string name)
    {
        ref var bucket = ref _buckets[(row * Buckets) + ((uint)HashCode.Combine(row, address, name) % Buckets)];
        long now = Environment.TickCount64;
        if (bucket.Failures == 0 || now >= bucket.WindowEnd)
            bucket = (now + WindowMilliseconds, 0);
        return ref bucket;
    }
}

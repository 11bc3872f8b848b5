namespace Coordination.ZooKeeperFrontend;

/// <summary>Limits the bytes of large writes in flight, over all connections: ZooKeeper's <c>largeRequestMaxBytes</c> and
/// <c>largeRequestThreshold</c>.</summary>
internal sealed class LargeRequests(FrontendOptions options)
{
    private long _bytes;

    public bool IsLarge(int bytes) => (uint)bytes > (uint)options.LargeRequestThreshold;

    /// <summary>Counts a large request that is now in flight.</summary>
    /// <returns>False, without counting it, if it exceeds the limit.</returns>
    public bool TryEnter(int bytes)
    {
        if (Interlocked.Add(ref _bytes, bytes) <= options.MaxLargeRequestBytes)
            return true;
        Leave(bytes);
        return false;
    }

    /// <summary>Ends the count of a request that is answered.</summary>
    public void Leave(int bytes) => Interlocked.Add(ref _bytes, -bytes);
}

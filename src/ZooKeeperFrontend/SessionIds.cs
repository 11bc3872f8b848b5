using Coordination.Server.Cluster;

namespace Coordination.ZooKeeperFrontend;

/// <summary>Creates session ids: never 0, and never with the first byte that ZooKeeper reserves for TTL nodes.</summary>
/// <remarks>The ids start from the clock and a random number, so they are rarely in use. The log rejects an id that is.</remarks>
internal sealed class SessionIds
{
    private const long Mask = (1L << 56) - 1;
    private const int FirstBytes = 254;

    private readonly long _firstByte;
    private long _last;

    /// <param name="cluster">The silo's server id determines the first byte of its ids. Silos above 254 share a first byte with
    /// another one.</param>
    public SessionIds(TimeProvider time, ClusterView cluster)
    {
        _firstByte = (1L + (Math.Max(0, cluster.ServerId - 1) % FirstBytes)) << 56;
        _last = (time.GetUtcNow().ToUnixTimeMilliseconds() << 16) | (uint)Random.Shared.Next(1 << 16);
    }

    public long Next() => _firstByte | (Interlocked.Increment(ref _last) & Mask);
}

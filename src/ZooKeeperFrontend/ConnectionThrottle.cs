namespace Coordination.ZooKeeperFrontend;

/// <summary>ZooKeeper's connection throttle: a token bucket that limits how fast sessions are opened or attached.</summary>
internal sealed class ConnectionThrottle(FrontendOptions options, TimeProvider time)
{
    private readonly Lock _lock = new();
    private int _tokens = options.ConnectionTokens;
    private long _lastFill = time.GetTimestamp();

    /// <returns>False if there is no token: the connection must be closed.</returns>
    public bool TryTake()
    {
        if (options.ConnectionTokens == 0)
            return true;
        lock (_lock)
        {
            Fill();
            if (_tokens == 0)
                return false;
            _tokens--;
            return true;
        }
    }

    private void Fill()
    {
        long intervals = (long)(time.GetElapsedTime(_lastFill) / options.ConnectionFillTime);
        if (intervals == 0)
            return;
        // Adding whole intervals keeps the fraction for the next fill.
        _lastFill += (long)(intervals * options.ConnectionFillTime.TotalSeconds * time.TimestampFrequency);
        _tokens = (int)Math.Min(options.ConnectionTokens, _tokens + intervals * options.ConnectionFillCount);
    }
}

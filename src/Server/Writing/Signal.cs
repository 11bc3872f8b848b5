namespace Coordination.Server.Writing;

/// <summary>Wakes one thread, now or at its next wait. The thread does not spin, which would take a core from those that it waits
/// for.</summary>
internal sealed class Signal
{
    private readonly object _lock = new();
    private bool _isSet;

    public void Set()
    {
        lock (_lock)
        {
            _isSet = true;
            Monitor.Pulse(_lock);
        }
    }

    public void Wait(TimeSpan timeout)
    {
        lock (_lock)
        {
            if (!_isSet && timeout != TimeSpan.Zero)
                Monitor.Wait(_lock, timeout);
            _isSet = false;
        }
    }
}

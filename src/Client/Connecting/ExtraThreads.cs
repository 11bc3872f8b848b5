namespace Coordination.Client.Connecting;

/// <summary>Raises the minimum of the thread pool, and restores it. Not thread-safe.</summary>
/// <remarks>Above its minimum, the pool adds about one thread per second. Below it, the pool starts a thread for each work item
/// that waits, and no more. So one step to the limit adds just the threads that the blocked work needs, at once.</remarks>
internal sealed class ExtraThreads
{
    // Some containers allow only 1,024 threads, and a pool that cannot start one ends the process.
    private const int MaxThreads = 800;

    private (int Original, int Raised)? _minimum;

    /// <returns>Whether the minimum was raised. The runtime's configuration can fix it.</returns>
    internal bool TryAdd()
    {
        ThreadPool.GetMinThreads(out int minimum, out int completionPorts);
        ThreadPool.GetMaxThreads(out int maximum, out _);
        ThreadPool.GetAvailableThreads(out int available, out _);
        int raised = Math.Min(MaxThreads, maximum);
        // Otherwise the pool is late because the process gets no processor time.
        bool areAllBusy = maximum - available >= minimum;
        if (!areAllBusy || raised <= minimum || !ThreadPool.SetMinThreads(raised, completionPorts))
            return false;
        _minimum = (minimum, raised);
        return true;
    }

    /// <summary>Restores the minimum, unless the application has set another one since.</summary>
    internal void Withdraw()
    {
        if (_minimum is not var (original, raised))
            return;
        _minimum = null;
        ThreadPool.GetMinThreads(out int minimum, out int completionPorts);
        if (minimum == raised)
            ThreadPool.SetMinThreads(original, completionPorts);
    }
}

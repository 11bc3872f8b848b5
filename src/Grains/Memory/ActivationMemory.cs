using Coordination.Server.Memory;

namespace Coordination.Grains.Memory;

/// <summary>Counts activations in <see cref="MemoryBudget.Overhead"/>, for one run of Orleans.</summary>
/// <remarks>After a failure, Orleans ends without deactivating its grains, and the silo keeps its budget.</remarks>
internal sealed class ActivationMemory(MemoryBudget budget) : IDisposable
{
    // With a short key, and with its entry in the directory.
    private const long BytesPerActivation = 4 << 10;

    private readonly Lock _lock = new();
    private long _count;
    private bool _isDisposed;

    /// <param name="count">Negative for activations that have left.</param>
    public void Add(long count)
    {
        lock (_lock)
        {
            if (_isDisposed)
                return;
            _count += count;
            budget.AddOverhead(count * BytesPerActivation);
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            Add(-_count);
            _isDisposed = true;
        }
    }
}

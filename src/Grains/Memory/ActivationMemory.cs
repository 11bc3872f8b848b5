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
    private long _dataBytes;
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

    /// <summary>Counts the data that an activation holds, unless that would exceed the share of all activations.</summary>
    public bool TryAddData(long bytes)
    {
        lock (_lock)
        {
            if (_isDisposed || _dataBytes + bytes > budget.Shares.HeldData)
                return false;
            _dataBytes += bytes;
            budget.AddOverhead(bytes);
            return true;
        }
    }

    public void RemoveData(long bytes)
    {
        lock (_lock)
        {
            if (_isDisposed)
                return;
            _dataBytes -= bytes;
            budget.AddOverhead(-bytes);
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            Add(-_count);
            RemoveData(_dataBytes);
            _isDisposed = true;
        }
    }
}

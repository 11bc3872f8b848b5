using System.Diagnostics.CodeAnalysis;

namespace Coordination.Storage.Disks;

/// <summary>Remembers the first failure after which a file must not be used any more.</summary>
/// <remarks>After a failed fsync, the kernel can mark the pages that it did not write as clean. The next fsync then succeeds
/// although their content is lost.</remarks>
internal sealed class FailureLatch
{
    private volatile Exception? _reason;

    public bool IsSet => _reason is not null;

    public void ThrowIfSet()
    {
        if (_reason is { } reason)
            throw new LogCorruptException($"stopped by an earlier failure: {reason.Message}", reason);
    }

    [DoesNotReturn]
    public void Fail(Exception failure)
    {
        Set(failure);
        // The first failure decides what follows. A later read error must not hide a failed flush.
        throw new LogCorruptException(_reason!.Message, _reason);
    }

    public void Set(Exception failure) => Interlocked.CompareExchange(ref _reason, failure, null);
}

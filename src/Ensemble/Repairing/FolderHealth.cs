using Coordination.Ensemble.Messages;
using Coordination.Storage;

namespace Coordination.Ensemble.Repairing;

/// <summary>What is known about the data of a server, for its member and for monitoring. It outlives the member, which starts again
/// with a new folder id. Thread-safe.</summary>
internal sealed class FolderHealth
{
    private readonly Lock _lock = new();
    private volatile Damage _damage;
    private volatile string? _cause;
    private volatile string? _readError;
    private long _repairs;
    private long _verifications;

    /// <summary>The damaged files that are still in use.</summary>
    public Damage Damage => _damage;

    /// <summary>Why the server cannot read its folder, or needs a repair until that is complete; null if neither.</summary>
    public string? Cause => _readError ?? _cause;

    /// <summary>The number of completed repairs.</summary>
    public long Repairs => Volatile.Read(ref _repairs);

    /// <summary>How often both files were verified completely, and found intact.</summary>
    public long Verifications => Volatile.Read(ref _verifications);

    /// <summary>Whether the search for damage makes progress. What it finds is the <see cref="Cause"/>.</summary>
    public BackgroundTask Verifier { get; } = new("search for damage", TimeProvider.System);

    public TreeDigests Digests { get; } = new();

    /// <returns>Whether that is news.</returns>
    public bool Found(Damage damage, string cause)
    {
        lock (_lock)
        {
            if (_damage.HasFlag(damage))
                return false;
            (_damage, _cause) = (_damage | damage, cause);
            return true;
        }
    }

    /// <returns>Whether that is news.</returns>
    public bool Unreadable(string cause) => Interlocked.Exchange(ref _readError, cause) is null;

    public void Readable() => _readError = null;

    /// <summary>Records that the files are set aside, and that the folder waits for data.</summary>
    public void Emptied(string cause)
    {
        lock (_lock)
            (_damage, _cause) = (Damage.None, _cause ?? cause);
    }

    /// <summary>Records that files are intact.</summary>
    /// <returns>Whether that completes a repair.</returns>
    public bool Restored(Damage files)
    {
        lock (_lock)
        {
            _damage &= ~files;
            if (_damage != Damage.None || _cause is null)
                return false;
            _repairs++;
            _cause = null;
            return true;
        }
    }

    public void Verified() => Interlocked.Increment(ref _verifications);
}

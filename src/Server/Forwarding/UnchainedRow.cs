using Coordination.Engine.Log;
using Coordination.Storage;

namespace Coordination.Server.Forwarding;

/// <summary>A complete row that has no position and no checksum yet.</summary>
internal sealed class UnchainedRow(long firstZxid, long lastZxid, byte[] body)
{
    // Waking a thread costs as much as hashing a shorter body.
    private const int MinBackgroundLength = 256 << 10;

    private Lazy<byte[]?>? _digest;

    /// <summary>Lets the thread pool compute the digest of a large body.</summary>
    public bool TryHashInBackground()
    {
        if (body.Length < MinBackgroundLength || !LogFormat.HasDigest(body))
            return false;
        _digest = new Lazy<byte[]?>(() => LogChecksum.DigestOf(body));
#pragma warning disable RS0030 // The digest is the same on any thread, and the rows of the simulation are smaller.
        _ = Task.Run(() => _digest.Value);
#pragma warning restore RS0030
        return true;
    }

    /// <summary>The caller computes the digest unless another thread has begun to, so a blocked pool stops no write.</summary>
    public LogRow After(LogTail tail) =>
        tail.NextWithDigest(firstZxid, lastZxid, body, _digest is null ? LogChecksum.DigestOf(body) : _digest.Value);
}

using Coordination.Engine.Watches;
using Coordination.Protocol;

namespace Coordination.Engine.Updates;

/// <summary>The updates of one entry for one watched path. It is stored once, however many watches have yet to send it.</summary>
/// <remarks>Its creator is the first holder. Its memory counts until each holder has called <see cref="Release"/>.</remarks>
internal sealed class UpdateBatch(SharedEvents events, long zxid)
{
    // This object and its list.
    private const int Overhead = 112;
    // A reference, in a list that can be half empty.
    private const int BytesPerReference = 16;

    private readonly List<SharedUpdate> _updates = new(capacity: 1);
    private int _holders = 1;

    public long Zxid => zxid;

    public int Count => _updates.Count;

    /// <summary>The memory of the batch, including the updates that it shares with the batches of other paths.</summary>
    public long Bytes { get; private set; }

    public ZnodeUpdate this[int index] => _updates[index].Update;

    /// <summary>Returns the index of the last update whose ACL lets a client read; -1 for none.</summary>
    public int FindLast(Func<ReadOnlySpan<Acl>, bool> mayRead)
    {
        Acl[]? denied = null;
        for (int i = Count - 1; i >= 0; i--)
        {
            var acl = this[i].Acl;
            if (acl != denied && mayRead(acl))
                return i;
            denied = acl;
        }
        return -1;
    }

    public void Hold() => Interlocked.Increment(ref _holders);

    public void Release()
    {
        int holders = Interlocked.Decrement(ref _holders);
        Invariant.Check(holders >= 0, "a batch of updates was released more often than held");
        if (holders > 0)
            return;
        long freed = Overhead + ((long)BytesPerReference * Count);
        foreach (var update in _updates)
            freed += update.Release();
        events.AddBytes(-freed);
    }

    /// <summary>Adds an update, before any subscriber has the batch. A batch has at least one.</summary>
    /// <returns>The memory that was not counted before.</returns>
    internal long Add(SharedUpdate update)
    {
        int own = BytesPerReference + (Count == 0 ? Overhead : 0);
        long added = own + update.Hold();
        _updates.Add(update);
        Bytes += own + update.Bytes;
        events.AddBytes(added);
        return added;
    }
}

/// <summary>An update whose memory counts once, although the batches of several paths contain it.</summary>
/// <param name="update">The update.</param>
/// <param name="otherBytes">What it keeps alive beside its path and its values.</param>
internal sealed class SharedUpdate(ZnodeUpdate update, long otherBytes)
{
    private int _holders;

    public ZnodeUpdate Update => update;

    public long Bytes { get; } = ZnodeUpdate.Overhead + update.Length + otherBytes;

    /// <returns>The memory that counts from now on.</returns>
    public long Hold() => Interlocked.Increment(ref _holders) == 1 ? Bytes : 0;

    /// <returns>The memory that no longer counts.</returns>
    public long Release() => Interlocked.Decrement(ref _holders) == 0 ? Bytes : 0;
}

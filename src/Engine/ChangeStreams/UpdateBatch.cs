using Coordination.Engine.Watches;
using Coordination.Protocol;

namespace Coordination.Engine.ChangeStreams;

/// <summary>The updates of one entry for one watched path. It is stored once, however many watches have yet to send it.</summary>
/// <remarks>Its creator is the first holder. Its memory counts until each holder has called <see cref="Release"/>.</remarks>
internal sealed class UpdateBatch(SharedEvents events, long zxid, int topLength)
{
    // This object and its list.
    private const int Overhead = 120;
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

    /// <summary>Returns an update as a cache receives it: without the previous data, and by its path alone if the client may not
    /// read the znode.</summary>
    /// <returns>Null if the update does not change what the client can read or list.</returns>
    public ZnodeUpdate? ForCache(int index, Func<ReadOnlySpan<Acl>, bool> mayRead)
    {
        var shared = _updates[index];
        var update = shared.Update;
        bool isReadable = mayRead(update.Acl);
        if (update.Kind == ZnodeUpdateKind.AclSet && isReadable == mayRead(shared.PreviousAcl))
            return null;
        if (isReadable)
            return update with { Previous = KnownData.Unknown };
        // The error of a read shows every client whether the watched znode itself exists.
        bool isListed = update.Path.Length == topLength || mayRead(shared.ParentAcl);
        if (!isListed || update.Kind == ZnodeUpdateKind.DataSet)
            return null;
        var kind = update.Kind == ZnodeUpdateKind.Deleted ? ZnodeUpdateKind.Deleted : ZnodeUpdateKind.Unreadable;
        return new ZnodeUpdate(kind, update.Path, zxid, Time: 0, KnownData.Unknown, KnownData.Unknown, Stat: null, Acl: null);
    }

    /// <summary>Returns the index of the last update that a cache receives; -1 for none.</summary>
    public int FindLastForCache(Func<ReadOnlySpan<Acl>, bool> mayRead)
    {
        int index = Count - 1;
        while (index >= 0 && ForCache(index, mayRead) is null)
            index--;
        return index;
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

    /// <summary>The ACL of the znode's parent; null for the root.</summary>
    public Acl[]? ParentAcl { get; init; }

    /// <summary>The ACL that the update has replaced; null unless it sets the ACL.</summary>
    public Acl[]? PreviousAcl { get; init; }

    public long Bytes { get; } = ZnodeUpdate.Overhead + update.Length + otherBytes;

    /// <returns>The memory that counts from now on.</returns>
    public long Hold() => Interlocked.Increment(ref _holders) == 1 ? Bytes : 0;

    /// <returns>The memory that no longer counts.</returns>
    public long Release() => Interlocked.Decrement(ref _holders) == 0 ? Bytes : 0;
}

using Coordination.Engine;
using Coordination.Engine.Checkpoint;

namespace Coordination.Storage.Sqlite;

/// <summary>Takes the data of large znodes out of their rows while many of their descendants change, within one
/// transaction.</summary>
/// <remarks>The rows of a table without rowid are the keys of its B-tree, and SQLite reads a whole key to compare it. A parent is
/// next to its first child, so each change near that child would read all of the parent's data: a terabyte for 100,000 children of
/// a znode of 10 MB. A separate table for large data would avoid that too, but released versions could not read the file.</remarks>
internal sealed class ParkedData(SqliteDatabase database)
{
    private const int LargeLength = 64 << 10;
    // Parking writes the data once, which takes about as long as reading it this often.
    private const int ManyChanges = 32;
    private const int MaxBytes = 64 << 20;

    private readonly SqliteStatement _read = database.Prepare(
        $"SELECT data FROM znode WHERE path = ?1 AND length(data) > {LargeLength}");
    private readonly SqliteStatement _write = database.Prepare("UPDATE znode SET data = ?2 WHERE path = ?1");

    /// <summary>Has all changes written, and leaves every row complete. After an exception, the caller must roll back.</summary>
    /// <param name="changes">Sorted by their paths, which differ. The call overwrites them.</param>
    /// <param name="write">Writes some of them.</param>
    public void WriteAround(Span<ZnodeChange> changes, Action<ReadOnlySpan<ZnodeChange>> write)
    {
        var ancestors = FindBusyAncestors(changes);
        // The changes of the ancestors come last, because they can replace parked data, or make a small znode large.
        var isAncestor = ancestors.GetAlternateLookup<ReadOnlySpan<byte>>();
        List<ZnodeChange> last = [];
        int others = 0;
        foreach (var change in changes)
        {
            if (isAncestor.Contains(change.Path.Span))
                last.Add(change);
            else
                changes[others++] = change;
        }
        var parked = Park(ancestors);
        write(changes[..others]);
        foreach (var (path, data) in parked)
            Write(path, data);
        write([.. last]);
    }

    private static HashSet<byte[]> FindBusyAncestors(ReadOnlySpan<ZnodeChange> changes)
    {
        var ancestors = new HashSet<byte[]>(ByteSequenceComparer.Instance);
        for (int i = 0; i + ManyChanges <= changes.Length; i += ManyChanges / 2)
        {
            var first = changes[i].Path.Span;
            var ancestor = ZnodePath.ParentOf(first[..first.CommonPrefixLength(changes[i + ManyChanges - 1].Path.Span)]);
            ancestors.GetAlternateLookup<ReadOnlySpan<byte>>().Add(ancestor.IsEmpty ? ZnodePath.Root : ancestor);
        }
        return ancestors;
    }

    private List<(byte[] Path, byte[] Data)> Park(HashSet<byte[]> paths)
    {
        List<(byte[], byte[])> parked = [];
        long bytes = 0;
        foreach (byte[] path in paths)
        {
            if (bytes >= MaxBytes || ReadIfLarge(path) is not { } data)
                continue;
            Write(path, []);
            parked.Add((path, data));
            bytes += data.Length;
        }
        return parked;
    }

    private byte[]? ReadIfLarge(byte[] path)
    {
        _read.BindText(1, path);
        byte[]? data = _read.Step() ? _read.Bytes(0).ToArray() : null;
        _read.Reset();
        return data;
    }

    private void Write(byte[] path, byte[] data)
    {
        _write.BindText(1, path);
        _write.Bind(2, data);
        _write.Run();
        _write.ClearBindings();
    }
}

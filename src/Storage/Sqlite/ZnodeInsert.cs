using Coordination.Engine.Checkpoint;

namespace Coordination.Storage.Sqlite;

/// <summary>A statement that inserts a fixed number of znodes, with their checksums.</summary>
internal sealed class ZnodeInsert
{
    private const int Columns = 17;
    private const int BytesPerRow = 1024;

    private readonly SqliteStatement _statement;
    private readonly UncheckedStatement _values;
    // SQLite would allocate a copy of each value, under a lock of the process. It reads small ones from here instead.
    private readonly byte[] _pinned;
    private int _used;
    private bool _hasCopies;

    public ZnodeInsert(SqliteDatabase database, int rows)
    {
        string row = $"({string.Join(", ", Enumerable.Repeat('?', Columns))})";
        // OR IGNORE: a statement that cannot abort needs no journal of its own.
        _statement = database.Prepare(
            $"""
            INSERT OR IGNORE INTO znode
              (path, czxid, mzxid, pzxid, ctime, mtime, version, aversion, created_children, ephemeral_owner,
              origin_checksum, data_checksum, acl_checksum, pzxid_checksum, created_children_checksum, acl, data)
            VALUES {string.Join(", ", Enumerable.Repeat(row, rows))}
            """);
        _values = new UncheckedStatement(_statement);
        _pinned = GC.AllocateUninitializedArray<byte>(rows * BytesPerRow, pinned: true);
    }

    /// <param name="znodes">As many as the statement has rows.</param>
    /// <returns>False if one of them already has a row.</returns>
    public bool TryRun(ReadOnlySpan<ZnodeChange> znodes)
    {
        _used = 0;
        try
        {
            for (int i = 0; i < znodes.Length; i++)
                Bind(i * Columns, znodes[i]);
            return _statement.RunAndCount() == znodes.Length;
        }
        finally
        {
            if (_hasCopies)
                _statement.ClearBindings();
            _hasCopies = false;
        }
    }

    private void Bind(int before, ZnodeChange znode)
    {
        var path = RowChecksum.Of(znode.Path.Span);
        var data = znode.Data.GetValueOrDefault().Span;
        bool hasData = znode.Data.HasValue;
        Bind(before + 1, znode.Path.Span, isText: true);
        _values.Bind(before + 2, znode.Czxid);
        _values.Bind(before + 3, znode.Mzxid);
        _values.Bind(before + 4, znode.Pzxid);
        _values.Bind(before + 5, znode.Ctime);
        _values.Bind(before + 6, znode.Mtime);
        _values.Bind(before + 7, znode.Version);
        _values.Bind(before + 8, znode.Aversion);
        _values.Bind(before + 9, znode.CreatedChildren);
        _values.Bind(before + 10, znode.EphemeralOwner);
        _values.Bind(before + 11, CheckpointChecksums.OfOrigin(path, znode.Czxid, znode.Ctime, znode.EphemeralOwner));
        _values.Bind(before + 12, CheckpointChecksums.OfData(path, hasData, data, znode.Version, znode.Mzxid, znode.Mtime));
        _values.Bind(before + 13, CheckpointChecksums.OfAcl(path, znode.Acl.Span, znode.Aversion));
        _values.Bind(before + 14, CheckpointChecksums.OfPzxid(path, znode.Pzxid));
        _values.Bind(before + 15, CheckpointChecksums.OfCreatedChildren(path, znode.CreatedChildren));
        Bind(before + 16, znode.Acl.Span, isText: false);
        if (hasData)
            Bind(before + 17, data, isText: false);
        else
            _statement.BindNull(before + 17);
    }

    private void Bind(int parameter, ReadOnlySpan<byte> value, bool isText)
    {
        if (value.TryCopyTo(_pinned.AsSpan(_used)))
        {
            _values.BindPinned(parameter, _pinned, _used, value.Length, isText);
            _used += value.Length;
            return;
        }
        _hasCopies = true;
        if (isText)
            _statement.BindText(parameter, value);
        else
            _statement.Bind(parameter, value);
    }
}

using System.Text;
using Coordination.Engine.Checkpoint;

namespace Coordination.Storage.Sqlite;

/// <summary>A buffer for rows of the checkpoint's znodes.</summary>
internal sealed class ZnodeChunk
{
    public const string Columns =
        """
        path, data, acl, czxid, mzxid, pzxid, ctime, mtime, version, aversion, created_children, ephemeral_owner,
        origin_checksum, data_checksum, acl_checksum, pzxid_checksum, created_children_checksum
        """;

    public const int MaxRows = 1024;

    private const int MaxBytes = 256 << 10;

    private readonly Row[] _rows = new Row[MaxRows];
    private byte[] _bytes = new byte[MaxBytes];
    private int _count;
    private int _length;

    public int Count => _count;

    public bool StartsWith(ReadOnlySpan<byte> path) => _count > 0 && path.SequenceEqual(_bytes.AsSpan(0, _rows[0].PathLength));

    /// <summary>Replaces the content with the next rows of a query for the <see cref="Columns"/>, which has at most
    /// <see cref="MaxRows"/>.</summary>
    /// <returns>False if there are no more rows.</returns>
    /// <exception cref="LogCorruptException">A row does not match its checksums.</exception>
    public bool Fill(SqliteStatement statement)
    {
        var rows = new UncheckedStatement(statement);
        _count = _length = 0;
        while (_length < MaxBytes)
        {
            if (!statement.Step())
                return false;
            Add(statement, rows);
        }
        return true;
    }

    public void SendTo(ICheckpointReceiver receiver)
    {
        foreach (ref readonly var row in _rows.AsSpan(0, _count))
        {
            int data = row.Start + row.PathLength;
            receiver.Znode(new ZnodeRecord
            {
                Path = _bytes.AsSpan(row.Start, row.PathLength),
                Data = _bytes.AsSpan(data, row.DataLength),
                HasData = row.HasData,
                Acl = _bytes.AsSpan(data + row.DataLength, row.AclLength),
                Czxid = row.Czxid,
                Mzxid = row.Mzxid,
                Pzxid = row.Pzxid,
                Ctime = row.Ctime,
                Mtime = row.Mtime,
                Version = row.Version,
                Aversion = row.Aversion,
                CreatedChildren = row.CreatedChildren,
                EphemeralOwner = row.EphemeralOwner,
            });
        }
    }

    // A method of its own, because the runtime optimizes a method only after many calls.
    private void Add(SqliteStatement statement, UncheckedStatement rows)
    {
        ref var row = ref _rows[_count++];
        row.Start = _length;
        _length += row.PathLength = rows.Copy(0, ref _bytes, _length);
        _length += row.DataLength = rows.Copy(1, ref _bytes, _length);
        _length += row.AclLength = rows.Copy(2, ref _bytes, _length);
        row.HasData = row.DataLength > 0 || !rows.IsNull(1);
        row.Czxid = rows.Number(3);
        row.Mzxid = rows.Number(4);
        row.Pzxid = rows.Number(5);
        row.Ctime = rows.Number(6);
        row.Mtime = rows.Number(7);
        row.Version = (int)rows.Number(8);
        row.Aversion = (int)rows.Number(9);
        row.CreatedChildren = (int)rows.Number(10);
        row.EphemeralOwner = rows.Number(11);
        if (!IsValid(row, rows))
            throw statement.Damaged($"znode {Encoding.UTF8.GetString(_bytes, row.Start, row.PathLength)}");
    }

    private bool IsValid(in Row row, UncheckedStatement rows)
    {
        var bytes = _bytes.AsSpan(row.Start, _length - row.Start);
        var data = bytes.Slice(row.PathLength, row.DataLength);
        var path = RowChecksum.Of(bytes[..row.PathLength]);
        return rows.Number(12) == CheckpointChecksums.OfOrigin(path, row.Czxid, row.Ctime, row.EphemeralOwner)
            && rows.Number(13) == CheckpointChecksums.OfData(path, row.HasData, data, row.Version, row.Mzxid, row.Mtime)
            && rows.Number(14) == CheckpointChecksums.OfAcl(path, bytes[(row.PathLength + row.DataLength)..], row.Aversion)
            && rows.Number(15) == CheckpointChecksums.OfPzxid(path, row.Pzxid)
            && rows.Number(16) == CheckpointChecksums.OfCreatedChildren(path, row.CreatedChildren);
    }

    private struct Row
    {
        public int Start;
        public int PathLength;
        public int DataLength;
        public int AclLength;
        public bool HasData;
        public int Version;
        public int Aversion;
        public int CreatedChildren;
        public long Czxid;
        public long Mzxid;
        public long Pzxid;
        public long Ctime;
        public long Mtime;
        public long EphemeralOwner;
    }
}

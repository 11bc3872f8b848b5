using System.Text;
using Coordination.Engine.Checkpoint;

namespace Coordination.Storage.Sqlite;

/// <summary>Changes the rows of the checkpoint's znodes, with their checksums.</summary>
internal sealed class ZnodeRowWriter(SqliteDatabase database)
{
    // One statement for several rows saves a fifth of their time.
    private const int RowsPerInsert = 16;

    private readonly ZnodeInsert _addOne = new(database, rows: 1);
    private readonly ZnodeInsert _addMany = new(database, RowsPerInsert);
    private readonly SqliteStatement _delete = database.Prepare("DELETE FROM znode WHERE path = ?1");
    private readonly SqliteStatement?[] _patch = new SqliteStatement?[16];
    private long _added;

    /// <summary>Returns the change in the number of rows since the last call.</summary>
    public long TakeRowChange()
    {
        long added = _added;
        _added = 0;
        return added;
    }

    /// <exception cref="LogCorruptException">A row to change is missing, or a row to add exists.</exception>
    public void Write(ReadOnlySpan<ZnodeChange> changes)
    {
        while (!changes.IsEmpty)
        {
            int adds = 0;
            while (adds < Math.Min(RowsPerInsert, changes.Length) && changes[adds].Kind == ZnodeChangeKind.Add)
                adds++;
            var next = changes[..Math.Max(1, adds)];
            changes = changes[next.Length..];
            if (adds == RowsPerInsert)
            {
                AddMany(next);
                continue;
            }
            foreach (var change in next)
                Write(change);
        }
    }

    private void Write(ZnodeChange change)
    {
        switch (change.Kind)
        {
            case ZnodeChangeKind.Add:
                Add(change);
                break;
            case ZnodeChangeKind.Put:
                Delete(change.Path.Span);
                Add(change);
                break;
            case ZnodeChangeKind.Patch:
                Patch(change);
                break;
            case ZnodeChangeKind.Delete:
                Delete(change.Path.Span);
                break;
            default:
                throw new ArgumentException($"a change of kind {change.Kind} cannot be written to the checkpoint", nameof(change));
        }
    }

    private void Add(ZnodeChange change)
    {
        if (!_addOne.TryRun([change]))
            throw Corrupt(change, "cannot be inserted: it already has a row");
        _added++;
    }

    private void AddMany(ReadOnlySpan<ZnodeChange> changes)
    {
        if (!_addMany.TryRun(changes))
            throw Corrupt(changes[0], $"or one of the next {changes.Length - 1} cannot be inserted: it already has a row");
        _added += changes.Length;
    }

    private void Delete(ReadOnlySpan<byte> path)
    {
        _delete.BindText(1, path);
        _added -= _delete.RunAndCount();
    }

    private void Patch(ZnodeChange change)
    {
        int columns = (change.DataSet ? 1 : 0) | (change.AclSet ? 2 : 0) | (change.PzxidSet ? 4 : 0)
            | (change.CreatedChildrenSet ? 8 : 0);
        if (columns == 0)
            return;
        var statement = _patch[columns] ??= PreparePatch(change);
        var path = RowChecksum.Of(change.Path.Span);
        statement.BindText(1, change.Path.Span);
        if (change.DataSet)
        {
            var data = change.Data.GetValueOrDefault().Span;
            if (change.Data.HasValue)
                statement.Bind(2, data);
            else
                statement.BindNull(2);
            statement.Bind(3, change.Version);
            statement.Bind(4, change.Mzxid);
            statement.Bind(5, change.Mtime);
            statement.Bind(6, CheckpointChecksums.OfData(
                path, change.Data.HasValue, data, change.Version, change.Mzxid, change.Mtime));
        }
        if (change.AclSet)
        {
            statement.Bind(7, change.Acl.Span);
            statement.Bind(8, change.Aversion);
            statement.Bind(9, CheckpointChecksums.OfAcl(path, change.Acl.Span, change.Aversion));
        }
        if (change.PzxidSet)
        {
            statement.Bind(10, change.Pzxid);
            statement.Bind(11, CheckpointChecksums.OfPzxid(path, change.Pzxid));
        }
        if (change.CreatedChildrenSet)
        {
            statement.Bind(12, change.CreatedChildren);
            statement.Bind(13, CheckpointChecksums.OfCreatedChildren(path, change.CreatedChildren));
        }
        if (statement.RunAndCount() != 1)
            throw Corrupt(change, "cannot be updated: its row is missing");
    }

    private SqliteStatement PreparePatch(ZnodeChange change)
    {
        List<string> columns = [];
        if (change.DataSet)
            columns.Add("data = ?2, version = ?3, mzxid = ?4, mtime = ?5, data_checksum = ?6");
        if (change.AclSet)
            columns.Add("acl = ?7, aversion = ?8, acl_checksum = ?9");
        if (change.PzxidSet)
            columns.Add("pzxid = ?10, pzxid_checksum = ?11");
        if (change.CreatedChildrenSet)
            columns.Add("created_children = ?12, created_children_checksum = ?13");
        return database.Prepare($"UPDATE znode SET {string.Join(", ", columns)} WHERE path = ?1");
    }

    private LogCorruptException Corrupt(ZnodeChange change, string what) =>
        new($"{database.Path}: the znode {Encoding.UTF8.GetString(change.Path.Span)} {what}");
}

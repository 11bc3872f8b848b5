using Coordination.Migration.Files;
using Coordination.Protocol;

namespace Coordination.Compatibility.Tests.Moving.Models;

/// <summary>Writes a snapshot in ZooKeeper's order: the tree can change between any two znodes.</summary>
internal sealed class SnapshotWriter(ModelServer server, Action? change, Random random)
{
    private readonly JuteBuffer _buffer = new();
    private readonly Dictionary<string, long> _acls = [];

    public byte[] Write()
    {
        _buffer.WriteRaw("ZKSN"u8);
        _buffer.WriteInt(2);
        _buffer.WriteLong(-1);
        _buffer.WriteInt(server.Sessions.Count);
        foreach (var (id, timeout) in server.Sessions)
        {
            _buffer.WriteLong(id);
            _buffer.WriteInt(timeout);
        }
        string[] acls = [.. server.Znodes.Values.Select(static znode => znode.Acl).OfType<string>().Distinct()];
        _buffer.WriteInt(acls.Length);
        foreach (string acl in acls)
        {
            _buffer.WriteLong(IdOf(acl));
            ModelZnode.WriteAcl(_buffer, acl);
        }
        WriteZnode("/");
        _buffer.WriteString("/");
        Seal();
        if (server.IsNew)
        {
            _buffer.WriteLong(server.Zxid);
            _buffer.WriteInt(2);
            _buffer.WriteLong(1234);
            Seal();
        }
        byte[] snapshot = _buffer.WrittenSpan.ToArray();
        _buffer.Dispose();
        return snapshot;
    }

    private long IdOf(string? acl)
    {
        if (acl is null)
            return SnapshotRecord.OpenAcl;
        if (!_acls.TryGetValue(acl, out long id))
            _acls.Add(acl, id = _acls.Count + 1);
        return id;
    }

    // The list of children is that of the moment at which the parent is written.
    private void WriteZnode(string path)
    {
        change?.Invoke();
        if (!server.Znodes.TryGetValue(path, out var znode))
            return;
        string[] children = [.. server.Znodes.Keys.Where(child => child != "/" && ModelServer.ParentOf(child) == path)];
        _buffer.WriteString(path == "/" ? "" : path);
        ModelZnode.WriteData(_buffer, znode.Data);
        _buffer.WriteLong(IdOf(znode.Acl));
        _buffer.WriteLong(znode.Czxid);
        _buffer.WriteLong(znode.Mzxid);
        _buffer.WriteLong(znode.Ctime);
        _buffer.WriteLong(znode.Mtime);
        _buffer.WriteInt(znode.Version);
        _buffer.WriteInt(znode.CreatedChildren);
        _buffer.WriteInt(znode.Aversion);
        _buffer.WriteLong(znode.Owner);
        _buffer.WriteLong(znode.Pzxid);
        random.Shuffle(children);
        foreach (string child in children)
            WriteZnode(child);
    }

    private void Seal()
    {
        _buffer.WriteLong(Adler32.Of(_buffer.WrittenSpan));
        _buffer.WriteString("/");
    }
}

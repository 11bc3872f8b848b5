using Coordination.Engine.Tree;
using Coordination.Protocol;
using ErrorCode = Coordination.Protocol.ErrorCode;
using OperationCode = Coordination.Protocol.OperationCode;

namespace Coordination.Compatibility.Tests.Moving.Models;

/// <summary>A tree that is changed as by ZooKeeper, with the transactions that it would write.</summary>
internal sealed class ModelServer
{
    private const int DeleteContainer = 20;
    private const long StartTime = 1_700_000_000_000;

    public SortedDictionary<string, ModelZnode> Znodes { get; } = new(StringComparer.Ordinal)
    {
        ["/"] = new(0, 0),
        ["/zookeeper"] = new(0, 0),
        ["/zookeeper/quota"] = new(0, 0),
    };

    public Dictionary<long, int> Sessions { get; } = [];

    public List<byte[]> Transactions { get; } = [];

    /// <summary>Whether transactions have the parts that ZooKeeper writes since 3.6: digests, and paths of a closed
    /// session.</summary>
    public bool IsNew { get; init; } = true;

    public long Zxid { get; private set; } = 0x1_0000_0000;

    private long Time => StartTime + Transactions.Count;

    public static string ParentOf(string path) => path.LastIndexOf('/') is 0 ? "/" : path[..path.LastIndexOf('/')];

    /// <summary>Continues as after an election.</summary>
    public void BeginEpoch(int epoch) => Zxid = (long)epoch << 32;

    public void OpenSession(long id, int timeout) => Write(id, OperationCode.CreateSession, buffer =>
    {
        Sessions[id] = timeout;
        buffer.WriteInt(timeout);
    });

    public void CloseSession(long id)
    {
        string[] ephemerals = [.. Znodes.Where(znode => znode.Value.Owner == id).Select(static znode => znode.Key)];
        Write(id, OperationCode.CloseSession, buffer =>
        {
            Sessions.Remove(id);
            foreach (string path in ephemerals)
                Remove(path);
            if (!IsNew)
                return;
            buffer.WriteInt(ephemerals.Length);
            foreach (string path in ephemerals)
                buffer.WriteString(path);
        });
    }

    public void Create(string path, string? data = "", string? acl = null, long owner = 0)
    {
        var (code, write) = Creating(path, data, acl, owner);
        Write(owner, code, write);
    }

    public void Delete(string path, bool isContainer = false) =>
        Write(0, isContainer ? (OperationCode)DeleteContainer : OperationCode.Delete, Deleting(path));

    public void SetData(string path, string? data) => Write(0, OperationCode.SetData, SettingData(path, data));

    public void SetAcl(string path, string? acl) => Write(0, OperationCode.SetAcl, buffer =>
    {
        var znode = Znodes[path] = Znodes[path] with { Acl = acl, Aversion = Znodes[path].Aversion + 1 };
        buffer.WriteString(path);
        ModelZnode.WriteAcl(buffer, acl);
        buffer.WriteInt(znode.Aversion);
    });

    /// <summary>Creates a znode, sets its data and deletes another one in one transaction.</summary>
    public void Multi(string created, string changed, string? deleted) => Write(0, OperationCode.Multi, buffer =>
    {
        buffer.WriteInt(deleted is null ? 3 : 4);
        WriteOperation(buffer, OperationCode.Check, operation =>
        {
            operation.WriteString(created);
            operation.WriteInt(-1);
        });
        var (code, creating) = Creating(created, "", null, 0);
        WriteOperation(buffer, code, creating);
        WriteOperation(buffer, OperationCode.SetData, SettingData(changed, "multi"));
        if (deleted is not null)
            WriteOperation(buffer, OperationCode.Delete, Deleting(deleted));
    });

    /// <summary>Writes a rejected multi, which changes nothing.</summary>
    public void FailMulti(string path) => Write(0, OperationCode.Multi, buffer =>
    {
        buffer.WriteInt(2);
        WriteOperation(buffer, OperationCode.Delete, operation => operation.WriteString(path));
        WriteOperation(buffer, OperationCode.Error, operation => operation.WriteInt((int)ErrorCode.NotEmpty));
    });

    public void Fail() => Write(0, OperationCode.Error, buffer => buffer.WriteInt((int)ErrorCode.NodeExists));

    private static void WriteOperation(JuteBuffer buffer, OperationCode code, Action<JuteBuffer> write)
    {
        using var operation = new JuteBuffer();
        write(operation);
        buffer.WriteInt((int)code);
        buffer.WriteBuffer(operation.WrittenSpan);
    }

    private (OperationCode Code, Action<JuteBuffer> Write) Creating(string path, string? data, string? acl, long owner)
    {
        var code = owner == EphemeralType.Container ? OperationCode.CreateContainer
            : EphemeralType.IsTimeToLive(owner) && !Sessions.ContainsKey(owner) ? OperationCode.CreateTtl
            : Zxid % 2 == 0 ? OperationCode.Create : OperationCode.Create2;
        return (code, buffer =>
        {
            var parent = Znodes[ParentOf(path)];
            parent = Znodes[ParentOf(path)] = parent with { CreatedChildren = parent.CreatedChildren + 1, Pzxid = Zxid };
            Znodes.Add(path, new ModelZnode(Zxid, Time) { Data = data, Acl = acl, Owner = owner });
            buffer.WriteString(path);
            ModelZnode.WriteData(buffer, data);
            ModelZnode.WriteAcl(buffer, acl);
            if (code is OperationCode.Create or OperationCode.Create2)
                buffer.WriteBool(owner != 0);
            buffer.WriteInt(parent.CreatedChildren);
            if (code == OperationCode.CreateTtl)
                buffer.WriteLong(EphemeralType.TimeToLiveOf(owner));
        });
    }

    private Action<JuteBuffer> Deleting(string path) => buffer =>
    {
        Remove(path);
        buffer.WriteString(path);
    };

    private Action<JuteBuffer> SettingData(string path, string? data) => buffer =>
    {
        var znode = Znodes[path] = Znodes[path] with { Data = data, Version = Znodes[path].Version + 1, Mzxid = Zxid, Mtime = Time };
        buffer.WriteString(path);
        ModelZnode.WriteData(buffer, data);
        buffer.WriteInt(znode.Version);
    };

    private void Remove(string path)
    {
        Znodes.Remove(path);
        Znodes[ParentOf(path)] = Znodes[ParentOf(path)] with { Pzxid = Zxid };
    }

    private void Write(long session, OperationCode code, Action<JuteBuffer> write)
    {
        Zxid++;
        using var buffer = new JuteBuffer();
        buffer.WriteLong(session);
        buffer.WriteInt(Transactions.Count);
        buffer.WriteLong(Zxid);
        buffer.WriteLong(Time);
        buffer.WriteInt((int)code);
        write(buffer);
        if (IsNew)
        {
            buffer.WriteInt(2);
            buffer.WriteLong(Random.Shared.NextInt64());
        }
        Transactions.Add(buffer.WrittenSpan.ToArray());
    }
}

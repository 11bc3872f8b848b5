using Coordination.Protocol;

namespace Coordination.Client.Requests;

internal sealed class CreateRequest : PendingRequest<CreatedZnode>
{
    private static readonly RequestPool<CreateRequest> _pool = new();

    private string _clientPath = string.Empty;
    private string _serverPath = string.Empty;
    private string _chroot = string.Empty;
    private ReadOnlyMemory<byte> _data;
    private CreateOptions _options = CreateOptions.Persistent;

    internal override string Name => "create";

    internal override bool IsWrite => true;

    internal override OperationCode Operation => OperationOf(_options, OperationCode.Create2);

    internal override string ClientPath => _clientPath;

    protected override string? MissingRoot => ChrootPath.IfParentMissing(_chroot, _clientPath);

    internal static CreateRequest Take(string chroot, string clientPath, ReadOnlyMemory<byte> data, CreateOptions options)
    {
        options.Validate();
        var request = _pool.Take();
        request._chroot = chroot;
        request._clientPath = clientPath;
        request._serverPath = ChrootPath.ToServer(chroot, clientPath);
        request._data = data;
        request._options = options;
        return request;
    }

    internal static OperationCode OperationOf(CreateOptions options, OperationCode plain) =>
        options.Mode == CreateMode.Container ? OperationCode.CreateContainer
        : options.HasTimeToLive ? OperationCode.CreateTtl
        : options.NeedsStat ? OperationCode.Create2
        : plain;

    internal static void WriteRecord(JuteBuffer buffer, string path, ReadOnlyMemory<byte> data, CreateOptions options)
    {
        buffer.WriteString(path);
        buffer.WriteData(data);
        if (options.Acl is Acl[] acls)
            AclVector.Write(buffer, acls);
        else
            AclVector.Write(buffer, [.. options.Acl]);
        buffer.WriteInt((int)options.Mode);
        if (options.HasTimeToLive)
            buffer.WriteLong((long)options.TimeToLive!.Value.TotalMilliseconds);
    }

    protected override void WriteBody(JuteBuffer buffer) => WriteRecord(buffer, _serverPath, _data, _options);

    protected override CreatedZnode Read(ErrorCode error, ref JuteReader body)
    {
        var created = body.ReadUtf8();
        string path = _options.Mode is CreateMode.Persistent or CreateMode.Ephemeral && _chroot.Length == 0
            ? _clientPath : ChrootPath.ToClient(_chroot, System.Text.Encoding.UTF8.GetString(created));
        return new CreatedZnode(path, Stat.Read(ref body));
    }

    protected override void Recycle()
    {
        _clientPath = _serverPath = _chroot = string.Empty;
        _data = default;
        _options = CreateOptions.Persistent;
        _pool.Return(this);
    }
}

internal sealed class DeleteRequest : PendingRequest<Nothing>
{
    private static readonly RequestPool<DeleteRequest> _pool = new();

    private string _clientPath = string.Empty;
    private string _serverPath = string.Empty;
    private int _version;

    internal override string Name => "delete";

    internal override bool IsWrite => true;

    internal override OperationCode Operation => OperationCode.Delete;

    internal override string ClientPath => _clientPath;

    protected override int? ExpectedVersion => _version;

    internal static DeleteRequest Take(string chroot, string clientPath, int version)
    {
        var request = _pool.Take();
        request._clientPath = clientPath;
        request._serverPath = ChrootPath.ToServer(chroot, clientPath);
        request._version = version;
        return request;
    }

    protected override void WriteBody(JuteBuffer buffer)
    {
        buffer.WriteString(_serverPath);
        buffer.WriteInt(_version);
    }

    protected override Nothing Read(ErrorCode error, ref JuteReader body) => default;

    protected override void Recycle()
    {
        _clientPath = _serverPath = string.Empty;
        _pool.Return(this);
    }
}

/// <summary>Deletes a znode and its descendants: the extension <c>deleteTree</c>.</summary>
internal sealed class DeleteTreeRequest(string chroot, string clientPath, int version) : PathRequest<int>(chroot, clientPath)
{
    internal override string Name => "deleteTree";

    internal override bool IsWrite => true;

    internal override OperationCode Operation => OperationCode.DeleteTree;

    protected override int? ExpectedVersion => version;

    protected override void WriteBody(JuteBuffer buffer)
    {
        base.WriteBody(buffer);
        buffer.WriteInt(version);
    }

    protected override int Read(ErrorCode error, ref JuteReader body) => body.ReadInt();
}

internal sealed class SetDataRequest : PendingRequest<Stat>
{
    private static readonly RequestPool<SetDataRequest> _pool = new();

    private string _clientPath = string.Empty;
    private string _serverPath = string.Empty;
    private ReadOnlyMemory<byte> _data;
    private int _version;

    internal override string Name => "setData";

    internal override bool IsWrite => true;

    internal override OperationCode Operation => OperationCode.SetData;

    internal override string ClientPath => _clientPath;

    protected override int? ExpectedVersion => _version;

    internal static SetDataRequest Take(string chroot, string clientPath, ReadOnlyMemory<byte> data, int version)
    {
        var request = _pool.Take();
        request._clientPath = clientPath;
        request._serverPath = ChrootPath.ToServer(chroot, clientPath);
        request._data = data;
        request._version = version;
        return request;
    }

    protected override void WriteBody(JuteBuffer buffer)
    {
        buffer.WriteString(_serverPath);
        buffer.WriteData(_data);
        buffer.WriteInt(_version);
    }

    protected override Stat Read(ErrorCode error, ref JuteReader body) => Stat.Read(ref body);

    protected override void Recycle()
    {
        _clientPath = _serverPath = string.Empty;
        _data = default;
        _pool.Return(this);
    }
}

internal sealed class SetAclRequest(string chroot, string clientPath, IEnumerable<Acl> acls, int version)
    : PathRequest<Stat>(chroot, clientPath)
{
    private readonly Acl[] _acls = [.. acls];

    internal override string Name => "setACL";

    internal override bool IsWrite => true;

    internal override OperationCode Operation => OperationCode.SetAcl;

    protected override int? ExpectedVersion => version;

    protected override void WriteBody(JuteBuffer buffer)
    {
        base.WriteBody(buffer);
        AclVector.Write(buffer, _acls);
        buffer.WriteInt(version);
    }

    protected override Stat Read(ErrorCode error, ref JuteReader body) => Stat.Read(ref body);
}

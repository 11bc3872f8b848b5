using Coordination.Client.Watching;
using Coordination.Protocol;

namespace Coordination.Client.Requests;

/// <summary>A read that may set a watch.</summary>
internal abstract class WatchingRequest<TResult> : PendingRequest<TResult>
{
    private WatchTable? _watches;
    private Action<WatchEvent>? _watcher;
    private string _clientPath = string.Empty;

    internal sealed override bool IsSafeToResend => true;

    internal sealed override string? ClientPath => _clientPath;

    /// <summary>The path including the chroot.</summary>
    protected string ServerPath { get; private set; } = string.Empty;

    protected override string? MissingRoot => _clientPath == "/" && ServerPath != "/" ? ServerPath : null;

    protected void Set(string clientPath, string serverPath, WatchTable watches, Action<WatchEvent>? watcher)
    {
        _clientPath = clientPath;
        ServerPath = serverPath;
        _watcher = watcher;
        if (watcher is null)
            return;
        _watches = watches;
        watches.AddPending(serverPath);
    }

    protected override void WriteBody(JuteBuffer buffer)
    {
        buffer.WriteString(ServerPath);
        buffer.WriteBool(_watcher is not null);
    }

    /// <summary>The kind of watch that the server has set; null for none.</summary>
    protected abstract WatchKind? WatchSetBy(ErrorCode error);

    protected sealed override void OnResult(ErrorCode error)
    {
        if (_watcher is not null && WatchSetBy(error) is { } kind)
            _watches!.Add(kind, ServerPath, _watcher);
    }

    protected sealed override void OnFinished() => _watches?.RemovePending(ServerPath);

    protected override void Recycle()
    {
        _watches = null;
        _watcher = null;
        _clientPath = ServerPath = string.Empty;
    }
}

internal sealed class ExistsRequest : WatchingRequest<Stat?>
{
    private static readonly RequestPool<ExistsRequest> _pool = new();

    internal override string Name => "exists";

    internal override OperationCode Operation => OperationCode.Exists;

    internal static ExistsRequest Take(string chroot, string clientPath, WatchTable watches, Action<WatchEvent>? watcher)
    {
        var request = _pool.Take();
        request.Set(clientPath, ChrootPath.ToServer(chroot, clientPath), watches, watcher);
        return request;
    }

    internal override bool IsResult(ErrorCode error) => error is ErrorCode.Ok or ErrorCode.NoNode;

    protected override Stat? Read(ErrorCode error, ref JuteReader body) =>
        error == ErrorCode.Ok ? Stat.Read(ref body) : null;

    protected override WatchKind? WatchSetBy(ErrorCode error) =>
        error == ErrorCode.Ok ? WatchKind.Data : WatchKind.Exists;

    protected override void Recycle()
    {
        base.Recycle();
        _pool.Return(this);
    }
}

internal sealed class GetDataRequest : WatchingRequest<Znode>
{
    private static readonly RequestPool<GetDataRequest> _pool = new();

    internal override string Name => "getData";

    internal override OperationCode Operation => OperationCode.GetData;

    internal static GetDataRequest Take(string chroot, string clientPath, WatchTable watches, Action<WatchEvent>? watcher)
    {
        var request = _pool.Take();
        request.Set(clientPath, ChrootPath.ToServer(chroot, clientPath), watches, watcher);
        return request;
    }

    protected override Znode Read(ErrorCode error, ref JuteReader body) =>
        new(body.ReadBufferAsArray(), Stat.Read(ref body));

    protected override WatchKind? WatchSetBy(ErrorCode error) => WatchKind.Data;

    protected override void Recycle()
    {
        base.Recycle();
        _pool.Return(this);
    }
}

internal sealed class GetChildrenRequest : WatchingRequest<ZnodeChildren>
{
    private const int MinNameLength = 4;

    private static readonly RequestPool<GetChildrenRequest> _pool = new();

    internal override string Name => "getChildren";

    internal override OperationCode Operation => OperationCode.GetChildren2;

    internal static GetChildrenRequest Take(
        string chroot, string clientPath, WatchTable watches, Action<WatchEvent>? watcher)
    {
        var request = _pool.Take();
        request.Set(clientPath, ChrootPath.ToServer(chroot, clientPath), watches, watcher);
        return request;
    }

    internal static string[] ReadNames(ref JuteReader body)
    {
        var names = new string[body.ReadCount(MinNameLength)];
        for (int i = 0; i < names.Length; i++)
            names[i] = body.ReadString();
        return names;
    }

    protected override ZnodeChildren Read(ErrorCode error, ref JuteReader body) =>
        new(ReadNames(ref body), Stat.Read(ref body));

    protected override WatchKind? WatchSetBy(ErrorCode error) => WatchKind.Children;

    protected override void Recycle()
    {
        base.Recycle();
        _pool.Return(this);
    }
}

internal sealed class GetAclRequest(string chroot, string clientPath) : PathRequest<ZnodeAcl>(chroot, clientPath)
{
    internal override string Name => "getACL";

    internal override OperationCode Operation => OperationCode.GetAcl;

    internal override bool IsSafeToResend => true;

    protected override ZnodeAcl Read(ErrorCode error, ref JuteReader body) =>
        new(AclVector.Read(ref body), Stat.Read(ref body));
}

/// <summary>Lists the session's ephemeral znodes below a prefix.</summary>
internal sealed class GetEphemeralsRequest(string chroot, string clientPath)
    : PathRequest<IReadOnlyList<string>>(chroot, clientPath)
{
    internal override string Name => "getEphemerals";

    internal override OperationCode Operation => OperationCode.GetEphemerals;

    internal override bool IsSafeToResend => true;

    protected override IReadOnlyList<string> Read(ErrorCode error, ref JuteReader body)
    {
        string[] paths = GetChildrenRequest.ReadNames(ref body);
        for (int i = 0; i < paths.Length; i++)
            paths[i] = ChrootPath.ToClient(Chroot, paths[i]);
        return paths;
    }
}

/// <summary>Counts the descendants of a znode.</summary>
internal sealed class CountDescendantsRequest(string chroot, string clientPath) : PathRequest<int>(chroot, clientPath)
{
    internal override string Name => "getAllChildrenNumber";

    internal override OperationCode Operation => OperationCode.GetAllChildrenNumber;

    internal override bool IsSafeToResend => true;

    protected override int Read(ErrorCode error, ref JuteReader body) => body.ReadInt();
}

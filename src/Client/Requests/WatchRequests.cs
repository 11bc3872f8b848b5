using Coordination.Client.Watching;
using Coordination.Protocol;

namespace Coordination.Client.Requests;

/// <summary>Sets a persistent watch.</summary>
internal sealed class AddWatchRequest : WatchingRequest<Nothing>
{
    private readonly AddWatchMode _mode;

    internal AddWatchRequest(
        string chroot, string clientPath, AddWatchMode mode, WatchTable watches, Action<WatchEvent> watcher)
    {
        _mode = mode;
        Set(clientPath, ChrootPath.ToServer(chroot, clientPath), watches, watcher);
    }

    internal override string Name => "addWatch";

    internal override OperationCode Operation => OperationCode.AddWatch;

    internal static WatchKind KindOf(AddWatchMode mode) =>
        mode == AddWatchMode.Persistent ? WatchKind.Persistent : WatchKind.Recursive;

    protected override void WriteBody(JuteBuffer buffer)
    {
        buffer.WriteString(ServerPath);
        buffer.WriteInt((int)_mode);
    }

    protected override Nothing Read(ErrorCode error, ref JuteReader body) => default;

    protected override WatchKind? WatchSetBy(ErrorCode error) => KindOf(_mode);
}

/// <summary>Checks whether a watch is set.</summary>
internal sealed class CheckWatchesRequest(string chroot, string clientPath, WatcherType type)
    : PathRequest<bool>(chroot, clientPath)
{
    internal override string Name => "checkWatches";

    internal override OperationCode Operation => OperationCode.CheckWatches;

    internal override bool IsSafeToResend => true;

    protected override void WriteBody(JuteBuffer buffer)
    {
        base.WriteBody(buffer);
        buffer.WriteInt((int)type);
    }

    internal override bool IsResult(ErrorCode error) => error is ErrorCode.Ok or ErrorCode.NoWatcher;

    protected override bool Read(ErrorCode error, ref JuteReader body) => error == ErrorCode.Ok;
}

/// <summary>Removes watches.</summary>
internal sealed class RemoveWatchesRequest(string chroot, string clientPath, WatcherType type)
    : PathRequest<Nothing>(chroot, clientPath)
{
    internal override string Name => "removeWatches";

    internal override OperationCode Operation => OperationCode.RemoveWatches;

    protected override void WriteBody(JuteBuffer buffer)
    {
        base.WriteBody(buffer);
        buffer.WriteInt((int)type);
    }

    protected override Nothing Read(ErrorCode error, ref JuteReader body) => default;
}

/// <summary>The modes of <see cref="WatchFromRequest"/>, with their numbers in the protocol.</summary>
internal enum WatchFromMode
{
    End = -1,
    Znode,
    Tree,
    CachedChildren,
    CachedTree,
}

/// <summary>Starts or ends a watch that begins at a zxid: the extension <c>watchFrom</c>.</summary>
internal sealed class WatchFromRequest : PendingRequest<Nothing>
{
    private readonly int _number;
    private readonly string _clientPath;
    private readonly string _serverPath;
    private readonly WatchFromMode _mode;
    private readonly long _after;

    internal WatchFromRequest(int number, string chroot, string clientPath, WatchFromMode mode, long after)
    {
        _number = number;
        _clientPath = clientPath;
        _serverPath = ChrootPath.ToServer(chroot, clientPath);
        _mode = mode;
        _after = after;
    }

    private WatchFromRequest(int number)
    {
        _number = number;
        _clientPath = _serverPath = string.Empty;
        _mode = WatchFromMode.End;
    }

    internal override string Name => "watchFrom";

    internal override OperationCode Operation => OperationCode.WatchFrom;

    internal override string ClientPath => _clientPath;

    internal override bool IsConnectionScoped => true;

    internal static WatchFromRequest End(int number) => new(number);

    // The watch may have ended with an earlier connection. The metrics must not count that as a failure.
    internal override bool IsResult(ErrorCode error) =>
        error == ErrorCode.Ok || (_mode == WatchFromMode.End && error == ErrorCode.NoWatcher);

    protected override void WriteBody(JuteBuffer buffer)
    {
        buffer.WriteInt(_number);
        buffer.WriteString(_serverPath);
        buffer.WriteInt((int)_mode);
        buffer.WriteLong(_after);
    }

    protected override Nothing Read(ErrorCode error, ref JuteReader body) => default;
}

using Coordination.Client.Sessions;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;

namespace Coordination.Client;

/// <summary>A znode, used by an <see cref="OrleansSession"/>. It has the methods of <see cref="SessionZnode"/>.</summary>
/// <remarks>Operations fail with a <see cref="ZnodeException"/>. A cancelled write may still be applied. Null data is written as
/// empty data.</remarks>
public sealed class OrleansZnode
{
    private readonly OrleansSession _session;
    private readonly CoordinationClient _client;

    internal OrleansZnode(OrleansSession session, CoordinationClient client, string path) =>
        (_session, _client, Path) = (session, client, path);

    /// <summary>The path.</summary>
    public string Path { get; }

    /// <summary>Creates the znode; needs CREATE on its parent.</summary>
    public Task<Grains.Messages.CreatedZnode> CreateAsync(ZnodeCreation creation, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(creation);
        return _client.CreateAsync(Path, creation.Data, TypedCalls.OptionsOf(creation), cancellationToken)
            .MapAsync(static created => new Grains.Messages.CreatedZnode(created.Path, created.Stat));
    }

    /// <summary>Reads data and Stat; needs READ. A watch can continue from the zxid of the result.</summary>
    public Task<ZnodeData> GetAsync(CancellationToken cancellationToken = default) => _client.ReadAsync(
        OperationCode.GetData, "getData", Path,
        static (ref body, zxid) => new ZnodeData(body.ReadBufferAsArray(), Stat.Read(ref body), zxid), cancellationToken);

    /// <summary>Reads the Stat; null if the znode does not exist.</summary>
    public Task<Stat?> ExistsAsync(CancellationToken cancellationToken = default) => _client.ReadAsync<Stat?>(
        OperationCode.Exists, "exists", Path, static (ref body, _) => body.Remaining > 0 ? Stat.Read(ref body) : null,
        cancellationToken);

    /// <summary>Sets the data if the znode has a version, or any with -1; needs WRITE.</summary>
    public Task<Stat> SetAsync(byte[]? data, int expectedVersion = -1, CancellationToken cancellationToken = default) =>
        _client.SetDataAsync(Path, data, expectedVersion, cancellationToken).MapAsync(static stat => stat);

    /// <summary>Deletes the znode if it has a version, or any with -1; needs DELETE on its parent.</summary>
    public Task DeleteAsync(int expectedVersion = -1, CancellationToken cancellationToken = default) =>
        _client.DeleteAsync(Path, expectedVersion, cancellationToken).MapAsync();

    /// <summary>Reads the names of the children, in byte order, and the Stat; needs READ.</summary>
    public Task<Grains.Messages.ZnodeChildren> GetChildrenAsync(CancellationToken cancellationToken = default) =>
        _client.ReadAsync(OperationCode.GetChildren2, "getChildren", Path, TypedCalls.ReadChildren, cancellationToken);

    /// <summary>Reads the ACL; needs READ or ADMIN.</summary>
    public Task<Grains.Messages.ZnodeAcl> GetAclAsync(CancellationToken cancellationToken = default) => _client.ReadAsync(
        OperationCode.GetAcl, "getACL", Path,
        static (ref body, zxid) => new Grains.Messages.ZnodeAcl(AclVector.Read(ref body), Stat.Read(ref body), zxid),
        cancellationToken);

    /// <summary>Sets the ACL if it has a version, or any with -1; needs ADMIN.</summary>
    public Task<Stat> SetAclAsync(Acl[] acl, int expectedAversion = -1, CancellationToken cancellationToken = default) =>
        _client.SetAclAsync(Path, acl, expectedAversion, cancellationToken).MapAsync(static stat => stat);

    /// <summary>Returns the changes of the znode, like <see cref="OrleansSession.WatchAsync"/>.</summary>
    public IAsyncEnumerable<ZnodeChange> WatchAsync(
        long fromZxid = ICoordinationClient.FromNow, ChangeScope scope = ChangeScope.Znode,
        CancellationToken cancellationToken = default) => _session.WatchAsync([Path], fromZxid, scope, cancellationToken);

    /// <summary>Sends the events of the znode to an observer: creation, deletion, and changes of data and children.</summary>
    /// <remarks>The observer receives each event of all its subscriptions once, in the order of their zxids, and one at a time. An
    /// event of the type None means that the log no longer has some. The subscription needs no renewal. To see the children, the
    /// session receives the changes of all descendants. A grain can pass itself: the events are then calls of that grain, which
    /// activate it again until it unsubscribes.</remarks>
    /// <returns>The zxid after which the subscription starts.</returns>
    public Task<long> SubscribeAsync(IZnodeObserver observer, CancellationToken cancellationToken = default) =>
        _session.Observers.SubscribeAsync(observer, Path, isRecursive: false, cancellationToken);

    /// <summary>Sends the events of the znode and of all its descendants to an observer: creation, deletion, and changes of data.
    /// </summary>
    /// <returns>The zxid after which the subscription starts.</returns>
    public Task<long> SubscribeRecursivelyAsync(IZnodeObserver observer, CancellationToken cancellationToken = default) =>
        _session.Observers.SubscribeAsync(observer, Path, isRecursive: true, cancellationToken);

    /// <summary>Ends all subscriptions of an observer to this znode.</summary>
    public Task UnsubscribeAsync(IZnodeObserver observer)
    {
        _session.Observers.Unsubscribe(observer, Path);
        return Task.CompletedTask;
    }
}

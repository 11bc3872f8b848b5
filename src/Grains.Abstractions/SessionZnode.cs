using Coordination.Grains.Messages;
using Coordination.Protocol;

namespace Coordination.Grains;

/// <summary>A znode, used by a session. Reads are as of the highest zxid that the session has seen, or later.</summary>
/// <remarks>Every operation can fail with a <see cref="ZnodeException"/>, like those of <see cref="IZnodeGrain"/>.</remarks>
public sealed class SessionZnode
{
    private readonly GrainSession _session;
    private readonly IZnodeGrain _grain;

    internal SessionZnode(GrainSession session, IZnodeGrain grain)
    {
        _session = session;
        _grain = grain;
    }

    /// <inheritdoc cref="IZnodeGrain.CreateAsync"/>
    public Task<CreatedZnode> CreateAsync(ZnodeCreation creation) =>
        _session.WriteAsync(ticket => _grain.CreateAsync(creation, ticket), static created => created.Zxid);

    /// <inheritdoc cref="IZnodeGrain.GetAsync"/>
    public Task<ZnodeData> GetAsync() => _session.CallAsync(_grain.GetAsync, static data => data.Zxid);

    /// <summary>Reads the Stat; null if the znode does not exist. Needs READ, as from ZooKeeper 3.9.2 on.</summary>
    public async Task<Stat?> ExistsAsync() =>
        (await _session.CallAsync(_grain.FindAsync, static found => found.Zxid).ConfigureAwait(false)).Stat;

    /// <inheritdoc cref="IZnodeGrain.SetAsync"/>
    public Task<Stat> SetAsync(byte[]? data, int expectedVersion = -1) =>
        _session.WriteAsync(ticket => _grain.SetAsync(data, expectedVersion, ticket), static stat => stat.Mzxid);

    /// <summary>Deletes the znode, which must have no children; needs DELETE on its parent.</summary>
    /// <param name="expectedVersion">The version that the znode must have; -1 for any.</param>
    public Task DeleteAsync(int expectedVersion = -1) =>
        _session.WriteAsync(ticket => _grain.DeleteAsync(expectedVersion, ticket), static zxid => zxid);

    /// <inheritdoc cref="IZnodeGrain.GetChildrenAsync"/>
    public Task<ZnodeChildren> GetChildrenAsync() => _session.CallAsync(_grain.GetChildrenAsync, static children => children.Zxid);

    /// <inheritdoc cref="IZnodeGrain.GetAclAsync"/>
    public Task<ZnodeAcl> GetAclAsync() => _session.CallAsync(_grain.GetAclAsync, static acl => acl.Zxid);

    /// <summary>Sets the ACL; needs ADMIN.</summary>
    /// <param name="acl">The ACL.</param>
    /// <param name="expectedAversion">The aversion that the znode must have; -1 for any.</param>
    public async Task<Stat> SetAclAsync(Acl[] acl, int expectedAversion = -1)
    {
        var replaced = await _session.WriteAsync(
            ticket => _grain.ReplaceAclAsync(acl, expectedAversion, ticket), static replaced => replaced.Zxid).ConfigureAwait(false);
        return replaced.Stat.GetValueOrDefault();
    }

    /// <summary>Sends the events of the znode to an observer, like <see cref="IZnodeGrain.SubscribeAsync"/>. When the observer is
    /// called, the session has seen the zxid of the event.</summary>
    /// <param name="observer">The observer itself. It receives events while it and the session are referenced. Subscribing it again
    /// renews the subscription.</param>
    /// <returns>The zxid after which the subscription starts.</returns>
    public Task<long> SubscribeAsync(IZnodeObserver observer) => _session.CallAsync(
        ticket => _grain.SubscribeAsync(_session.ReferenceTo(observer), ticket), static zxid => zxid);

    /// <summary>Sends the events of the znode and of all its descendants to an observer, like
    /// <see cref="IZnodeGrain.SubscribeRecursivelyAsync"/>.</summary>
    /// <param name="observer">As in <see cref="SubscribeAsync"/>.</param>
    /// <returns>The zxid after which the subscription starts.</returns>
    public Task<long> SubscribeRecursivelyAsync(IZnodeObserver observer) => _session.CallAsync(
        ticket => _grain.SubscribeRecursivelyAsync(_session.ReferenceTo(observer), ticket), static zxid => zxid);

    /// <summary>Ends all subscriptions of an observer to this znode.</summary>
    /// <param name="observer">The observer itself.</param>
    public Task UnsubscribeAsync(IZnodeObserver observer) => _grain.UnsubscribeAsync(_session.ReferenceTo(observer));
}

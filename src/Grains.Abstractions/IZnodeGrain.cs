using Coordination.Grains.Messages;
using Coordination.Protocol;
using Orleans;
using Orleans.Concurrency;

namespace Coordination.Grains;

/// <summary>A znode; its key is the absolute path. The methods are ZooKeeper's operations for Orleans clients.</summary>
/// <remarks>
/// <para>The grain reads the replica of its silo, after the replica has applied everything that the client has seen according to
/// its ticket. The grains of different paths are on different silos. <see cref="GrainSession"/> keeps track of that; a client that
/// calls the grains directly raises <see cref="SessionTicket.Seen"/> to the zxid of every response and event.</para>
/// <para>Every operation can fail with a <see cref="ZnodeException"/> that has ZooKeeper's code. CONNECTIONLOSS: the silo may not
/// serve clients now, or its replica does not catch up within ten seconds. AUTHFAILED: the ticket was forged or changed.
/// SESSIONEXPIRED: the session of the ticket has ended, and its identities with it.</para>
/// <para>Without a ticket, a call has no session and no identities, and may return any earlier state.</para>
/// <para>Direct calls ignore the root of a connection string and the client's default ACL. The key includes the root, and a
/// creation must name its ACL.</para>
/// </remarks>
public interface IZnodeGrain : IGrainWithStringKey
{
    /// <summary>Creates the znode; needs CREATE on its parent.</summary>
    /// <param name="creation">Data, ACL and mode.</param>
    /// <param name="ticket">The ticket of the session, which owns the znode if it is ephemeral.</param>
    /// <returns>The path, with the suffix if it is sequential, and the Stat.</returns>
    [AlwaysInterleave]
    Task<CreatedZnode> CreateAsync(ZnodeCreation creation, SessionTicket? ticket = null);

    /// <summary>Reads data and Stat; needs READ.</summary>
    /// <param name="ticket">The ticket of the session.</param>
    [AlwaysInterleave]
    Task<ZnodeData> GetAsync(SessionTicket? ticket = null);

    /// <summary>Reads the Stat, null if the znode does not exist, and the zxid of that state. Needs READ, as from ZooKeeper 3.9.2
    /// on.</summary>
    /// <param name="ticket">The ticket of the session.</param>
    [AlwaysInterleave]
    Task<ZnodeStat> FindAsync(SessionTicket? ticket = null);

    /// <summary>Like <see cref="FindAsync"/>, but without the zxid, for clients that do not track it.</summary>
    /// <param name="ticket">The ticket of the session.</param>
    [AlwaysInterleave]
    [return: Immutable]
    Task<Stat?> ExistsAsync(SessionTicket? ticket = null);

    /// <summary>Sets the data; needs WRITE.</summary>
    /// <param name="data">The data, which may be null.</param>
    /// <param name="expectedVersion">The version that the znode must have; -1 for any.</param>
    /// <param name="ticket">The ticket of the session.</param>
    /// <returns>The Stat, whose mzxid is the zxid of the write.</returns>
    [AlwaysInterleave]
    [return: Immutable]
    Task<Stat> SetAsync(byte[]? data, int expectedVersion = -1, SessionTicket? ticket = null);

    /// <summary>Deletes the znode, which must have no children; needs DELETE on its parent.</summary>
    /// <param name="expectedVersion">The version that the znode must have; -1 for any.</param>
    /// <param name="ticket">The ticket of the session.</param>
    /// <returns>The zxid of the deletion.</returns>
    [AlwaysInterleave]
    Task<long> DeleteAsync(int expectedVersion = -1, SessionTicket? ticket = null);

    /// <summary>Reads the names of the children, in byte order, and the Stat; needs READ.</summary>
    /// <param name="ticket">The ticket of the session.</param>
    [AlwaysInterleave]
    Task<ZnodeChildren> GetChildrenAsync(SessionTicket? ticket = null);

    /// <summary>Reads the ACL; needs READ or ADMIN. Digests are masked for clients without ADMIN.</summary>
    /// <param name="ticket">The ticket of the session.</param>
    [AlwaysInterleave]
    Task<ZnodeAcl> GetAclAsync(SessionTicket? ticket = null);

    /// <summary>Sets the ACL, and returns the zxid, which the Stat does not contain; needs ADMIN.</summary>
    /// <param name="acl">The ACL.</param>
    /// <param name="expectedAversion">The aversion that the znode must have; -1 for any.</param>
    /// <param name="ticket">The ticket of the session.</param>
    [AlwaysInterleave]
    Task<ZnodeStat> ReplaceAclAsync([Immutable] Acl[] acl, int expectedAversion = -1, SessionTicket? ticket = null);

    /// <summary>Like <see cref="ReplaceAclAsync"/>, but without the zxid, for clients that do not track it.</summary>
    /// <param name="acl">The ACL.</param>
    /// <param name="expectedAversion">The aversion that the znode must have; -1 for any.</param>
    /// <param name="ticket">The ticket of the session.</param>
    [AlwaysInterleave]
    [return: Immutable]
    Task<Stat> SetAclAsync([Immutable] Acl[] acl, int expectedAversion = -1, SessionTicket? ticket = null);

    /// <summary>Sends the events of the znode to an observer: creation, deletion, and changes of data and children. Like
    /// ZooKeeper's addWatch with the mode PERSISTENT.</summary>
    /// <param name="observer">Receives the events in order. The subscription lasts for five minutes, and not longer than its
    /// session; subscribing again renews it.</param>
    /// <param name="ticket">The ticket of the session. The observer receives only events of a znode that the ticket's identities
    /// may READ by the ACL at the time of the event (CVE-2024-23944).</param>
    /// <returns>The zxid after which the subscription starts. If a renewal returns another, events may be missing.</returns>
    Task<long> SubscribeAsync(IZnodeObserver observer, SessionTicket? ticket = null);

    /// <summary>Sends the events of the znode and of all its descendants to an observer: creation, deletion, and changes of data.
    /// Like ZooKeeper's addWatch with the mode PERSISTENT_RECURSIVE, which has no events for children.</summary>
    /// <param name="observer">As in <see cref="SubscribeAsync"/>. An observer with both subscriptions receives the events of
    /// both.</param>
    /// <param name="ticket">The ticket of the session. The ACL of each znode is checked, as in
    /// <see cref="SubscribeAsync"/>.</param>
    /// <returns>The zxid after which the subscription starts.</returns>
    Task<long> SubscribeRecursivelyAsync(IZnodeObserver observer, SessionTicket? ticket = null);

    /// <summary>Ends all subscriptions of an observer to this znode.</summary>
    Task UnsubscribeAsync(IZnodeObserver observer);
}

using Coordination.Grains.Messages;
using Orleans;
using Orleans.Concurrency;

namespace Coordination.Grains;

/// <summary>Applies several writes together. Its key is 0, and it runs on the silo that receives the call.</summary>
public interface IMultiGrain : IGrainWithIntegerKey
{
    /// <summary>Applies all operations with one zxid, or none. Each sees the effects of those before it.</summary>
    /// <param name="operations">The operations. Together they must fit into the request of a ZooKeeper client.</param>
    /// <param name="ticket">The ticket of the session.</param>
    /// <exception cref="ZnodeException">None was applied. <see cref="ZnodeException.FailedOperation"/> names the cause.</exception>
    [AlwaysInterleave]
    Task<CommittedMulti> CommitAsync([Immutable] ZnodeOperation[] operations, SessionTicket? ticket = null);
}

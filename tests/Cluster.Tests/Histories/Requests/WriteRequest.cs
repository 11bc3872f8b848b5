using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Requests;

/// <summary>A request that is either committed as one log entry or rejected.</summary>
internal abstract record WriteRequest : Request
{
    /// <summary>The parts of a multi, or the request itself.</summary>
    public abstract IReadOnlyList<SingleWrite> Parts { get; }

    /// <summary>Sends the request, with a number if it may be sent again.</summary>
    public abstract Task<Response> SendAsync(RawZooKeeperClient client, WriteNumber? number);

    public sealed override Task<Response> SendAsync(RawZooKeeperClient client) => SendAsync(client, null);
}

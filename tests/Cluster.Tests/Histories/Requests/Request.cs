using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Requests;

internal abstract record Request
{
    public abstract Task<Response> SendAsync(RawZooKeeperClient client);
}

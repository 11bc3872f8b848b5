using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Requests;

internal sealed record GetAclRequest(string Path) : Request
{
    public override async Task<Response> SendAsync(RawZooKeeperClient client) => Response.Of(
        await client.GetAclAsync(Path), (response, acl) => response with { Acl = acl.Entries, Stat = acl.Stat });

    public override string ToString() => $"getACL {Path}";
}

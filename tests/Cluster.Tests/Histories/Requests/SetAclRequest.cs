using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Requests;

/// <summary>Allows all clients the same operations. READ and ADMIN must stay allowed: without READ clients receive no events, and
/// without ADMIN no client could restore the ACL.</summary>
internal sealed record SetAclRequest(string Path, Permissions Allowed, int Version = -1) : SingleWrite(Path)
{
    public IReadOnlyList<AclEntry> Entries => [new(Allowed, "world", "anyone")];

    public override async Task<Response> SendAsync(RawZooKeeperClient client, WriteNumber? number) => Response.Of(
        await client.SetAclAsync(Path, Entries, Version, number), (response, stat) => response with { Stat = stat });

    public override MultiOperation ToPart() => throw new InvalidOperationException("setACL is no part of a multi");

    public override string ToString() => $"setACL {Path} {Allowed} version {Version}";
}

using Coordination.Inspection.Diagnosing;
using Coordination.Server.Cluster;

namespace Coordination.Hosting.Diagnosing;

/// <summary>The servers in the response to <c>diag</c>.</summary>
internal static class ListedServers
{
    public static List<ListedServer> Of(IReadOnlyList<ClusterMember> members, int ownId)
    {
        var self = members.FirstOrDefault(member => member.Id == ownId);
        return [.. members.Select(member => Of(member, self))];
    }

    private static ListedServer Of(ClusterMember member, ClusterMember? self)
    {
        string? plain = member.ClientAddress is not "" and var address && ConfigText.IsReachable(address) ? address : null;
        if (member.SecureAddress is not null || self?.SecureAddress is not { } own || HostOf(member) == HostOf(self)
            || !ConfigText.IsReachable(member.PeerAddress))
        {
            return new ListedServer(member.Id, plain, member.SecureAddress);
        }
        // The server has never served with a secure port. Machines usually have the same ports.
        return new ListedServer(member.Id, plain, HostOf(member) + own[own.LastIndexOf(':')..], IsAssumed: true);
    }

    private static string HostOf(ClusterMember member) => member.PeerAddress[..member.PeerAddress.LastIndexOf(':')];
}

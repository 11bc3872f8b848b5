using System.Net;
using System.Net.NetworkInformation;
using Coordination.Engine.Requests;
using Coordination.Engine.Security;
using Coordination.Protocol;
using Coordination.Server;

namespace Coordination.ZooKeeperFrontend.Control;

/// <summary>Decides which clients may change the cluster.</summary>
/// <param name="hasSuperuser">Whether the options define a superuser.</param>
internal sealed class Administrators(Replica replica, bool hasSuperuser)
{
    public bool HasSuperuser => hasSuperuser;

    // With a superuser, the address is no proof: a proxy on this machine can forward the connections of any client. A takeover
    // accepts it nevertheless, because its command reads ZooKeeper's files on this machine.
    public ControlGrant Check(ControlAccess access, Caller caller, EndPoint? remote)
    {
        if (access == ControlAccess.OrleansClient)
            return remote is IPEndPoint or null ? ControlGrant.None : ControlGrant.ByAddress;
        if (access == ControlAccess.SuperuserOrThisMachine ? AccessRules.IsSuperuser(caller.Identities) : MayWriteConfig(caller))
            return ControlGrant.ByIdentity;
        bool trustsAddress =
            access == ControlAccess.SuperuserOrThisMachine || (access == ControlAccess.Administrator && !hasSuperuser);
        return trustsAddress && remote is IPEndPoint { Address: var address } && IsThisMachine(address)
            ? ControlGrant.ByAddress
            : ControlGrant.None;
    }

    private static bool IsThisMachine(IPAddress address) => IPAddress.IsLoopback(address)
        || NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(static network => network.GetIPProperties().UnicastAddresses).Any(own => own.Address.Equals(address));

    private bool MayWriteConfig(Caller caller)
    {
        var tree = replica.State.Tree;
        using (replica.Lock.EnterRead())
        {
            var acl = tree.Acls.ArrayOf(tree.Find("/zookeeper/config"u8)!.AclId);
            return AccessRules.Allows(acl, Permissions.Write, caller.Identities);
        }
    }
}

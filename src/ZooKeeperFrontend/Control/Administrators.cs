using System.Net;
using Coordination.Engine.Requests;
using Coordination.Engine.Security;
using Coordination.Protocol;
using Coordination.Server;

namespace Coordination.ZooKeeperFrontend.Control;

/// <summary>Decides which clients may change the cluster.</summary>
/// <remarks>An address on this machine is no proof, because a proxy can forward the connections of any client.</remarks>
internal sealed class Administrators(Replica replica)
{
    public bool Permits(ControlAccess access, Caller caller, EndPoint? remote) => access switch
    {
        ControlAccess.OrleansClient => remote is not (IPEndPoint or null),
        ControlAccess.Superuser => AccessRules.IsSuperuser(caller.Identities),
        _ => Include(caller.Identities),
    };

    /// <summary>Whether a client with these identities is an administrator.</summary>
    public bool Include(Identity[] identities)
    {
        var tree = replica.State.Tree;
        using (replica.Lock.EnterRead())
        {
            var acl = tree.Acls.ArrayOf(tree.Find("/zookeeper/config"u8)!.AclId);
            return AccessRules.Allows(acl, Permissions.Write, identities);
        }
    }
}

using Coordination.Engine.Security;
using Coordination.Protocol;

namespace Coordination.ZooKeeperFrontend.Authentication;

/// <summary>Decides which identities the login of a SASL user grants.</summary>
/// <param name="SuperUsers">The users that are superusers; ZooKeeper's <c>zookeeper.superUser</c>.</param>
/// <param name="HasZooKeepersRule">Whether the user "super" matches every entry of the scheme sasl. Only the users of a zoo.cfg
/// expect that; elsewhere, anyone with a principal of that name could read everything.</param>
internal sealed record SaslRights(IReadOnlySet<string> SuperUsers, bool HasZooKeepersRule)
{
    public Identity[] IdentitiesOf(string user)
    {
        var own = new Identity(AuthenticationScheme.Sasl, user);
        if (SuperUsers.Contains(user))
            return [own, new(AuthenticationScheme.Super, string.Empty)];
        return HasZooKeepersRule && user == "super" ? [own, new(AuthenticationScheme.AnySasl, "*")] : [own];
    }
}

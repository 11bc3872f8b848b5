using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands;

/// <summary>The messages for a new znode that cannot get the ACL of its parent.</summary>
internal static class InheritedAcl
{
    public const string PassOption = "pass --acl";

    /// <summary>Prints the warning that a recipe would log.</summary>
    public static void WarnOfOpenZnodes(ICoordinationClient client) => ParentAcls.Of(client).Warn = static (parent, problem) =>
        Messages.Warning($"every client may use the new znodes below the protected znode {parent}, because {problem}");
}

using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Inspection;
using Coordination.Protocol;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands;

/// <summary>The messages for a new znode that cannot get the ACL of its parent.</summary>
internal static class InheritedAcl
{
    public const string PassOption = "pass --acl";

    /// <exception cref="ToolException">The client cannot copy the ACL.</exception>
    public static IReadOnlyList<Acl> Copy(this ParentAcl parent, string remedy) => parent.Entries ?? throw parent.Failure(remedy);

    public static ToolException Failure(this ParentAcl parent, string remedy) => new(
        ExitCode.AccessDenied, $"the ACL of {parent.Path} cannot be copied to a new znode, because {parent.Problem}; {remedy}");

    /// <summary>Prints the warning that a recipe would log.</summary>
    public static void WarnOfOpenZnodes(ICoordinationClient client) => ParentAcls.Of(client).Warn = static (parent, problem) =>
        Messages.Warning($"every client may use the new znodes below the protected znode {parent}, because {problem}");
}

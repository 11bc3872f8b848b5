namespace Coordination.Tool.Commands;

/// <summary>The advice for a new znode that cannot get the ACL of its parent.</summary>
internal static class InheritedAcl
{
    public const string PassOption = "pass --acl";
}

using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>The ACL that a recipe gives the children of a znode.</summary>
/// <param name="Entries">The entries; null for open znodes.</param>
/// <param name="Problem">Why the znodes are open although their parent is protected; otherwise null.</param>
internal sealed record ChosenAcl(AclDefaults.Fallback? Entries, string? Problem)
{
    internal static ChosenAcl Open { get; } = new(null, null);

    internal static ChosenAcl Of(IEnumerable<Acl> entries) => new(new AclDefaults.Fallback([.. entries]), null);

    internal CreateOptions ApplyTo(CreateOptions options) => Entries is null ? options : options with { Acl = Entries };
}

using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>The ACL that a recipe gives the children of a znode.</summary>
/// <param name="Entries">The entries, or a placeholder; null for open znodes.</param>
internal sealed record ChosenAcl(IReadOnlyList<Acl>? Entries)
{
    internal static ChosenAcl Open { get; } = new(Entries: null);

    internal static ChosenAcl Of(IEnumerable<Acl> entries) => new(new AclDefaults.Fallback([.. entries]));

    internal CreateOptions ApplyTo(CreateOptions options) => Entries is null ? options : options with { Acl = Entries };
}

namespace Coordination.Client.Recipes;

/// <summary>Selects the changes of a cache that concern the members of a group, or the instances of a service.</summary>
internal static class MemberChanges
{
    internal static IEnumerable<(string Id, CacheChange Change)> Of(CacheUpdate update, string parent) => update.Changes
        .Where(change => change.Path != parent)
        .Select(static change => change with { Before = IfMember(change.Before), Now = IfMember(change.Now) })
        .Where(static change => !change.IsEmpty)
        .Select(static change => (change.Path[(change.Path.LastIndexOf('/') + 1)..], change));

    internal static Func<CacheUpdate, IEnumerable<HandlerCall>>? CallsOf(Func<CacheChange, Task>? handler, string parent) =>
        handler is null
            ? null
            : update => Of(update, parent).Select(member => new HandlerCall(member.Change.Path, () => handler(member.Change)));

    // A persistent znode without data only contains other znodes, such as a nested group.
    private static Znode? IfMember(Znode? znode) => znode is { Stat.EphemeralOwner: 0, Data.IsEmpty: true } ? null : znode;
}

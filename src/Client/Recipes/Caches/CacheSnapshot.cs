using System.Collections;
using System.Collections.Immutable;

namespace Coordination.Client.Recipes;

/// <summary>The content of a <see cref="ZnodeCache"/> at one time. It never changes.</summary>
/// <remarks>The paths, the data, and the czxid, mzxid and version of each Stat are those of the tree at <see cref="Zxid"/>. The
/// Stat's fields about children and about the ACL can be from another time, so count children with <see cref="GetChildren"/>.
/// </remarks>
public sealed class CacheSnapshot
{
    internal const long NoZxid = -1;

    internal CacheSnapshot(long zxid, ImmutableDictionary<string, Entry> entries, ImmutableSortedSet<string> unreadable)
    {
        Zxid = zxid;
        Entries = entries;
        UnreadablePaths = unreadable;
    }

    /// <summary>A zxid at which the tree had this content. It is -1 if the server cannot provide that, like Apache ZooKeeper. The
    /// snapshot can then show a part of a transaction.</summary>
    public long Zxid { get; }

    /// <summary>The znodes that the client may read, by path.</summary>
    public IReadOnlyDictionary<string, Znode> Znodes => new ZnodeView(() => this);

    /// <summary>The paths of the znodes that exist, but that the client may not read. Their descendants are unknown.</summary>
    public IReadOnlySet<string> Unreadable => UnreadablePaths;

    internal static ImmutableSortedSet<string> NoNames { get; } = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    internal static CacheSnapshot Empty { get; } = new(NoZxid, ImmutableDictionary<string, Entry>.Empty, NoNames);

    /// <summary>The readable and the unreadable znodes. Invariant: the parent of each, except of the root, is readable.</summary>
    internal ImmutableDictionary<string, Entry> Entries { get; }

    internal ImmutableSortedSet<string> UnreadablePaths { get; }

    /// <summary>Returns a znode.</summary>
    /// <returns>False if it does not exist, is outside the cache's scope, or <see cref="IsUnreadable"/>.</returns>
    public bool TryGet(string path, out Znode znode)
    {
        var found = Find(path);
        znode = found.GetValueOrDefault();
        return found is not null;
    }

    /// <summary>Returns the names of a znode's cached children in ordinal order, including the unreadable ones.</summary>
    public IReadOnlyList<string> GetChildren(string path) => Entries.TryGetValue(path, out var entry) ? entry.Children : NoNames;

    /// <summary>Whether the path or one of its ancestors is in <see cref="Unreadable"/>.</summary>
    public bool IsUnreadable(string path)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        if (UnreadablePaths.IsEmpty)
            return false;
        while (path.Length > 1 && !UnreadablePaths.Contains(path))
            path = RecipeCreate.ParentOf(path);
        return UnreadablePaths.Contains(path);
    }

    internal Znode? Find(string path) => Entries.TryGetValue(path, out var entry) ? entry.Znode : null;

    /// <param name="Znode">Null if the client may not read it.</param>
    /// <param name="Children">The names of the cached children.</param>
    internal sealed record Entry(Znode? Znode, ImmutableSortedSet<string> Children);
}

/// <summary>The readable znodes of a snapshot. Each call and each enumeration uses one snapshot.</summary>
internal sealed class ZnodeView(Func<CacheSnapshot> current) : IReadOnlyDictionary<string, Znode>
{
    public int Count
    {
        get
        {
            var snapshot = current();
            return snapshot.Entries.Count - snapshot.UnreadablePaths.Count;
        }
    }

    public IEnumerable<string> Keys => this.Select(static pair => pair.Key);

    public IEnumerable<Znode> Values => this.Select(static pair => pair.Value);

    public Znode this[string key] =>
        current().Find(key) ?? throw new KeyNotFoundException($"the cache has no readable znode {key}");

    public bool ContainsKey(string key) => current().Find(key) is not null;

    public bool TryGetValue(string key, out Znode value) => current().TryGet(key, out value);

    public IEnumerator<KeyValuePair<string, Znode>> GetEnumerator()
    {
        foreach (var (path, entry) in current().Entries)
        {
            if (entry.Znode is { } znode)
                yield return new(path, znode);
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}

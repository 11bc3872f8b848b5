using System.Collections.Immutable;

namespace Coordination.Client.Recipes;

/// <summary>Derives a snapshot from an earlier one, with which it shares all that has not changed.</summary>
/// <param name="root">The path of the cache.</param>
/// <param name="origin">The earlier snapshot, or the empty one for a load.</param>
internal sealed class SnapshotBuilder(string root, CacheSnapshot origin)
{
    private readonly ImmutableDictionary<string, CacheSnapshot.Entry>.Builder _entries = origin.Entries.ToBuilder();
    private readonly ImmutableSortedSet<string>.Builder _unreadable = origin.UnreadablePaths.ToBuilder();
    // The lists that have changed. They replace those of the entries at the end, so that a load copies no list for each child.
    private readonly Dictionary<string, ImmutableSortedSet<string>.Builder> _children = new(StringComparer.Ordinal);

    internal CacheSnapshot Origin => origin;

    /// <summary>The paths that were put or removed, in that order and with repetitions.</summary>
    internal List<string> Touched { get; } = [];

    internal static string Join(string parent, string name) => parent == "/" ? parent + name : $"{parent}/{name}";

    internal bool IsReadable(string path) => _entries.TryGetValue(path, out var entry) && entry.Znode is not null;

    /// <summary>Adds or replaces a znode. It is ignored unless its parent is readable.</summary>
    /// <param name="path">The path.</param>
    /// <param name="znode">Null if the client may not read it.</param>
    /// <returns>Whether it is a readable znode that the builder did not have, so that it has no children here.</returns>
    internal bool Put(string path, Znode? znode)
    {
        var old = _entries.GetValueOrDefault(path);
        if (old is null && path != root && !TryAddName(path))
            return false;
        bool isSameZnode = znode is not null && old?.Znode?.Stat.Czxid == znode.Value.Stat.Czxid;
        if (old is not null && !isSameZnode)
            RemoveDescendants(path);
        _entries[path] = new(znode, isSameZnode ? old!.Children : CacheSnapshot.NoNames);
        if (znode is null)
            _unreadable.Add(path);
        else
            _unreadable.Remove(path);
        Touched.Add(path);
        return znode is not null && !isSameZnode;
    }

    /// <summary>Removes a znode with its descendants, if it is there.</summary>
    internal void Remove(string path)
    {
        if (!_entries.ContainsKey(path))
            return;
        RemoveDescendants(path);
        Drop(path);
        if (path != root)
            ChildrenOf(RecipeCreate.ParentOf(path)).Remove(NameOf(path));
    }

    internal CacheSnapshot Build(long zxid)
    {
        foreach (var (parent, names) in _children)
            _entries[parent] = _entries[parent] with { Children = names.ToImmutable() };
        return new CacheSnapshot(zxid, _entries.ToImmutable(), _unreadable.ToImmutable());
    }

    private static string NameOf(string path) => path[(path.LastIndexOf('/') + 1)..];

    private bool TryAddName(string path)
    {
        string parent = RecipeCreate.ParentOf(path);
        // Only a readable znode has a changed list.
        if (!_children.ContainsKey(parent) && !IsReadable(parent))
            return false;
        ChildrenOf(parent).Add(NameOf(path));
        return true;
    }

    private ImmutableSortedSet<string>.Builder ChildrenOf(string parent)
    {
        if (!_children.TryGetValue(parent, out var names))
            _children[parent] = names = _entries[parent].Children.ToBuilder();
        return names;
    }

    // It does not recurse, because a tree can be deeper than the stack.
    private void RemoveDescendants(string path)
    {
        List<string> found = [path];
        for (int i = 0; i < found.Count; i++)
        {
            string parent = found[i];
            IEnumerable<string> names = _children.Remove(parent, out var changed) ? changed : _entries[parent].Children;
            found.AddRange(names.Select(name => Join(parent, name)));
        }
        for (int i = found.Count - 1; i > 0; i--)
            Drop(found[i]);
    }

    private void Drop(string path)
    {
        _entries.Remove(path);
        _unreadable.Remove(path);
        Touched.Add(path);
    }
}

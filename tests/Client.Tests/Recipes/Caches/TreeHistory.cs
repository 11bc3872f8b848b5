using System.Collections.Immutable;
using System.Text;
using Coordination.Client.Recipes;

namespace Coordination.Client.Tests.Recipes.Caches;

/// <summary>The state of a tree at each zxid, from a replay of the log for a client that may read everything.</summary>
/// <remarks>The log's changes have no ACLs. So a znode is hidden from other clients if <see cref="IsHidden"/> says so, and all
/// writers follow that rule.</remarks>
internal sealed class TreeHistory
{
    private readonly List<long> _zxids = [];
    private readonly List<ImmutableSortedDictionary<string, Node>> _trees = [];

    /// <summary>A name that begins with h is hidden at first, and each new ACL changes that.</summary>
    public static bool IsHidden(string path, int aclVersion) => path[path.LastIndexOf('/') + 1] == 'h' ^ (aclVersion % 2 == 1);

    /// <summary>Reads the changes from a zxid at which the tree did not exist, until a change that is known to exist.</summary>
    public static async Task<TreeHistory> ReadAsync(ICoordinationClient owner, string root, long after, long last)
    {
        var history = new TreeHistory();
        var tree = ImmutableSortedDictionary.Create<string, Node>(StringComparer.Ordinal);
        history.Add(after, tree);
        await foreach (var change in owner.WatchChangesAsync(root, after))
        {
            string path = change.Path;
            string text = Encoding.UTF8.GetString(change.Data.GetValueOrDefault().Span);
            tree = change.Kind switch
            {
                ZnodeChangeKind.Created => tree.Add(path, new Node(text, change.Zxid, change.Zxid, 0, 0)),
                ZnodeChangeKind.DataSet =>
                    tree.SetItem(path, tree[path] with { Text = text, Mzxid = change.Zxid, Version = tree[path].Version + 1 }),
                ZnodeChangeKind.AclSet => tree.SetItem(path, tree[path] with { AclVersion = tree[path].AclVersion + 1 }),
                ZnodeChangeKind.Deleted => tree.Remove(path),
                _ => throw new InvalidOperationException($"the log lacks the changes up to {change.Zxid}"),
            };
            if (change.IsLastOfZxid)
                history.Add(change.Zxid, tree);
            if (change.IsLastOfZxid && change.Zxid >= last)
                break;
        }
        return history;
    }

    /// <summary>Describes a snapshot like <see cref="Describe(string, CacheScope, long)"/>, by walking through its lists.</summary>
    public static List<string> Describe(string root, CacheSnapshot snapshot)
    {
        var lines = new List<string>();
        Walk(root);
        Assert.Equal(lines.Count, snapshot.Znodes.Count + snapshot.Unreadable.Count);
        return [.. lines.Order(StringComparer.Ordinal)];

        void Walk(string path)
        {
            if (snapshot.TryGet(path, out var znode))
                lines.Add($"{path} {znode.Text} {znode.Stat.Czxid} {znode.Stat.Mzxid} {znode.Version}");
            else if (snapshot.Unreadable.Contains(path))
                lines.Add($"{path} ?");
            else
                Assert.Equal(root, path);
            foreach (string name in snapshot.GetChildren(path))
                Walk($"{path}/{name}");
        }
    }

    /// <summary>Describes what a cache of another client must contain at a zxid.</summary>
    public List<string> Describe(string root, CacheScope scope, long zxid)
    {
        int index = _zxids.BinarySearch(zxid);
        var (lines, listed) = (new List<string>(), new HashSet<string>());
        foreach (var (path, node) in _trees[index >= 0 ? index : ~index - 1])
        {
            if (path != root && !listed.Contains(path[..path.LastIndexOf('/')]))
                continue;
            bool isHidden = IsHidden(path, node.AclVersion);
            lines.Add(isHidden ? $"{path} ?" : $"{path} {node.Text} {node.Czxid} {node.Mzxid} {node.Version}");
            if (!isHidden && (scope == CacheScope.Tree || (scope == CacheScope.Children && path == root)))
                listed.Add(path);
        }
        return [.. lines.Order(StringComparer.Ordinal)];
    }

    private void Add(long zxid, ImmutableSortedDictionary<string, Node> tree)
    {
        _zxids.Add(zxid);
        _trees.Add(tree);
    }

    private sealed record Node(string Text, long Czxid, long Mzxid, int Version, int AclVersion);
}

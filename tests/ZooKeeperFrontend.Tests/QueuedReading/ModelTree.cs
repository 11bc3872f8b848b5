using System.Security.Cryptography;

namespace Coordination.ZooKeeperFrontend.Tests.QueuedReading;

/// <summary>A subtree and the watches of the one session that uses it, changed by one request after the other.</summary>
/// <param name="root">The top of the subtree.</param>
/// <param name="notify">Receives the events.</param>
internal sealed class ModelTree(string root, Action<WatchEventType, string> notify)
{
    public Dictionary<string, ModelZnode> Znodes { get; } = new() { [root] = new ModelZnode([], false) };

    public HashSet<string> DataWatches { get; } = [];

    public HashSet<string> ChildWatches { get; } = [];

    public bool HasRecursiveWatch { get; set; }

    public ErrorCode CheckRead(string path) =>
        !Znodes.TryGetValue(path, out var znode) ? ErrorCode.NoNode : znode.IsReadable ? ErrorCode.Ok : ErrorCode.NoAuth;

    public void Create(string path, byte[] data, bool isEphemeral = false)
    {
        var znode = Znodes[path] = new ModelZnode(data, isEphemeral);
        Fire(WatchEventType.NodeCreated, path, znode, DataWatches.Remove(path) || HasRecursiveWatch);
        ChangeChildren(path, static (children, name) => children.Add(name));
    }

    public void SetData(string path, byte[] data)
    {
        var znode = Znodes[path];
        (znode.Data, znode.Version) = (ModelZnode.Describe(data), znode.Version + 1);
        Fire(WatchEventType.NodeDataChanged, path, znode, DataWatches.Remove(path) || HasRecursiveWatch);
    }

    public void Delete(string path)
    {
        Znodes.Remove(path, out var znode);
        bool hadDataWatch = DataWatches.Remove(path);
        Fire(WatchEventType.NodeDeleted, path, znode!, ChildWatches.Remove(path) || hadDataWatch || HasRecursiveWatch);
        ChangeChildren(path, static (children, name) => children.Remove(name));
    }

    private void ChangeChildren(string child, Action<SortedSet<string>, string> change)
    {
        int slash = child.LastIndexOf('/');
        string path = child[..slash];
        var parent = Znodes[path];
        change(parent.Children, child[(slash + 1)..]);
        parent.Cversion++;
        Fire(WatchEventType.NodeChildrenChanged, path, parent, ChildWatches.Remove(path));
    }

    private void Fire(WatchEventType type, string path, ModelZnode znode, bool isWatched)
    {
        if (isWatched && znode.IsReadable)
            notify(type, path);
    }
}

/// <summary>A znode of a <see cref="ModelTree"/>. Its parts are texts, which are compared with those of responses.</summary>
internal sealed class ModelZnode(byte[] data, bool isEphemeral)
{
    public string Data { get; set; } = Describe(data);

    public bool IsEphemeral => isEphemeral;

    public bool IsReadable { get; set; } = true;

    public int AclEntries { get; set; } = 1;

    public int Version { get; set; }

    public int Cversion { get; set; }

    public int Aversion { get; set; }

    public SortedSet<string> Children { get; } = new(StringComparer.Ordinal);

    public string Names => string.Join(',', Children);

    public string Stat => $"{(Version, Cversion, Aversion, Children.Count, IsEphemeral)}";

    public static string Describe(byte[] data) => $"{data.Length}:{Convert.ToHexString(SHA256.HashData(data), 0, 4)}";

    public static string ReadData(ref JuteReader reader) => Describe(reader.ReadBuffer()!);

    public static string ReadNames(ref JuteReader reader) => string.Join(',', reader.ReadStrings());

    public static string ReadStat(ref JuteReader reader)
    {
        var stat = ReadFrames.ReadStat(ref reader);
        return $"{(stat.Version, stat.Cversion, stat.Aversion, stat.NumChildren, stat.EphemeralOwner != 0)}";
    }
}

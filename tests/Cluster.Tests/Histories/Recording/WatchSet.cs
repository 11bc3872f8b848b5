using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories.Recording;

/// <summary>The watches of a client, by kind and path.</summary>
internal sealed class WatchSet
{
    public HashSet<string> Data { get; } = [];

    /// <summary>The watches of exists on missing znodes.</summary>
    public HashSet<string> Exists { get; } = [];

    public HashSet<string> Children { get; } = [];

    public HashSet<string> Persistent { get; } = [];

    public HashSet<string> Recursive { get; } = [];

    public bool IsEmpty =>
        Data.Count + Exists.Count + Children.Count + Persistent.Count + Recursive.Count == 0;

    public WatchSet Copy()
    {
        var copy = new WatchSet();
        copy.Data.UnionWith(Data);
        copy.Exists.UnionWith(Exists);
        copy.Children.UnionWith(Children);
        copy.Persistent.UnionWith(Persistent);
        copy.Recursive.UnionWith(Recursive);
        return copy;
    }

    /// <summary>Adds the watch of a read, depending on its response.</summary>
    public void Set(ReadKind kind, string path, ErrorCode error)
    {
        if (error == ErrorCode.Ok)
            (kind == ReadKind.Children ? Children : Data).Add(path);
        else if (error == ErrorCode.NoNode && kind == ReadKind.Exists)
            Exists.Add(path);
    }

    public void Set(AddWatchMode mode, string path) =>
        (mode == AddWatchMode.Persistent ? Persistent : Recursive).Add(path);

    /// <summary>Removes the one-shot watches that an event triggers, like ZooKeeper's client.</summary>
    public void RemoveTriggered(WatchEventType type, string path)
    {
        if (type != WatchEventType.NodeChildrenChanged)
        {
            Data.Remove(path);
            Exists.Remove(path);
        }
        if (type is WatchEventType.NodeDeleted or WatchEventType.NodeChildrenChanged)
            Children.Remove(path);
    }

    public override string ToString() =>
        $"data [{string.Join(' ', Data)}] exists [{string.Join(' ', Exists)}] children [{string.Join(' ', Children)}] "
        + $"persistent [{string.Join(' ', Persistent)}] recursive [{string.Join(' ', Recursive)}]";
}

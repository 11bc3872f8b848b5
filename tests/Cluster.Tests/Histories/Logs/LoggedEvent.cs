using System.Text;
using Coordination.Engine.Log;

namespace Coordination.Cluster.Tests.Histories.Logs;

/// <summary>A watch event that a log entry triggers.</summary>
internal readonly record struct LoggedEvent(WatchEventType Type, string Path)
{
    /// <summary>Returns the events of an entry, in order.</summary>
    public static IEnumerable<LoggedEvent> Of(LogEntry entry) => entry.Change.Kind switch
    {
        EntryKind.Multi or EntryKind.CloseSession => entry.Change.Items.SelectMany(OfChange),
        _ => OfChange(entry.Change),
    };

    public override string ToString() => $"{Type} {Path}";

    private static IEnumerable<LoggedEvent> OfChange(Change change)
    {
        string path = Encoding.UTF8.GetString(change.Path.Span);
        switch (change.Kind)
        {
            case EntryKind.Create:
                yield return new LoggedEvent(WatchEventType.NodeCreated, path);
                yield return new LoggedEvent(WatchEventType.NodeChildrenChanged, Paths.ParentOf(path));
                break;
            case EntryKind.Delete:
                yield return new LoggedEvent(WatchEventType.NodeDeleted, path);
                yield return new LoggedEvent(WatchEventType.NodeChildrenChanged, Paths.ParentOf(path));
                break;
            case EntryKind.SetData:
                yield return new LoggedEvent(WatchEventType.NodeDataChanged, path);
                break;
        }
    }
}

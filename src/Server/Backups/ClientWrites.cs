using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Engine.Tree;
using Coordination.Storage;

namespace Coordination.Server.Backups;

/// <summary>Distinguishes the data of clients from what an idle service writes: epochs, sessions, and its own znodes.</summary>
internal static class ClientWrites
{
    /// <summary>Whether a client has ever changed a znode or a counter, also before a restore or an import.</summary>
    public static bool AreIn(Replica replica)
    {
        using (replica.Lock.EnterRead())
        {
            // The pzxid remembers children that were deleted again.
            if (replica.State.HasCounters || replica.State.Tree.Root is { Pzxid: not 0 } or { ChildCount: > 1 })
                return true;
            var walk = new ZnodeWalk(replica.State.Tree.Root);
            while (walk.MoveNext())
            {
                if (walk.Current is { Mzxid: not 0 } or { Aversion: > 0 } && !BelongsToService(walk.Current.GetPath()))
                    return true;
            }
            return false;
        }
    }

    /// <summary>Returns the time of the first such change in a row; null if there is none.</summary>
    public static DateTimeOffset? FindFirst(in LogRow row)
    {
        var entries = new BatchReader(row.Body);
        while (entries.TryRead(out var entry))
        {
            if (IsOfClient(entry.Change))
                return DateTimeOffset.FromUnixTimeMilliseconds(entry.Header.Time);
        }
        return null;
    }

    // The end of a session deletes only znodes that a restore deletes anyway.
    private static bool IsOfClient(Change change) => change.Kind switch
    {
        EntryKind.Create or EntryKind.Delete or EntryKind.SetData => !BelongsToService(change.Path.Span),
        EntryKind.SetAcl or EntryKind.Counter => true,
        EntryKind.Multi => change.Items.Any(IsOfClient),
        _ => false,
    };

    private static bool BelongsToService(ReadOnlySpan<byte> path) =>
        path.SequenceEqual("/zookeeper/config"u8) || path.SequenceEqual("/zookeeper/extensions"u8)
        || path.StartsWith("/zookeeper/stopping-"u8) || ZnodePath.IsAtOrBelow(path, "/zookeeper/orleans"u8);
}

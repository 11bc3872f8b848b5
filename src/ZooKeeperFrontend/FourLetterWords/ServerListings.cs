using System.Text;
using Coordination.Engine.Tree;
using Coordination.Engine.Watches;
using Coordination.Server;
using Coordination.Server.Cluster;
using Coordination.Server.Sessions;
using Coordination.ZooKeeperFrontend.Connections;
using Coordination.ZooKeeperFrontend.Serving;

namespace Coordination.ZooKeeperFrontend.FourLetterWords;

/// <summary>Lists connections, session timeouts, ephemeral znodes and watches.</summary>
/// <remarks>There may be a million watches, so they are enumerated lazily, a few hundred for each hold of a lock. As in ZooKeeper,
/// a listing is therefore not of one moment.</remarks>
internal sealed class ServerListings(
    ConnectionTable connections, SessionTracker tracker, Replica replica, ServingState serving, ClusterView cluster)
{
    private const int SessionsPerLock = 64;
    private const int WatchesPerLock = 512;

    public IEnumerable<ConnectionSnapshot> Connections() =>
        connections.Connections.Select(static connection => connection.Value.ToFigures(connection.Key));

    /// <summary>Whether ZooKeeper would know when sessions expire. Its followers, observers and read-only servers do not.</summary>
    public bool ListsExpiries => serving.Mode == ServingMode.ReadWrite && cluster.IsLeader;

    /// <summary>The sessions of all silos by the time at which they expire, in milliseconds of the monotonic clock.</summary>
    /// <remarks>Only its own silo knows when a client was last active, so any other session is listed with its full timeout.
    /// </remarks>
    public IReadOnlyList<KeyValuePair<long, List<long>>> Expiries()
    {
        var own = tracker.Expiries.DistinctBy(static session => session.Key).ToDictionary();
        long now = tracker.Now, tick = (long)tracker.TickTime.TotalMilliseconds;
        return ByTime(Sessions().Select(session => KeyValuePair.Create(
            session.Id, own.GetValueOrDefault(session.Id, (((now + session.Timeout) / tick) + 1) * tick))));
    }

    /// <summary>Like <see cref="Expiries"/>, for the sessions of this silo.</summary>
    public IReadOnlyList<KeyValuePair<long, List<long>>> OwnExpiries() => ByTime(tracker.Expiries);

    /// <summary>The sessions of all silos, in the order of their ids.</summary>
    public IReadOnlyList<ListedSession> Sessions()
    {
        long[] ids;
        using (replica.Lock.EnterRead())
            ids = [.. replica.State.Sessions.Keys];
        Array.Sort(ids);
        var sessions = new List<ListedSession>(ids.Length);
        foreach (long[] chunk in ids.Chunk(SessionsPerLock))
        {
            using (replica.Lock.EnterRead())
            {
                foreach (long id in chunk)
                {
                    if (replica.State.Sessions.TryGetValue(id, out var open))
                        sessions.Add(new ListedSession(id, open.TimeoutMilliseconds, open.Ephemerals.Count > 0));
                }
            }
            replica.Lock.YieldToWriter();
        }
        return sessions;
    }

    /// <summary>Converts a time of the monotonic clock.</summary>
    public DateTimeOffset DateOf(long milliseconds) =>
        DateTimeOffset.UtcNow + TimeSpan.FromMilliseconds(milliseconds - tracker.Now);

    public IReadOnlyList<long> SessionsWithEphemerals() =>
        [.. Sessions().Where(static session => session.HasEphemerals).Select(static session => session.Id)];

    /// <summary>The paths of a session's ephemeral znodes.</summary>
    public IEnumerable<string> EphemeralsOf(long session)
    {
        OwnedZnodes.Snapshot? owned;
        using (replica.Lock.EnterRead())
            owned = replica.State.Sessions.GetValueOrDefault(session)?.Ephemerals.TakeSnapshot();
        replica.Lock.YieldToWriter();
        return owned?.Znodes.Select(static node => Encoding.UTF8.GetString(node.GetPath())) ?? [];
    }

    /// <summary>The sessions with data watches, and the watched paths, in no order. The paths of a session can be enumerated once,
    /// before the next session.</summary>
    public IEnumerable<KeyValuePair<long, IEnumerable<string>>> Watches()
    {
        foreach (var connection in SessionConnections())
        {
            using var parts = DataWatches(connection.Watcher).GetEnumerator();
            if (parts.MoveNext())
                yield return new(connection.Session.Id, Texts(parts));
        }
    }

    /// <summary>The paths with data watches, and the sessions that have set them, in no order.</summary>
    public IEnumerable<KeyValuePair<string, List<long>>> WatchesByPath() =>
        SessionsByPath().Select(static watched => KeyValuePair.Create(Encoding.UTF8.GetString(watched.Key), watched.Value));

    /// <summary>The number of connections with data watches, of watched paths, and of data watches.</summary>
    public (int Connections, int Paths, int Watches) WatchSummary()
    {
        int watches = 0, paths = 0;
        var watching = new HashSet<long>();
        foreach (var (_, sessions) in SessionsByPath())
        {
            paths++;
            watches += sessions.Count;
            foreach (long session in sessions)
                watching.Add(session);
        }
        return (watching.Count, paths, watches);
    }

    private static List<KeyValuePair<long, List<long>>> ByTime(IEnumerable<KeyValuePair<long, long>> timesBySession)
    {
        var expiries = new SortedDictionary<long, List<long>>();
        foreach (var (session, time) in timesBySession)
        {
            if (!expiries.TryGetValue(time, out var sessions))
                expiries.Add(time, sessions = []);
            sessions.Add(session);
        }
        return [.. expiries];
    }

    // The list of sessions is reused for the next path.
    private IEnumerable<KeyValuePair<byte[], List<long>>> SessionsByPath()
    {
        var listing = new WatchersByPath(replica.State.Watches);
        var watches = new List<KeyValuePair<byte[], Watcher>>(WatchesPerLock);
        var sessions = new List<long>();
        foreach (var connection in SessionConnections())
        {
            int position = 0;
            for (bool hasMore = true; hasMore;)
            {
                hasMore = listing.List(connection.Watcher, ref position, WatchesPerLock, watches);
                for (int i = 0; i < watches.Count; i++)
                {
                    if (watches[i].Value is ConnectionWatcher watcher)
                        sessions.Add(watcher.SessionId);
                    bool isLast = i + 1 == watches.Count || !ReferenceEquals(watches[i + 1].Key, watches[i].Key);
                    if (!isLast || sessions.Count == 0)
                        continue;
                    yield return new(watches[i].Key, sessions);
                    sessions.Clear();
                }
                watches.Clear();
                Thread.Yield();
            }
        }
    }

    // The list is reused for the next part. A connection may have a million watches, and setting a watch needs the same lock.
    private IEnumerable<List<byte[]>> DataWatches(Watcher watcher)
    {
        var paths = new List<byte[]>(WatchesPerLock);
        int position = 0;
        for (bool hasMore = true; hasMore;)
        {
            hasMore = replica.State.Watches.ListDataWatches(watcher, ref position, WatchesPerLock, paths);
            if (paths.Count > 0)
                yield return paths;
            paths.Clear();
            Thread.Yield();
        }
    }

    private static IEnumerable<string> Texts(IEnumerator<List<byte[]>> parts)
    {
        do
        {
            foreach (byte[] path in parts.Current)
                yield return Encoding.UTF8.GetString(path);
        }
        while (parts.MoveNext());
    }

    private IEnumerable<ClientConnection> SessionConnections() =>
        connections.Connections.Select(static connection => connection.Value.Connection).OfType<ClientConnection>();
}

/// <summary>An open session, with its timeout in milliseconds.</summary>
internal readonly record struct ListedSession(long Id, int Timeout, bool HasEphemerals);

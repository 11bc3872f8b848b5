using Coordination.Engine;
using Coordination.Engine.ChangeStreams;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Memory;
using Coordination.ZooKeeperFrontend.Connections;
using Coordination.ZooKeeperFrontend.Requests;
using Coordination.ZooKeeperFrontend.Sharing;

namespace Coordination.ZooKeeperFrontend.ChangeStreams;

/// <summary>The update watches of a connection, by the numbers that the client has given them.</summary>
/// <remarks>The caller holds the replica's lock, except for <see cref="RemoveAllAsync"/>.</remarks>
internal sealed class UpdateWatches(
    ClientChannel channel, ConnectionWatcher watcher, Replica replica, LogTailReader tail, UpdateHistory history,
    MemoryBudget memory, TimeSliceScheduler slices, FrontendLog log)
{
    private const int GuaranteedWatches = 256;
    // A ping has a few bytes, so its response and its time under the lock need a limit.
    private const int MaxProgressPerPing = 1024;

    private Dictionary<int, LinkedListNode<StreamWatch>>? _watches;
    // The watches that report their progress, in the order of their turns. The node of a cache's watch is in no list.
    private LinkedList<StreamWatch>? _turns;

    private enum Mode
    {
        Remove = -1,
        Znode,
        Tree,
        CachedChildren,
        CachedTree,
    }

    /// <summary>Answers a watchFrom, and starts or removes the watch. The response precedes all updates.</summary>
    public void Answer(RequestHeader header, ref JuteReader record)
    {
        var error = CarryOut(ref record, out var started);
        ResponseFrame.Write(channel.Outbox.Buffer, header.Xid, replica.State.LastZxid, error);
        started?.Start();
    }

    /// <summary>Writes how far the watches have come, so that a client that reconnects later does not start from an old zxid.
    /// Called for each ping, with the outbox's gate held.</summary>
    public void WriteProgress()
    {
        if (_turns is null)
            return;
        for (int remaining = Math.Min(_turns.Count, MaxProgressPerPing); remaining > 0; remaining--)
        {
            var next = _turns.First!;
            next.Value.WriteProgress();
            _turns.Remove(next);
            _turns.AddLast(next);
        }
    }

    /// <summary>Sends no more updates: nothing may follow the response to closeSession.</summary>
    public void SessionClosed()
    {
        if (_watches is null)
            return;
        foreach (var watch in _watches.Values)
            watch.Value.Stop();
    }

    /// <summary>Removes the watches of a lost connection incrementally. The caller holds no lock.</summary>
    public async ValueTask RemoveAllAsync()
    {
        if (_watches is null)
            return;
        foreach (var some in _watches.Values.Chunk(ConnectionWatcher.MaxWatchesPerLock))
        {
            using (replica.Lock.EnterRead())
                Array.ForEach(some, Remove);
            if (some.Length < ConnectionWatcher.MaxWatchesPerLock)
                return;
            await slices.NextSlice();
            replica.Lock.YieldToWriter();
        }
    }

    private ErrorCode CarryOut(ref JuteReader record, out StreamWatch? started)
    {
        started = null;
        int number = record.ReadInt();
        var path = record.ReadUtf8();
        var mode = (Mode)record.ReadInt();
        long after = record.ReadLong();
        _watches ??= [];
        if (mode == Mode.Remove)
        {
            if (!_watches.Remove(number, out var removed))
                return ErrorCode.NoWatcher;
            Remove(removed);
            return ErrorCode.Ok;
        }
        bool isForCache = mode is Mode.CachedChildren or Mode.CachedTree;
        if (!ZnodePath.IsValid(path) || !Enum.IsDefined(mode) || (isForCache && after != -1) || _watches.ContainsKey(number))
            return ErrorCode.BadArguments;
        // A cache continues with a persistent watch, which is much smaller. The limit leaves room for those before clients are
        // slowed.
        if (_watches.Count >= GuaranteedWatches && memory.Used > memory.Shares.Unthrottled)
            return ErrorCode.LimitExceeded;
        var scope = mode switch
        {
            Mode.Znode => UpdateScope.Znode,
            Mode.CachedChildren => UpdateScope.Children,
            _ => UpdateScope.Tree,
        };
        started = isForCache
            ? new CacheWatch(channel, watcher, number, path.ToArray(), scope, replica, memory)
            : new UpdateWatch(channel, watcher, number, path.ToArray(), scope, after, replica, tail, history, memory, log);
        _watches.Add(number, isForCache ? new(started) : (_turns ??= []).AddLast(started));
        replica.State.UpdateSubscribers.Add(started.Top, scope, started);
        Count(started, 1);
        return ErrorCode.Ok;
    }

    private void Remove(LinkedListNode<StreamWatch> node)
    {
        var watch = node.Value;
        node.List?.Remove(node);
        replica.State.UpdateSubscribers.Remove(watch.Top, watch.Scope, watch);
        watch.Stop();
        Count(watch, -1);
    }

    private void Count(StreamWatch watch, int change)
    {
        lock (channel.Outbox.Gate)
        {
            channel.Memory.UpdateWatchBytes += change * watch.Bytes;
            channel.Memory.UpdateWatchCount += change;
        }
    }

    public sealed class Factory(
        Replica replica, LogTailReader tail, UpdateHistory history, MemoryBudget memory, TimeSliceScheduler slices, FrontendLog log)
    {
        public UpdateWatches Create(ClientChannel channel, ConnectionWatcher watcher) =>
            new(channel, watcher, replica, tail, history, memory, slices, log);
    }
}

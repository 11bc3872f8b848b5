using Coordination.Engine;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Memory;
using Coordination.ZooKeeperFrontend.Connections;
using Coordination.ZooKeeperFrontend.Requests;

namespace Coordination.ZooKeeperFrontend.Updates;

/// <summary>The update watches of a connection, by the numbers that the client has given them.</summary>
/// <remarks>The caller holds the replica's lock.</remarks>
internal sealed class UpdateWatches(
    ClientChannel channel, ConnectionWatcher watcher, Replica replica, LogTailReader tail, UpdateHistory history,
    MemoryBudget memory, FrontendLog log)
{
    private const int MaxWatches = 256;
    private const int RemoveMode = -1;

    private Dictionary<int, UpdateWatch>? _watches;

    /// <summary>Answers a watchFrom, and starts or removes the watch. The response precedes all updates.</summary>
    public void Answer(RequestHeader header, ref JuteReader record)
    {
        var error = CarryOut(ref record, out var started);
        ResponseFrame.Write(channel.Outbox.Buffer, header.Xid, replica.State.LastZxid, error);
        started?.Start();
    }

    /// <summary>Writes how far each watch has come, so that a client that reconnects later does not start from an old zxid. Called
    /// for each ping, with the outbox's gate held.</summary>
    public void WriteProgress()
    {
        if (_watches is null)
            return;
        foreach (var watch in _watches.Values)
            watch.WriteProgress();
    }

    /// <summary>Sends no more updates: nothing may follow the response to closeSession.</summary>
    public void SessionClosed()
    {
        if (_watches is null)
            return;
        foreach (var watch in _watches.Values)
            watch.Stop();
    }

    public void ConnectionLost()
    {
        if (_watches is null)
            return;
        foreach (var watch in _watches.Values)
            watch.Remove();
    }

    private ErrorCode CarryOut(ref JuteReader record, out UpdateWatch? started)
    {
        started = null;
        int number = record.ReadInt();
        var path = record.ReadUtf8();
        int mode = record.ReadInt();
        long after = record.ReadLong();
        _watches ??= [];
        if (mode == RemoveMode)
        {
            if (!_watches.Remove(number, out var removed))
                return ErrorCode.NoWatcher;
            removed.Remove();
            return ErrorCode.Ok;
        }
        if (!ZnodePath.IsValid(path) || mode is not (0 or 1) || _watches.ContainsKey(number))
            return ErrorCode.BadArguments;
        if (_watches.Count >= MaxWatches)
            return ErrorCode.LimitExceeded;
        started = new UpdateWatch(
            channel, watcher, number, path.ToArray(), isRecursive: mode == 1, after, replica, tail, history, memory, log);
        _watches.Add(number, started);
        return ErrorCode.Ok;
    }

    public sealed class Factory(Replica replica, LogTailReader tail, UpdateHistory history, MemoryBudget memory, FrontendLog log)
    {
        public UpdateWatches Create(ClientChannel channel, ConnectionWatcher watcher) =>
            new(channel, watcher, replica, tail, history, memory, log);
    }
}

using Coordination.Server;
using Coordination.ZooKeeperFrontend.Connections;

namespace Coordination.ZooKeeperFrontend.Sharing;

/// <summary>Starts to send the events of a row, after it is applied.</summary>
/// <remarks>The thread that applies entries sends to a few connections itself, which is fastest. For more, it would fall behind the
/// log, and all writes of this silo would wait for other clients' events. So those are sent in time slices. Events that arrive
/// before a connection's time slice are sent together. Only the thread that applies entries calls this class.</remarks>
internal sealed class EventSender(Replica replica, TimeSliceScheduler slices) : IAfterApply
{
    private const int MaxConnectionsAtOnce = 4;
    private const int ConnectionsPerSlice = 32;

    private readonly List<ClientChannel> _channels = [];

    /// <summary>Adds a connection that has new events, and is not here or in a waiting time slice.</summary>
    public void Add(ClientChannel channel)
    {
        if (_channels.Count == 0)
            replica.CallAfterApply(this);
        _channels.Add(channel);
    }

    public void AfterApply()
    {
        if (_channels.Count <= MaxConnectionsAtOnce)
        {
            foreach (var channel in _channels)
                channel.SendEvents();
        }
        else
        {
            foreach (var channels in _channels.Chunk(ConnectionsPerSlice))
                slices.NextSlice(isLight: true).UnsafeOnCompleted(() => Array.ForEach(channels, static one => one.SendEvents()));
        }
        _channels.Clear();
    }
}

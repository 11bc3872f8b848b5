using Coordination.Engine.ChangeStreams;
using Coordination.Server;
using Coordination.Server.Memory;
using Coordination.ZooKeeperFrontend.Connections;

namespace Coordination.ZooKeeperFrontend.ChangeStreams;

/// <summary>Sends what a cache needs to stay exact: each change of what its client can read or list, from now on.</summary>
/// <remarks>It never reads the log. If the client falls behind, the watch reports that and ends. So an update, or the end, always
/// precedes the responses that show the change, and a cache knows without a request how far it has come.</remarks>
internal sealed class CacheWatch(
    ClientChannel channel, ConnectionWatcher watcher, int number, byte[] top, UpdateScope scope, Replica replica,
    MemoryBudget memory) : StreamWatch(top, scope)
{
    // Guarded by the outbox's gate.
    private bool _hasEnded;

    /// <inheritdoc/>
    public override void Start() => UpdateFrame.WriteProgress(channel.Outbox.Buffer, number, replica.State.LastZxid);

    /// <inheritdoc/>
    public override void Stop()
    {
        lock (channel.Outbox.Gate)
            _hasEnded = true;
    }

    /// <inheritdoc/>
    public override void Take(UpdateBatch batch, long place) => Send(batch, place);

    /// <inheritdoc/>
    public override void Miss(long zxid, long place) => Send(null, place);

    private void Send(UpdateBatch? batch, long place)
    {
        lock (channel.Outbox.Gate)
        {
            if (_hasEnded)
                return;
            _hasEnded = batch is null || !KeepsUp(channel, memory);
            channel.Outbox.Events.Add(_hasEnded ? null : batch, place, number, watcher, isForCache: true);
            channel.EventsAdded();
        }
    }
}

using Coordination.Engine.ChangeStreams;
using Coordination.Server.Memory;
using Coordination.ZooKeeperFrontend.Connections;

namespace Coordination.ZooKeeperFrontend.ChangeStreams;

/// <summary>A watch that a client has started with watchFrom.</summary>
internal abstract class StreamWatch(byte[] top, UpdateScope scope) : UpdateSubscriber
{
    // The watch, its place among the subscribers, and the tasks of a replay that waits for memory.
    private const int Overhead = 2560;

    /// <summary>The watched path in UTF-8.</summary>
    public byte[] Top => top;

    public UpdateScope Scope => scope;

    /// <summary>The memory of the watch. The subscribers have a copy of the path.</summary>
    public long Bytes => Overhead + (2L * top.Length);

    /// <summary>Starts the watch. The caller holds the replica's lock and the outbox's gate, and no entry is applied in part.
    /// </summary>
    public abstract void Start();

    /// <summary>Sends nothing more.</summary>
    public abstract void Stop();

    /// <summary>Sends the zxid up to which the client has received all updates, unless it knows. The caller holds the replica's
    /// lock and the outbox's gate.</summary>
    public virtual void WriteProgress()
    {
    }

    /// <summary>Whether another batch may wait for a connection. The caller holds the outbox's gate.</summary>
    protected static bool KeepsUp(ClientChannel channel, MemoryBudget memory)
    {
        if (channel.Outbox.Events.Updates is not { } waiting)
            return true;
        // One entry can have a batch for each watch, and no client can receive them at once.
        int batches = waiting.Count - channel.Memory.UpdateWatchCount + 1;
        // Responses to queued reads fill the outbox before the client can read, and updates must precede them.
        return memory.HasRoomForLag(batches, channel.Outbox.UnsentOfQueuedReads > 0 ? 0 : waiting.Lag);
    }
}

using Coordination.Server;
using Coordination.Server.Memory;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend.Connections;
using Coordination.ZooKeeperFrontend.Requests;

namespace Coordination.ZooKeeperFrontend.ChangeStreams;

/// <summary>Writes the updates of a replay to the outbox, a chunk at a time, as the client receives them.</summary>
/// <param name="watch">The client's number of the watch.</param>
/// <param name="after">The zxid after which the replay begins.</param>
/// <param name="stopped">Cancelled under the outbox's gate when the watch ends.</param>
internal sealed class ReplayWriter(ClientChannel channel, LogReadRoom room, int watch, long after, CancellationToken stopped)
{
    private readonly Outbox _outbox = channel.Outbox;

    /// <summary>Every update up to this zxid was written.</summary>
    public long Through { get; private set; } = after;

    /// <summary>Whether some updates after <see cref="Through"/> were written. Another replay would repeat them.</summary>
    public bool IsInEntry { get; private set; }

    private bool HasRoom => channel.HasRoom && _outbox.Unsent < OutputQueue.ChunkBytes;

    /// <summary>Waits until the client reads, so that the replays of one that does not take no memory.</summary>
    public async Task WaitForClientAsync()
    {
        while (!HasRoom || DisconnectRules.HasStoppedReading(channel.Memory.Account))
            await WaitForProgressAsync();
    }

    /// <exception cref="LogUnavailableException">The client has stalled, and other replays need the memory.</exception>
    public async ValueTask WriteAsync(ReplayPart part)
    {
        int next = 0;
        while (next < part.Updates.Count)
        {
            var deferred = WriteChunk(part, ref next);
            _outbox.Flush();
            channel.Memory.Update();
            // A deferred update refers to its row, whose memory is reserved only until this method returns.
            while (!HasRoom || deferred is { IsComplete: false })
            {
                if (room.HasWaiters && DisconnectRules.HasStoppedReading(channel.Memory.Account))
                    throw new LogUnavailableException("the client does not read, and other replays wait for the memory");
                await WaitForProgressAsync();
            }
        }
        if (part.HasGap)
            WriteGap(part.Through);
        Through = Math.Max(Through, part.Through);
    }

    private DeferredResponse? WriteChunk(ReplayPart part, ref int next)
    {
        DeferredResponse? deferred = null;
        using (_outbox.BeginFrames())
        {
            stopped.ThrowIfCancellationRequested();
            for (; next < part.Updates.Count && HasRoom; next++)
            {
                var update = part.Updates[next];
                bool isLast = part.IsLastOfZxid(next);
                deferred = UpdateFrame.Write(_outbox.Buffer, watch, update, isLast);
                if (deferred is not null)
                    _outbox.Defer(deferred);
                channel.Activity.CountEvent(update.Path, UpdateFrame.LengthOf(update));
                IsInEntry = !isLast;
                Through = isLast ? update.Zxid : Through;
            }
        }
        return deferred;
    }

    private void WriteGap(long zxid)
    {
        using (_outbox.BeginFrames())
        {
            stopped.ThrowIfCancellationRequested();
            UpdateFrame.WriteHistoryLost(_outbox.Buffer, watch, zxid);
        }
        IsInEntry = false;
        _outbox.Flush();
    }

    private async Task WaitForProgressAsync()
    {
        _outbox.Flush();
        // A closed outbox reports progress at once, and the watch is stopped only a little later.
        var progress = _outbox.IsClosed ? Task.Delay(DisconnectRules.CheckInterval, stopped) : _outbox.WaitForProgressAsync();
        await progress.WaitAsync(4 * DisconnectRules.CheckInterval, stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stopped.ThrowIfCancellationRequested();
    }
}

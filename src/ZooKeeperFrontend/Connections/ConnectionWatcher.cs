using Coordination.Engine.Security;
using Coordination.Engine.Watches;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.ZooKeeperFrontend.Authentication;
using Coordination.ZooKeeperFrontend.Requests;
using Coordination.ZooKeeperFrontend.Sharing;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>Sends the events of a connection's watches.</summary>
internal sealed class ConnectionWatcher(
    ClientChannel channel, ConnectionAuthentication authentication, Replica replica, TimeSliceScheduler slices) : Watcher
{
    /// <summary>How many watches are set or removed while the replica's lock is held once.</summary>
    public const int MaxWatchesPerLock = 256;

    public long SessionId => channel.Session.Tracked.Id;

    public Identity[] Identities => authentication.Caller.Identities;

    /// <inheritdoc/>
    public override bool SeesAllStats => !authentication.ExistsChecksAcl;

    /// <inheritdoc/>
    public override bool MayRead(ReadOnlySpan<Acl> acl) => AccessRules.Allows(acl, Permissions.Read, Identities);

    /// <inheritdoc/>
    public override void Notify(in WatchEvent watchEvent)
    {
        var outbox = channel.Outbox;
        lock (outbox.Gate)
        {
            if (watchEvent.Shared is { } shared)
            {
                outbox.Events.Add(shared);
                channel.EventsAdded();
                return;
            }
            // The connection's own task answers a setWatches, and flushes afterwards.
            ResponseFrame.WriteEvent(outbox.Buffer, watchEvent);
            channel.CountEvent(watchEvent.Path, ResponseFrame.LengthOf(watchEvent));
        }
    }

    /// <inheritdoc/>
    public override bool TryFollow(EventFeed.Cursor cursor)
    {
        lock (channel.Outbox.Gate)
        {
            channel.Outbox.Events.Add(cursor);
            channel.EventsAdded();
        }
        return true;
    }

    /// <summary>Removes all watches incrementally.</summary>
    public async ValueTask RemoveWatchesAsync()
    {
        var removal = replica.State.Watches.BeginRemoval(this);
        while (true)
        {
            using (replica.Lock.EnterRead())
            {
                if (removal.TryComplete(MaxWatchesPerLock))
                    return;
            }
            // Do not hold up the other connections of a socket thread, or a writer.
            await slices.NextSlice();
            replica.Lock.YieldToWriter();
        }
    }
}

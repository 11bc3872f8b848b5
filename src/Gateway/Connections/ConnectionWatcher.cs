using Coordination.Engine.Security;
using Coordination.Engine.Watches;
using Coordination.Gateway.Authentication;
using Coordination.Gateway.Requests;
using Coordination.Gateway.Sharing;
using Coordination.Protocol;
using Coordination.Server;

namespace Coordination.Gateway.Connections;

/// <summary>Sends the events of a connection's watches.</summary>
internal sealed class ConnectionWatcher(
    ClientChannel channel, ConnectionAuthentication authentication, Replica replica, TurnScheduler turns) : Watcher
{
    /// <summary>How many watches are set or removed while the replica's lock is held once.</summary>
    public const int MaxWatchesPerLock = 256;

    private bool _isSessionClosed;

    public long SessionId => channel.Session.Tracked.Id;

    public Identity[] Identities => authentication.Caller.Identities;

    /// <inheritdoc/>
    public override bool SeesAllStats => !authentication.ExistsChecksAcl;

    /// <inheritdoc/>
    public override bool MayRead(ReadOnlySpan<Acl> acl) => AccessRules.Allows(acl, Permissions.Read, Identities);

    /// <inheritdoc/>
    public override void Notify(in WatchEvent watchEvent)
    {
        lock (channel.Outbox.Gate)
        {
            if (_isSessionClosed)
                return;
            var buffer = channel.Outbox.Buffer;
            int start = buffer.Length;
            ResponseFrame.WriteEvent(buffer, watchEvent);
            channel.Activity.CountEvent(watchEvent.Path, buffer.Length - start);
            channel.FrameAdded();
        }
    }

    /// <summary>Sends no more events: the watches outlive the session for a moment, but nothing may follow the response to
    /// closeSession. The caller holds the outbox's gate.</summary>
    public void SessionClosed() => _isSessionClosed = true;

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
            await turns.NextTurn();
            replica.Lock.YieldToWriter();
        }
    }
}

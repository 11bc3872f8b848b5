using Coordination.Engine.Sessions;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Sessions;
using Coordination.Storage;

namespace Coordination.Grains.Sessions;

/// <summary>Makes sure that a silo owns each session: the session's reminder has this silo take it over if no other does.</summary>
/// <param name="replica">The replica.</param>
/// <param name="tracker">The sessions that this silo owns.</param>
/// <param name="silos">The table of silos; null for a silo with a log of its own.</param>
internal sealed class SessionBackstop(Replica replica, SessionTracker tracker, ISiloTable? silos = null)
{
    /// <summary>Takes over a session with its full timeout if no silo owns it.</summary>
    /// <returns>Whether the session is open.</returns>
    /// <exception cref="LogUnavailableException">The table of silos cannot be read now; the next reminder retries.</exception>
    public async Task<bool> AdoptIfAbandonedAsync(long id)
    {
        if (Find(id) is not { } session)
            return false;
        if (tracker.Find(id) is null && await IsAbandonedAsync(session.Silo))
        {
            // The session may have been attached again while the table was read.
            using (replica.Lock.EnterRead())
            {
                if (replica.State.Sessions.TryGetValue(id, out var now) && now.Silo == session.Silo && tracker.Find(id) is null)
                    tracker.Adopt(now);
            }
        }
        return true;
    }

    /// <summary>Finds an attachment that this silo alone owns.</summary>
    /// <remarks>All remaining silos own the sessions of a dead one. If only one of them heard the client, the others would still
    /// close the session, so the client has to attach it again.</remarks>
    /// <exception cref="ZnodeException">CONNECTIONLOSS: the silo may not serve, and another may own the session by now.</exception>
    public TrackedSession? FindOwned(long id, long attachZxid) =>
        !tracker.MayServe(tracker.Now) ? throw new ZnodeException(ErrorCode.ConnectionLoss, $"session 0x{id:x}")
        : tracker.Find(id) is { } session && session.AttachZxid == attachZxid
            && (silos is null || Find(id)?.Silo == replica.Identity) ? session
        : null;

    public bool IsOpen(long id) => Find(id) is not null;

    /// <summary>Notes the ping of an Orleans client.</summary>
    public void Touch(TrackedSession session)
    {
        session.ClientName ??= ClientNames.Clean(HeartbeatName.Received);
        session.Touch(tracker.Now);
    }

    private Session? Find(long id)
    {
        using (replica.Lock.EnterRead())
            return replica.State.Sessions.GetValueOrDefault(id);
    }

    private async Task<bool> IsAbandonedAsync(Guid silo) =>
        silos is null || (await silos.ReadAsync(CancellationToken.None)).All(entered => entered.Identity != silo);
}

using Coordination.Server.Sessions;
using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Cluster;

/// <summary>Takes over the sessions of silos that have died or left.</summary>
/// <remarks>
/// <para>Every remaining silo takes over all of them. The first to find a client silent closes its session. If the client returns,
/// an entry attaches the session to one silo, and the others drop it.</para>
/// <para>There may be a million sessions, so they are taken over in steps, between which writers can enter the replica's
/// lock.</para>
/// </remarks>
internal sealed partial class SessionAdoption(Replica replica, SessionTracker tracker, ILogger logger, BackgroundTask task)
{
    private const int MaxPerLock = 256;

    // For each silo that is gone: the last attachment whose session was taken over.
    private readonly Dictionary<Guid, long> _adopted = [];

    /// <summary>Finds the other silos that own sessions which were not taken over, alive or not, with the last attachment to
    /// each.</summary>
    /// <remarks>A silo that is gone can appear again, if an attachment to it is committed late.</remarks>
    public Dictionary<Guid, long> FindOwners()
    {
        var owners = new Dictionary<Guid, long>();
        using (replica.Lock.EnterRead())
        {
            var silos = replica.State.SessionsBySilo;
            foreach (var silo in _adopted.Keys.Where(silo => silos.Find(silo) is null).ToArray())
                _adopted.Remove(silo);
            foreach (var silo in silos)
            {
                if (silo.Silo != replica.Identity && silo.LastAttachZxid > _adopted.GetValueOrDefault(silo.Silo))
                    owners.Add(silo.Silo, silo.LastAttachZxid);
            }
        }
        return owners;
    }

    /// <summary>Takes over all sessions of silos that are gone. Must not be called again before it has completed.</summary>
    /// <param name="owners">Those of <see cref="FindOwners"/> that are gone.</param>
    /// <param name="cancellationToken">Cancels the rest.</param>
    /// <param name="leaseEnd">Until when they may still serve clients.</param>
    public async Task AdoptAsync(
        IReadOnlyDictionary<Guid, long> owners, CancellationToken cancellationToken, long leaseEnd = long.MinValue)
    {
        int adopted = 0;
        foreach (var (silo, lastAttachZxid) in owners)
        {
            int remaining = int.MaxValue;
            do
            {
                task.Progressed();
                // Continues on another thread, so that the heartbeat is not delayed.
                await Task.Yield();
                cancellationToken.ThrowIfCancellationRequested();
                replica.Lock.YieldToWriter();
                remaining = AdoptSome(silo, remaining, leaseEnd, ref adopted);
            }
            while (remaining > 0);
            _adopted[silo] = lastAttachZxid;
        }
        task.Idle();
        if (adopted > 0)
            LogAdopted(adopted);
    }

    // From the end to the start: removing a session moves the last one, which was already taken over, to its place.
    private int AdoptSome(Guid silo, int end, long leaseEnd, ref int adopted)
    {
        using (replica.Lock.EnterRead())
        {
            if (replica.State.SessionsBySilo.Find(silo) is not { } sessions)
                return 0;
            int from = Math.Min(end, sessions.Count);
            int to = Math.Max(0, from - MaxPerLock);
            for (int i = from - 1; i >= to; i--)
            {
                if (tracker.Find(sessions[i].Id) is not null)
                    continue;
                tracker.Adopt(sessions[i], leaseEnd);
                adopted++;
            }
            return to;
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Took over {Count} sessions of dead silos; clients can reconnect within the session timeout")]
    private partial void LogAdopted(int count);
}

using System.Security.Cryptography;
using Coordination.Client.Connecting;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Cluster;
using Coordination.Server.Sessions;

namespace Coordination.ZooKeeperFrontend.Serving;

/// <summary>Decides when clients that can move unnoticed leave this silo, and whether they may come to it.</summary>
/// <remarks>The log says which silo owns each session, so all silos know all loads without a message. Silos are compared in pairs,
/// and not with an average, which would include those that drain or that a client cannot reach.</remarks>
internal sealed class SpreadAdvisor(
    Replica replica, ClusterView cluster, SessionTracker tracker, LogTailReader tail, Drain drain, TimeProvider time)
{
    // With a difference of one session, a move would only exchange the loads. Large silos tolerate a twentieth of their sessions.
    private const int MinDifference = 2;
    private const int ToleratedFraction = 20;
    // One client per second may leave, or a hundredth of the sessions if that is more.
    private const double SessionsPerMove = 100;

    // Short sessions, such as those of the tool, must cause no moves. Neither must the clients of a silo that has just failed.
    private static readonly TimeSpan _minExcessTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _syncTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    // Both are guarded by the lock. The first is null unless the last client that has asked has found too many sessions here.
    private long? _excessSince;
    private long? _lastMove;

    private bool CanServe => tracker.MayServe(tracker.Now) && !tracker.IsLogUnavailable(tracker.Now);

    private bool IsOutage => !CanServe || cluster.HasSilentSilo || cluster.MissingServers > 0;

    /// <summary>Answers a client of this silo. The advice to move uses up the turn.</summary>
    public MoveAdvice Advise()
    {
        if (!tail.IsShared)
            return MoveAdvice.StayForGood;
        var (own, fewest) = CountSessions();
        bool hasExcess = RoomOf(fewest, own) > 0 && !IsOutage;
        long now = time.GetTimestamp();
        var interval = TimeSpan.FromSeconds(1) / Math.Max(1, own / SessionsPerMove);
        lock (_lock)
        {
            _excessSince = hasExcess ? _excessSince ?? now : null;
            bool isLasting = _excessSince is { } since && time.GetElapsedTime(since, now) >= _minExcessTime;
            bool isTurn = _lastMove is not { } last || time.GetElapsedTime(last, now) >= interval;
            if (!isLasting || !isTurn)
                return MoveAdvice.Stay;
            _lastMove = now;
            return MoveAdvice.Move;
        }
    }

    /// <summary>Answers the <see cref="Spreading.ProbeZxid">probe</see> of another silo's client.</summary>
    /// <returns>How many fewer sessions this silo has than that one; 0 if the session should not come.</returns>
    public async Task<int> ProbeAsync(ConnectRequest probe, CancellationToken cancellationToken)
    {
        // Before the sync, which only the owner of a session may cause.
        if (FindRoom(probe) == 0)
            return 0;
        // The client's requests would wait for a silo that lags.
        return await tail.TrySyncAsync(_syncTimeout, cancellationToken) ? FindRoom(probe) : 0;
    }

    private static int RoomOf(int destination, int source) =>
        source - destination >= Math.Max(MinDifference, source / ToleratedFraction) ? source - destination : 0;

    private int FindRoom(ConnectRequest probe)
    {
        if (drain.IsActive || IsOutage)
            return 0;
        using (replica.Lock.EnterRead())
        {
            if (!replica.State.Sessions.TryGetValue(probe.SessionId, out var session)
                || !CryptographicOperations.FixedTimeEquals(session.Password.Span, probe.Password))
            {
                return 0;
            }
            // A cluster that runs on a copy of the data knows the session, too, but not its silo.
            bool isOfThisCluster = cluster.Present.Any(silo => silo.Identity == session.Silo);
            return isOfThisCluster ? RoomOf(SessionsOf(replica.Identity), SessionsOf(session.Silo)) : 0;
        }
    }

    private (int Own, int Fewest) CountSessions()
    {
        using (replica.Lock.EnterRead())
        {
            int own = SessionsOf(replica.Identity);
            return (own, cluster.Present.Select(silo => SessionsOf(silo.Identity)).DefaultIfEmpty(own).Min());
        }
    }

    private int SessionsOf(Guid silo) => replica.State.SessionsBySilo.Find(silo)?.Count ?? 0;
}

using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Cluster;

/// <summary>Declares silos dead whose heartbeat has stopped.</summary>
/// <remarks>
/// <para>Measures with the monotonic clock of this silo, and only while its own heartbeats succeed. So it never compares the
/// clocks of two machines, and declares no silo dead because of an outage of the database or a pause of its own.</para>
/// <para>After an outage or a change of the leader, each silo has the whole timeout again. Since that can recur for ever, a silo is
/// also dead if the periods without its heartbeat add up to twice the timeout.</para>
/// </remarks>
internal sealed partial class SiloFailureDetector(
    ISiloTable silos, Guid self, SiloLease lease, ServingPermission permission, ILogger logger)
{
    private readonly Dictionary<Guid, Observation> _observed = [];
    // While leases differ, and for two timeouts afterwards: the longest timeout of all silos, and the end of that period.
    private long _longestTimeout;
    private long _leasesDifferUntil = long.MinValue;

    /// <summary>Ends the current period of observation: the time until the next reading does not count.</summary>
    public void Interrupt()
    {
        foreach (var (identity, last) in _observed.ToArray())
            _observed[identity] = last with { IsInterrupted = true };
    }

    /// <summary>Checks the heartbeat of a silo, and removes the silo from the table if it is dead.</summary>
    /// <param name="silo">The silo as read from the table.</param>
    /// <param name="requested">When the table was requested.</param>
    public async Task<bool> IsDeadAsync(SiloRecord silo, long requested, CancellationToken cancellationToken)
    {
        long timeout = (long)lease.TimeoutFor(silo).TotalMilliseconds;
        // A new heartbeat may have come as late as the response; an unchanged one had not come when the table was requested.
        bool isSilent = _observed.TryGetValue(silo.Identity, out var last) && !silo.HasHeartbeatAfter(last.Heartbeat);
        if (!isSilent || last.IsInterrupted || last.Heartbeat != silo.Heartbeat)
        {
            _observed[silo.Identity] = new Observation(silo.Heartbeat, timeout, permission.Now, Earlier: isSilent ? last.Total : 0);
            return false;
        }
        _observed[silo.Identity] = last = last with { Length = Math.Max(0, requested - last.Since) };
        if (silo.Identity == self || (last.Length < timeout && last.Total < 2 * timeout))
            return false;
        if (!await silos.RemoveAsync(silo, cancellationToken))
            return false;
        LogDead(silo.Number, silo.Entry.ClientAddress);
        return true;
    }

    /// <summary>Returns until when a silo that is gone may still serve clients.</summary>
    /// <remarks>While leases differ, the observations of this silo prove nothing. A silo with a shorter lease may have removed the
    /// row between two readings. And a silo with a longer lease may still serve a session that has just moved to the silo that is
    /// gone. So the longest lease counts from now.</remarks>
    public long FindLeaseEnd(Guid silo) =>
        permission.Now < _leasesDifferUntil ? permission.Now + _longestTimeout : FindObservedLeaseEnd(silo);

    /// <summary>Ends a reading of the table. Forgets the silos that are gone, and whose lease has ended.</summary>
    public void EndReading(IReadOnlyList<SiloRecord> entered)
    {
        foreach (var identity in _observed.Keys.Except(entered.Select(static silo => silo.Identity)).ToArray())
        {
            if (FindObservedLeaseEnd(identity) <= permission.Now)
                _observed.Remove(identity);
        }
        if (entered.All(silo => lease.Of(silo).Length == lease.Length))
            return;
        long longest = (long)entered.Max(lease.TimeoutFor).TotalMilliseconds;
        bool isLongerRecent = longest < _longestTimeout && permission.Now < _leasesDifferUntil;
        if (isLongerRecent)
            return;
        _longestTimeout = longest;
        _leasesDifferUntil = permission.Now + (2 * longest);
    }

    // A leader's counters end with its term, so a heartbeat just before that end is never seen. If a silo was declared dead for the
    // sum of several periods, the lease from such a heartbeat may still be valid.
    private long FindObservedLeaseEnd(Guid silo) =>
        _observed.TryGetValue(silo, out var last) && last.Total >= last.Timeout ? last.Since + last.Timeout : long.MinValue;

    [LoggerMessage(Level = LogLevel.Warning, Message = "Declaring silo {Number} at {Address} dead: no heartbeat within its lease")]
    private partial void LogDead(int number, string address);

    /// <param name="Timeout">See <see cref="SiloLease.TimeoutFor"/>.</param>
    /// <param name="Since">The start of the current period without a heartbeat.</param>
    /// <param name="Earlier">The sum of the earlier periods since the last heartbeat that was seen.</param>
    /// <param name="Length">The length of the current period.</param>
    private readonly record struct Observation(
        long Heartbeat, long Timeout, long Since, long Earlier, long Length = 0, bool IsInterrupted = false)
    {
        public long Total => Earlier + Length;
    }
}

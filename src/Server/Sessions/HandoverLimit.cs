using Coordination.Storage;

namespace Coordination.Server.Sessions;

/// <summary>How long another silo may serve a session after an entry has attached the session to this silo.</summary>
/// <remarks>The other silo answers the client's pings until it applies that entry, which can take as long as its own sync limit.
/// Any silo that has owned the session can be that late, so the longest sync limit in the table of silos counts. All times are
/// those of <see cref="ServingPermission.Now"/>.</remarks>
/// <param name="Own">The sync limit of this silo; zero where no other silo shares the log.</param>
internal sealed record HandoverLimit(TimeSpan Own)
{
    // The longest sync limit in the last reading of the table, and when that reading was requested.
    private long Longest { get; init; } = (long)Own.TotalMilliseconds;

    private long ReadAt { get; init; } = long.MaxValue;

    // The longest sync limit of the silos that are gone. It applies to the sessions that have moved before FormerUntil.
    private long Former { get; init; }

    private long FormerUntil { get; init; } = long.MinValue;

    /// <summary>Returns the limit after a reading of the table.</summary>
    /// <param name="requested">When the table was requested.</param>
    public HandoverLimit After(IReadOnlyList<SiloRecord> silos, long requested, long now)
    {
        long longest = Math.Max((long)Own.TotalMilliseconds, silos.Max(static silo => silo.Entry.Times?.SyncLimit) ?? 0);
        var next = this with { Longest = longest, ReadAt = requested };
        // A silo that was declared dead may not know that yet.
        return longest < Longest
            ? next with { Former = Math.Max(Former, Longest), FormerUntil = Math.Max(FormerUntil, now + Longest) }
            : next;
    }

    /// <summary>Returns until when another silo may serve a session. A later call can return a later time.</summary>
    /// <param name="movedAt">When this silo applied the entry that attached the session.</param>
    public long EndOf(long movedAt, long now)
    {
        long end = movedAt + (movedAt <= FormerUntil ? Math.Max(Former, Longest) : Longest);
        // A silo enters the table before it serves a session. So only a reading from after the move shows all silos that can have
        // served it. Until then, a silo with any sync limit may have joined.
        return movedAt < ReadAt ? end : Math.Max(end, now);
    }
}

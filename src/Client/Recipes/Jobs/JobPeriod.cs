namespace Coordination.Client.Recipes;

/// <summary>Consecutive ticks of a job with the same state. Each tick covers the time up to the next one.</summary>
/// <param name="From">The first tick.</param>
/// <param name="Until">The first time after the period; <see cref="DateTimeOffset.MaxValue"/> if no tick follows.</param>
/// <param name="State">The state after the latest run of each tick.</param>
public sealed record JobPeriod(DateTimeOffset From, DateTimeOffset Until, TickState State);

/// <summary>What a job knows about a tick.</summary>
public enum TickState
{
    /// <summary>The tick runs, or waits for a retry or a takeover.</summary>
    Started,

    /// <summary>The work returned, or an operator has marked the tick as succeeded.</summary>
    Succeeded,

    /// <summary>The tick has failed, or was abandoned.</summary>
    Failed,

    /// <summary>A policy or an operator has prevented the start, or a new schedule has replaced the tick.</summary>
    Skipped,

    /// <summary>The tick never started: it was due when the schedule changed, or the change moved it into the past.</summary>
    Dropped,
}

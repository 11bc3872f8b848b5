using Coordination.Server.Fairness;
using Coordination.Server.Memory;
using Coordination.Server.Writing;

namespace Coordination.Gateway.Sharing;

/// <summary>What the connections of a silo share: threads, the write pipeline and memory.</summary>
internal sealed class SharedCapacity(
    TurnScheduler turns, WriteAdmission admission, MemoryBudget memory, ClientRestrictions restrictions, SlowedClients slowed,
    WritePipeline pipeline, GatewayOptions options, TimeProvider time)
{
    private const int SessionsPerSecondWhenFull = 200;

    // Principals share pacers by their hash.
    private readonly RequestPacer[] _sessionPacers =
        [.. Enumerable.Range(0, 256).Select(_ => new RequestPacer(SessionsPerSecondWhenFull, time))];

    public TurnScheduler Turns => turns;

    public WriteAdmission Admission => admission;

    public MemoryBudget Memory => memory;

    public ClientRestrictions Restrictions => restrictions;

    public SlowedClients Slowed => slowed;

    public TimeProvider Time => time;

    /// <summary>The sessions that were disconnected for their memory, with their principals.</summary>
    public MarkedSessions<string> Disconnected { get; } = new(time);

    /// <summary>Opens a session in its principal's turn. Attaching needs no turn, so returning sessions go first.</summary>
    /// <exception cref="TimeoutException">The turn did not come in time.</exception>
    public async Task<T> OpenSessionAsync<T>(string principal, Func<Task<T>> open, CancellationToken cancellationToken)
    {
        if (!pipeline.HasRoomToGrow)
            await PaceAsync(principal, cancellationToken);
        using var flow = admission.Open(principal, sessionId: 0);
        var grant = admission.TryAdmit(flow, WriteCost.OfNewSession)
            ?? await admission.AdmitAsync(flow, WriteCost.OfNewSession, options.ConnectTimeout, cancellationToken)
            ?? throw new TimeoutException("too many new sessions of this login or address wait");
        try
        {
            return await open();
        }
        finally
        {
            grant.Release();
        }
    }

    // A full tree still admits sessions. An abandoned one stays until its timeout, so their rate bounds their memory.
    private async Task PaceAsync(string principal, CancellationToken cancellationToken)
    {
        var pacer = _sessionPacers[(uint)principal.GetHashCode() % _sessionPacers.Length];
        var delay = pacer.Take(1, options.ConnectTimeout);
        if (delay >= options.ConnectTimeout - TimeSpan.FromMilliseconds(1))
            throw new TimeoutException("the silo is above its memory limit, and this login or address opens too many sessions");
        await Task.Delay(delay, time, cancellationToken);
    }
}

using Coordination.Server.Writing;

namespace Coordination.Server.Fairness;

/// <summary>Admits the new sessions of ZooKeeper clients and of Orleans clients.</summary>
internal sealed class SessionAdmission(WriteAdmission admission, WritePipeline pipeline, TimeProvider time)
{
    private const int SessionsPerSecondWhenFull = 200;

    // Principals share pacers by their hash.
    private readonly RequestPacer[] _sessionPacers =
        [.. Enumerable.Range(0, 256).Select(_ => new RequestPacer(SessionsPerSecondWhenFull, time))];

    /// <summary>Opens a session when its principal is admitted. Attaching needs no admission, so returning sessions go
    /// first.</summary>
    /// <exception cref="TimeoutException">The session was not admitted in time.</exception>
    public async Task<T> OpenAsync<T>(string principal, Func<Task<T>> open, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (!pipeline.HasRoomToGrow)
            await PaceAsync(principal, timeout, cancellationToken);
        using var flow = admission.Open(principal, sessionId: 0);
        var grant = admission.TryAdmit(flow, WriteCost.OfNewSession)
            ?? await admission.AdmitAsync(flow, WriteCost.OfNewSession, timeout, cancellationToken)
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
    private async Task PaceAsync(string principal, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var pacer = _sessionPacers[(uint)principal.GetHashCode() % _sessionPacers.Length];
        var delay = pacer.Take(1, timeout);
        if (delay >= timeout - TimeSpan.FromMilliseconds(1))
            throw new TimeoutException("the silo is above its memory limit, and this login or address opens too many sessions");
        await Task.Delay(delay, time, cancellationToken);
    }
}

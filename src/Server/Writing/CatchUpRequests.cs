namespace Coordination.Server.Writing;

/// <summary>Reports to the commit thread how far the log is known to reach, so that the thread applies the rows of other
/// writers before anything else.</summary>
internal sealed class CatchUpRequests(PipelineGate gate)
{
    private CatchUpRequest _highest;

    /// <summary>Wakes the commit thread while it does not wait at the gate; otherwise null. It must not block.</summary>
    public Action? Wake { get; set; }

    /// <summary>The highest requested zxid since the last <see cref="Take"/>. The caller holds the gate.</summary>
    public long Zxid => _highest.Zxid;

    /// <param name="zxid">A zxid that the log contains.</param>
    /// <param name="isNoticed">Whether a notice has announced it.</param>
    public void Add(long zxid, bool isNoticed = false)
    {
        lock (gate)
        {
            _highest = new CatchUpRequest(Math.Max(_highest.Zxid, zxid), Math.Max(_highest.NoticedZxid, isNoticed ? zxid : 0));
            Monitor.Pulse(gate);
        }
        Wake?.Invoke();
    }

    /// <summary>Returns the highest zxids since the last call.</summary>
    public CatchUpRequest Take()
    {
        lock (gate)
        {
            var taken = _highest;
            _highest = default;
            return taken;
        }
    }
}

/// <param name="Zxid">A zxid that the log contains; 0 if there is no news.</param>
/// <param name="NoticedZxid">The highest of those that notices have announced.</param>
internal readonly record struct CatchUpRequest(long Zxid, long NoticedZxid);

namespace Coordination.Ensemble.Members;

/// <summary>Numbers the rounds in which a member asks others for their folders.</summary>
internal sealed class ProbeRounds(RaftDriver raft)
{
    private long _previous;
    private long _next;

    /// <summary>The number of the probes of this round; 0 before the first.</summary>
    public long Current { get; private set; }

    public bool IsDue => raft.Now >= _next;

    public void Begin() => (_previous, Current, _next) = (Current, raft.NextNumber(), raft.Now + raft.Options.ProbeInterval);

    /// <summary>Makes all answers outdated.</summary>
    public void Forget() => (_previous, Current) = (0, 0);

    /// <summary>Old answers do not count, because an empty folder does not stay empty. Those of the previous round do. Otherwise a
    /// server whose round trip exceeds a round, which is half an election timeout, could neither found nor join.</summary>
    public bool IsRecent(long number) => number != 0 && (number == Current || number == _previous);
}

namespace Coordination.Client.Recipes;

/// <summary>A tick of a <see cref="DistributedJob"/> that this instance has claimed.</summary>
public sealed class JobTick
{
    internal JobTick(string jobPath, RunningTick entry, LockHandle claim)
    {
        JobPath = jobPath;
        Entry = entry;
        Claim = claim;
    }

    /// <summary>The znode of the job.</summary>
    public string JobPath { get; }

    /// <summary>When the tick was due, in UTC. It is the same for all attempts, so it can identify their work.</summary>
    public DateTimeOffset Time => Entry.Tick;

    /// <summary>0 for a tick that is due; otherwise the <see cref="JobResult.Run"/>. Work that skips a <see cref="Time"/> which it
    /// has done before should not skip a run that an operator has requested.</summary>
    public long Run { get; internal init; }

    /// <summary>The number of this attempt, starting at 1. An earlier attempt may have done any part of the work.</summary>
    public int Attempt => Entry.Attempt;

    /// <summary>A number that grows with each attempt at any tick of the job. Store it with the data that the job writes, and
    /// reject writes with a lower one.</summary>
    public long FencingToken => Claim.FencingToken;

    /// <summary>The znode of the claim. Pass it to <see cref="Transaction.CheckHeld(string, long)"/> for writes that must fail
    /// after the claim is lost.</summary>
    public string Path => Claim.Path;

    /// <summary>Cancelled when the claim is lost: when the session has ended or may have ended, or when the znode was
    /// deleted.</summary>
    public CancellationToken LostToken => Claim.LostToken;

    /// <summary>Whether the claim is guaranteed to be held now.</summary>
    public bool IsHeld => Claim.IsHeld;

    internal RunningTick Entry { get; }

    internal LockHandle Claim { get; }

    /// <summary>The path of the lease of a slot; null if the job has no slots.</summary>
    internal string? Lease { get; init; }

    /// <summary>Cancelled when the claim is lost, by the time limit and by an operator, but not by a stop.</summary>
    internal CancellationToken Interrupted { get; set; }
}

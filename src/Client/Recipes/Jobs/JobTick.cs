namespace Coordination.Client.Recipes;

/// <summary>A tick of a <see cref="DistributedJob"/> that this instance has claimed.</summary>
public sealed class JobTick
{
    private readonly LockHandle? _claim;
    private volatile bool _isMarkedComplete;

    /// <summary>Creates a tick for a unit test of a job's work. No server knows its claim.</summary>
    /// <param name="jobPath">The znode of the job.</param>
    /// <param name="time">When the tick was due.</param>
    /// <param name="attempt">The number of the attempt, from 1.</param>
    /// <param name="run">0 for a tick that is due; otherwise the number of the requested run.</param>
    /// <param name="fencingToken">The fencing token.</param>
    /// <param name="lostToken">Simulates the loss of the claim.</param>
    public JobTick(
        string jobPath, DateTimeOffset time, int attempt = 1, long run = 0, long fencingToken = 1,
        CancellationToken lostToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(attempt, 1);
        ArgumentOutOfRangeException.ThrowIfNegative(run);
        JobPath = SchedulingRules.CheckPath(jobPath);
        Entry = new RunningTick(time.ToUniversalTime(), "claim", "", time, attempt, 0, TimeSpan.Zero);
        Run = run;
        FencingToken = fencingToken;
        LostToken = lostToken;
    }

    internal JobTick(string jobPath, RunningTick entry, LockHandle claim)
    {
        JobPath = jobPath;
        Entry = entry;
        FencingToken = claim.FencingToken;
        LostToken = claim.LostToken;
        _claim = claim;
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
    public long FencingToken { get; }

    /// <summary>The znode of the claim. Pass it to <see cref="Transaction.CheckHeld(string, long)"/> for writes that must fail
    /// after the claim is lost.</summary>
    public string Path => $"{JobPath}/{Entry.Claim}";

    /// <summary>Cancelled when the claim is lost: when the session has ended or may have ended, or when the znode was
    /// deleted.</summary>
    public CancellationToken LostToken { get; }

    /// <summary>Whether the claim is guaranteed to be held now.</summary>
    public bool IsHeld => _claim?.IsHeld ?? !LostToken.IsCancellationRequested;

    internal RunningTick Entry { get; }

    internal LockHandle Claim => _claim!;

    /// <summary>False if another scheduler has asked for this one tick.</summary>
    internal bool FollowsSchedule { get; init; }

    /// <summary>The path of the lease of a slot; null if the job has no slots.</summary>
    internal string? Lease { get; init; }

    /// <summary>Cancelled when the claim is lost, by the time limit and by an operator, but not by a stop.</summary>
    internal CancellationToken Interrupted { get; set; }

    internal bool IsMarkedComplete => _isMarkedComplete;

    /// <summary>Declares that the work is complete, so that the tick succeeds even if the work returns after its token was
    /// cancelled. Call it after the last step of work that should not be repeated. An exception still counts.</summary>
    public void MarkComplete() => _isMarkedComplete = true;
}

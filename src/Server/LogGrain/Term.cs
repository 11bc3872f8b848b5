using Coordination.Engine;
using Coordination.Server.Forwarding;
using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.Server.LogGrain;

/// <summary>The phases of a <see cref="Term"/>, in their order.</summary>
internal enum TermPhase
{
    /// <summary>The silo has applied a row of the term, and still validates its requests itself.</summary>
    Found,

    /// <summary>The silo forwards its requests.</summary>
    Forwarding,

    /// <summary>The silo no longer forwards. It stays in this phase only if it stops or has lost the database, and then no
    /// client waits for a forwarded request.</summary>
    Left,

    /// <summary>The silo has applied a row after the term.</summary>
    Ended,
}

/// <summary>One term of the log grain on this silo. Its transitions switch the write path, and check their preconditions.</summary>
/// <remarks>Only the thread that appends and applies rows changes it.</remarks>
internal sealed class Term(
    TermRole role, Forwarder forwarder, TermLog log, Replica replica, WritePipeline pipeline, RowCommitter committer,
    TermTimes times, DecisionWait decisionWait)
{
    private static readonly TimeSpan _idleCheck = TimeSpan.FromSeconds(1);

    private volatile TermPhase _phase = TermPhase.Found;

    public Guid Id => role.Term;

    public TermPhase Phase => _phase;

    public bool IsWriter => role is WriterRole;

    /// <summary>Whether the last applied row belongs to this term.</summary>
    public bool IsCurrent => log.Current == Id;

    /// <inheritdoc cref="Forwarder.IsIdle"/>
    public bool IsIdle => forwarder.IsIdle;

    /// <inheritdoc cref="Forwarder.Stall"/>
    public TimeSpan Stall => forwarder.Stall;

    /// <summary>Lets the silo forward its requests, beginning with those in flight.</summary>
    /// <param name="wake">Called when there is work for <see cref="Step"/>. It must not block.</param>
    public void Begin(Action wake)
    {
        Invariant.Check(_phase == TermPhase.Found, "a term has begun twice");
        Invariant.Check(IsCurrent, "a silo begins to forward in a term to which its last row does not belong");
        Invariant.Check(committer.ApplyDeciding is null, "a term begins before the previous one has ended");
        times.Began();
        decisionWait.Observe(TimeSpan.Zero);
        committer.ReleaseLock();
        committer.ApplyDeciding = forwarder.Apply;
        forwarder.Route = new LeaderRoute(TermRole.OnlyTerm, Connection: 0);
        pipeline.CatchUp.Wake = wake;
        pipeline.BeginForwarding(wake);
        _phase = TermPhase.Forwarding;
    }

    /// <summary>Does everything that is possible now.</summary>
    /// <returns>The time until the next step, unless the silo is woken earlier; null if the next step follows at once.</returns>
    /// <exception cref="LogUnavailableException">The writer cannot append.</exception>
    public TimeSpan? Step()
    {
        Invariant.Check(_phase == TermPhase.Forwarding && IsCurrent, "a silo takes a step in a term that is over");
        forwarder.BeginStep();
        var applied = replica.Tail;
        var waited = forwarder.Stall;
        // Before the role takes the received rows, so that a row that arrives in between is no gap.
        var known = pipeline.CatchUp.Take();
        role.Advance(forwarder, known);
        decisionWait.Observe(forwarder.Stall);
        if (forwarder.Stall < waited)
            times.Decided(waited);
        else if (role is FollowerRole follower)
            follower.Stalled(waited);
        if (replica.Tail != applied)
            return null;
        return role.FindWait(forwarder.HasRequests ? Forwarder.StepInterval : _idleCheck);
    }

    /// <inheritdoc cref="Forwarder.Abandon"/>
    public void AbandonRequests() => forwarder.Abandon();

    /// <summary>Lets the silo validate its requests itself again, beginning with those that the term has not decided.</summary>
    public void Leave()
    {
        Invariant.Check(_phase == TermPhase.Forwarding, "a silo leaves a term in which it does not forward");
        Invariant.Check(
            !IsCurrent || !forwarder.Undecided.Any(), "a silo takes back requests that the writer of its term can still commit");
        _phase = TermPhase.Left;
        role.Close();
        pipeline.CatchUp.Wake = null;
        committer.ReleaseLock();
        // The audit log gets the outcomes of abandoned requests.
        committer.ApplyDeciding = row => pipeline.Applier.ApplyRow(row, forwarder);
        pipeline.EndForwarding(forwarder.Undecided);
    }

    /// <summary>Stops looking for decisions of this silo's requests in the applied rows.</summary>
    public void End()
    {
        Invariant.Check(_phase == TermPhase.Left, "a term ends that the silo has not left");
        Invariant.Check(!IsCurrent, "a term ends although the last row belongs to it");
        committer.ApplyDeciding = null;
        _phase = TermPhase.Ended;
    }
}

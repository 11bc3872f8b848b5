using Coordination.Storage.Disks;

namespace Coordination.Storage.Margins;

// The transitions of MarginState. They use no file, clock or lock.
internal static partial class MarginRules
{
    /// <summary>Applies a measurement, unless the evidence has changed since it began. Such a measurement can be older than a
    /// probe, and would erase the room that the probe has found.</summary>
    public static MarginState AfterMeasurement(MarginState state, SpaceMeasurement measurement)
    {
        if (measurement.Evidence != state.Evidence)
            return state;
        var space = measurement.Reported;
        var evidence = state.Evidence;
        // A lack of inodes remains the cause of a shortage until a probe has ended that shortage.
        if (evidence == SpaceEvidence.Quota)
            space = AssumeQuota(space, measurement.Files) with { LacksInodes = space.LacksInodes || state.Space.LacksInodes };
        else if (evidence is SpaceEvidence.Proof proof && proof.Capacity - measurement.Files > space.Available)
            space = space with { Available = proof.Capacity - measurement.Files };
        else
            evidence = SpaceEvidence.Reported;
        return state with
        {
            Evidence = evidence,
            Space = space,
            ReportedAvailable = measurement.Reported.Available,
            HaveFiguresChanged = state.HaveFiguresChanged
                || (state.ReportedAvailable is { } earlier && earlier != measurement.Reported.Available),
            MaxLag = Math.Max(FindAllowance(space, lag: 0), FindStepBytes(space)),
            IsFull = state.IsFull && IsFull(space, wasFull: true),
        };
    }

    /// <summary>A write that fails for lack of space refutes an earlier proof.</summary>
    public static MarginState AfterFailedWrite(MarginState state) => state with
    {
        Evidence = state.Evidence is SpaceEvidence.Proof ? SpaceEvidence.Reported : state.Evidence,
        HasFailedWrite = true,
    };

    /// <summary>A cleanup is about to probe whether the shortage of a failed write lasts. A later failure needs another
    /// probe.</summary>
    public static MarginState BeforeExaminingFailure(MarginState state) => state with { HasFailedWrite = false };

    /// <summary>A probe has confirmed the shortage of a failed write.</summary>
    /// <param name="state">The state.</param>
    /// <param name="space">A measurement from after the probe.</param>
    /// <param name="now">The timestamp of the probe.</param>
    public static MarginState AfterConfirmedFailure(MarginState state, DiskSpace space, long now) => state with
    {
        Evidence = ExplainsFailure(space) ? state.Evidence : SpaceEvidence.Quota,
        FailedProbe = now,
    };

    public static MarginState AfterFailedProbe(MarginState state, long now) =>
        state with { FailedProbe = now, FailedProbes = state.FailedProbes + 1 };

    public static MarginState AfterSuccessfulProbe(MarginState state, long capacity) =>
        state with { Evidence = new SpaceEvidence.Proof(capacity), FailedProbe = null, FailedProbes = 0 };

    /// <summary>Whether the latest measurement or a failed write calls for a cleanup.</summary>
    public static bool NeedsCleanup(MarginState state) =>
        state.HasFailedWrite || state.IsFull || (state.Space.IsKnown && state.Space.Available < state.Space.Margin);

    /// <summary>Requests a cleanup, unless one runs, or one has ended that the caller has not seen.</summary>
    public static MarginState AfterRequest(MarginState state, EndedCleanup? seen) =>
        state.Phase == CleanupPhase.Idle && state.LastCleanup == seen ? state with { Phase = CleanupPhase.Due } : state;

    /// <summary>A transfer waits for room. The cleanup for it may give up the history, as for an append.</summary>
    public static MarginState WhileTransferWaits(MarginState state, long bytes, EndedCleanup? seen) =>
        AfterRequest(state with { Wanted = Math.Max(state.Wanted, bytes) }, seen);

    public static MarginState AfterTransferWaited(MarginState state) => state with { Wanted = 0 };

    public static MarginState BeforeCleanup(MarginState state) =>
        state with { Phase = CleanupPhase.Running, BegunCleanups = state.BegunCleanups + 1 };

    public static MarginState BeforeTrimmingAll(MarginState state) => state with { Phase = CleanupPhase.TrimmingAll };

    /// <summary>A cleanup has freed all that it can, and a probe has confirmed that it is too little.</summary>
    public static MarginState AfterFutileCleanup(MarginState state) => state with { IsFull = true };

    public static MarginState AfterCleanup(MarginState state, bool hasAdvanced, long now) =>
        state with { Phase = CleanupPhase.Idle, LastCleanup = new EndedCleanup(state.BegunCleanups, hasAdvanced, now) };
}

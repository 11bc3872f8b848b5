using Coordination.Storage.Disks;

namespace Coordination.Storage.Margins;

/// <summary>What a <see cref="DiskMargin"/> knows. Only the transitions of <see cref="MarginRules"/> change it.</summary>
internal sealed record MarginState
{
    /// <summary>What is believed about the free space.</summary>
    public SpaceEvidence Evidence { get; init; } = SpaceEvidence.Reported;

    /// <summary>The latest measurement, corrected by the evidence of its time. It is unknown before the first one.</summary>
    public DiskSpace Space { get; init; }

    /// <summary>The bytes of log that <see cref="Space"/> allows beside the checkpoint. Each append reads it, so it is stored.
    /// Invariant: it is at least <see cref="MarginRules.MinStepBytes"/>.</summary>
    public long MaxLag { get; init; } = long.MaxValue;

    /// <summary>Whether the tree must not grow. Only a cleanup sets it, and only a measurement clears it.</summary>
    public bool IsFull { get; init; }

    /// <summary>Whether a write has failed for lack of space, and no cleanup has examined that yet.</summary>
    public bool HasFailedWrite { get; init; }

    /// <summary>The timestamp of the last probe if it found no room; otherwise null.</summary>
    public long? FailedProbe { get; init; }

    /// <summary>How many probes for more room have failed since the last one that has succeeded.</summary>
    public long FailedProbes { get; init; }

    /// <summary>The free space that the file system has reported last; null before the first measurement.</summary>
    public long? ReportedAvailable { get; init; }

    /// <summary>Whether that figure has ever changed. Some file systems report a constant.</summary>
    public bool HaveFiguresChanged { get; init; }

    /// <summary>The bytes beside the margin for which a transfer waits; 0 if none waits.</summary>
    public long Wanted { get; init; }

    public CleanupPhase Phase { get; init; }

    /// <summary>The number of the cleanup that runs or ran last; 0 before the first.</summary>
    public int BegunCleanups { get; init; }

    /// <summary>Null until a cleanup has ended.</summary>
    public EndedCleanup? LastCleanup { get; init; }
}

/// <summary>A cleanup passes through these phases in order. It can skip <see cref="Due"/> and <see cref="TrimmingAll"/>.</summary>
internal enum CleanupPhase
{
    Idle,
    Due,
    Running,

    /// <summary>It gives up the history, and the rows that are kept for other servers.</summary>
    TrimmingAll,
}

/// <summary>The figures of a file system can be wrong in both directions, which a probe reveals.</summary>
internal abstract record SpaceEvidence
{
    /// <summary>No probe contradicts the figures.</summary>
    public static SpaceEvidence Reported { get; } = new Figures();

    /// <summary>A probe has found no room although the file system reports some. Only a successful probe ends that.</summary>
    public static SpaceEvidence Quota { get; } = new HiddenLimit();

    /// <summary>A probe has found room that the file system does not report. That ends when a write fails, or when the file system
    /// reports as much as is left of this room.</summary>
    /// <param name="Capacity">The bytes of the folder and the probe together.</param>
    public sealed record Proof(long Capacity) : SpaceEvidence;

    private sealed record Figures : SpaceEvidence;

    private sealed record HiddenLimit : SpaceEvidence;
}

/// <param name="Number">Its <see cref="MarginState.BegunCleanups"/>.</param>
/// <param name="HasAdvanced">Whether the checkpoint has advanced as far as it could.</param>
/// <param name="Ended">The timestamp of its end.</param>
internal sealed record EndedCleanup(int Number, bool HasAdvanced, long Ended);

/// <summary>A measurement of the disk, which is taken without a lock.</summary>
/// <param name="Evidence">The evidence that was in force when the measurement began.</param>
/// <param name="Reported">The figures of the file system.</param>
/// <param name="Files">The length of the folder's files. It is not measured for <see cref="SpaceEvidence.Reported"/>.</param>
internal readonly record struct SpaceMeasurement(SpaceEvidence Evidence, DiskSpace Reported, long Files);

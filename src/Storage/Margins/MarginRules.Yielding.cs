using Coordination.Storage.Disks;

namespace Coordination.Storage.Margins;

// What yields to a shortage: the history, the rows of a continuous backup, probes, full backups and transfers.
internal static partial class MarginRules
{
    // A trim that frees this much matters on every volume.
    private const long MaxNeededGain = 16 << 20;

    /// <summary>Decides which rows a trim may delete although the retention would keep them.</summary>
    /// <remarks>Another program can fill the volume for a few seconds. A trim that leaves the disk as full as before would then
    /// destroy the history, or break the continuous backup, without any benefit.</remarks>
    /// <param name="state">The state.</param>
    /// <param name="saved">The bytes that the rows free which no change file needs.</param>
    /// <param name="unsaved">The further bytes that the other rows free.</param>
    public static TrimScope ChooseTrim(MarginState state, long saved, long unsaved)
    {
        long large = Math.Clamp(state.Space.Margin / 4, MinStepBytes, MaxNeededGain);
        if (state.Phase == CleanupPhase.TrimmingAll && unsaved >= large)
            return TrimScope.All;
        // On a disk with hardly any room, even a small gain lets deletions and sessions continue.
        return saved >= Math.Clamp(state.Space.Available / 2, MinStepBytes, large) ? TrimScope.Saved : TrimScope.None;
    }

    /// <summary>Whether a cleanup must return space, for appends or for a waiting transfer.</summary>
    public static bool NeedsSpace(in DiskSpace space, long wanted) =>
        IsNearMargin(space with { Available = Math.Max(0, space.Available - wanted) });

    /// <summary>Whether a shortage needs a probe. A probe that fails takes the last bytes from other programs for a moment, so
    /// figures that change, and that a probe has confirmed once, are believed.</summary>
    public static bool NeedsProbe(MarginState state) =>
        state.Evidence != SpaceEvidence.Reported || !state.HaveFiguresChanged || state.FailedProbe is null;

    /// <summary>How long after <see cref="MarginState.FailedProbe"/> the next probe may follow.</summary>
    /// <remarks>Only a probe shows that a quota has room again. Writes must work 15 s later, and a probe also waits for a cleanup,
    /// so the delay stops growing at 10 s. The first cleanup of a shortage can probe twice.</remarks>
    public static TimeSpan FindProbeDelay(MarginState state) => TimeSpan.FromSeconds(2 * Math.Clamp(state.FailedProbes - 1, 1, 5));

    /// <summary>Whether a failed write needs a probe, because neither the figures nor a known quota explain it.</summary>
    public static bool NeedsProbeOfFailure(MarginState state, in DiskSpace space) =>
        state.Evidence != SpaceEvidence.Quota && !ExplainsFailure(space);

    /// <summary>Whether the figures explain a failed write, so that it needs no probe.</summary>
    public static bool ExplainsFailure(in DiskSpace space) => space is { IsKnown: true, Available: < RoomForAppend };

    /// <summary>Whether the files of a transfer leave the margin free. Figures that a probe has refuted set no limit.</summary>
    public static bool HasRoomForTransfer(MarginState state, long bytes) =>
        !state.Space.IsKnown || state.Evidence is SpaceEvidence.Proof || state.Space.Available - state.Space.Margin >= bytes;

    /// <summary>Whether the log has the room that a transfer lacks. Otherwise giving up history would not help.</summary>
    public static bool CanMakeRoomForTransfer(in DiskSpace space, long bytes) =>
        space.LogFile >= bytes - (space.Available - space.Margin);

    /// <summary>How many bytes a full backup must leave free.</summary>
    /// <param name="space">A measurement of the backup's volume.</param>
    /// <param name="hasDataFolder">Whether the silo writes to that volume meanwhile, and trims its log below a limit.</param>
    public static long FindRoomAfterBackup(in DiskSpace space, bool hasDataFolder) =>
        hasDataFolder ? space.TrimLimit + (space.Margin / 2) : space.Margin;
}

/// <summary>The rows that an early trim may delete.</summary>
internal enum TrimScope
{
    None,

    /// <summary>Only those that no change file needs.</summary>
    Saved,
    All,
}
